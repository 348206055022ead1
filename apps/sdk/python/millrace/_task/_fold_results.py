"""Turns the groups of a named reduce into the items of the output, and applies then() and top()."""

from __future__ import annotations

import heapq
import types

from .._api._folds import Fold, Query, Sum, Unique, value_order, warn_of_mixed_types
from .._api._warnings import warn
from . import _calls, _protocol

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence
    from typing import Any


def _begins_with_list(schema: Any) -> bool:
    kinds = list(schema.values()) if isinstance(schema, dict) else getattr(schema, "types", [])
    if not kinds:
        return False
    from .._api._column_types import plain_spelling

    return isinstance(plain_spelling(kinds[0])[0], list) or hasattr(kinds[0], "value_field")


def _with_tuples(result: Any, fold: Fold) -> Any:
    """Sums of vectors and the results of Aggregates become tuples, and so can be keys again."""
    if type(result) is not list or not (fold is Sum or fold.has_several_results):
        return result
    return tuple([_with_tuples(each, fold) for each in result] if fold is Sum else result)


class FoldResults:
    """`has_fields`: as in C++, the parts of a key or a result become fields of their own.
    `writes_rows`: as for _calls.Method. `key`: the key columns of map_batch()."""

    def __init__(
        self,
        job: Any,
        reduce: Fold | Query,
        has_fields: bool,
        writes_rows: bool,
        key: Sequence[str],
    ) -> None:
        self._query = query = reduce if isinstance(reduce, Query) else Query(reduce)
        self._has_fields = has_fields
        self.writes_items = False  # as in _items.py: a pair keeps its shape
        self._key_column = key[0] if len(key) == 1 else None
        self._has_list_key = len(key) == 1 and _begins_with_list(job.schema)
        # If the schema has one column after those of the key, it takes a whole vector.
        self._width = len(job.schema) if hasattr(job.schema, "__len__") else 0
        self._then: _calls.Method | None = None
        if query.method is not None:
            bound = types.SimpleNamespace(then=types.MethodType(query.method, job))
            self._then = _calls.Method(bound, "then", False, writes_rows)
        self._best: list[tuple[bytes, int, list[Any]]] = []  # a heap of (rank, -arrival, items)
        self._arrivals = 0
        self._key_lengths: set[int] = set()

    def of_groups(
        self, keys: list[Any], groups: list[Any], host: _protocol.Host, key_length: int
    ) -> Iterator[Any]:
        """A group has terms, or is a tuple of the results that python.so has computed.
        `key_length`: of the keys that python.so writes itself, or -1."""
        query, position = self._query, host.position
        is_plain = query.method is None and query.limit is None
        has_fields = self._has_fields and not self.writes_items
        if has_fields and not (self._key_column or query.method or query.fold is Unique):
            self._key_lengths.update([key_length] * (key_length >= 0))
            self._check_key_lengths(keys)
        for position[0], (key, values) in enumerate(zip(keys, groups)):  # noqa: B020
            for result in values if type(values) is tuple else self._results(values, host):
                if is_plain:
                    yield self._item(key, result)
                elif query.limit is None:
                    yield from self._items(key, result)
                else:
                    self._rank(key, result, query.limit)

    def _results(self, values: Iterable[Any], host: _protocol.Host) -> Sequence[Any]:
        """A dict among the values has the results of some aggregates, by their index."""
        fold = self._query.fold
        known: dict[int, Any] = {}
        terms = (each for each in values if type(each) is not dict or known.update(each))
        is_small = type(values) is list
        results = fold.results(
            [*terms] if is_small else fold.shorten_all(terms, host.note_progress)
        )
        for index, result in known.items():
            results[0][index] = result
        return results

    def _check_key_lengths(self, keys: list[Any]) -> None:
        sample = keys[:16] + keys[-16:]  # the cost must not grow with the number of groups
        self._key_lengths.update(len(key) for key in sample if isinstance(key, tuple))
        if len(self._key_lengths) > 1:
            warn("key-lengths-differ")

    def finish(self) -> list[Any]:
        """The items that top() has held back."""
        warn_of_mixed_types([rank for rank, _, _ in self._best])
        return [item for _, _, items in sorted(self._best, reverse=True) for item in items]

    def _item(self, key: Any, result: Any) -> Any:
        if type(key) is str and type(result) is int:
            return key, result
        if self.writes_items:
            fold = self._query.fold
            return key if fold is Unique else (key, _with_tuples(result, fold))
        # A named tuple is written like any other tuple.
        if not self._has_fields:
            key = tuple(key) if isinstance(key, tuple) else key
            return key, list(result) if isinstance(result, tuple) else result
        parts = key if isinstance(key, tuple) and not self._has_list_key else (key,)
        if self._key_column and parts is key and not self._width:
            self._key_lengths.add(len(key))
            if len(self._key_lengths) > 1:
                warn("key-lists-differ", repr(self._key_column))
        if self._query.fold is Unique:
            return tuple(parts)
        is_spread = isinstance(result, (list, tuple))
        if is_spread and (len(result) == 1 or len(parts) + 1 != self._width):
            return (*parts, *result)
        return (*parts, result)

    def _arguments(self, result: Any) -> Any:
        fold = self._query.fold
        return result if fold.has_several_results else () if fold is Unique else (result,)

    def _items(self, key: Any, result: Any) -> Iterable[Any]:
        if self._then is None:
            return (self._item(key, result),)
        return self._then.call(key, *self._arguments(result))

    def _rank(self, key: Any, result: Any, limit: int) -> None:
        from copy import deepcopy

        items = iter(self._items(key, result))
        for first in items:  # `by` never sees a group that then() leaves out
            by = self._query.by
            rank = value_order(result if by is None else by(key, *self._arguments(result)))
            is_full = len(self._best) == limit
            if is_full:
                warn_of_mixed_types((rank, self._best[0][0]))
            if is_full and rank <= self._best[0][0]:
                list(items)  # the method runs to its end, because it may update counters
                return
            self._arrivals += 1
            # The job may change an object after it has yielded it.
            entry = rank, -self._arrivals, [deepcopy(first), *map(deepcopy, items)]
            (heapq.heapreplace if is_full else heapq.heappush)(self._best, entry)
