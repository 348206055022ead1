"""Lets python.so fold the results of map_batch() for a named reduce (apps/python/fold_table.hpp).

Only its groups become Python objects. They go to the shuffle through the task's Collector.
"""

from __future__ import annotations

import functools
import json

from .._api import _keys, _values
from .._api._folds import Fold, Sum
from .._api._job import Fatal
from . import _arrow, _batches, _protocol
from ._arrow import Array, Field
from ._batches import pa
from ._shuffle import Collector

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from typing import Any

    # Converts a value in the plugin's JSON to the type of its column. None: it needs no change.
    Restorer = Callable[[Any], Any] | None

_MESSAGE_ROWS = 32768  # the plugin checks its memory after each message
_SUMS = ("sum", "floats", "squares", "square_errors")
_NUMBER_FORMATS = "nbdcCsSiIlLfg"  # their first letters


class BatchFolder:
    """At any time, either the plugin or `collector` holds groups. So records keep the order of
    their rows, which decides between equal keys such as 1 and True."""

    def __init__(
        self, host: _protocol.Host, collector: Collector, fold: Fold, key: Sequence[str]
    ) -> None:
        self._host = host
        self._collector = collector
        self._fold = fold
        self._key = key
        self._schema: Any = None  # of the last batch
        self._layout: _Layout | None = None  # None if the plugin cannot fold that schema

    def add(self, batch: Any, request: Any) -> None:
        """`request`: as for _arrow.write()."""
        if self._host.folds_batches and len(batch) > 0 and batch.schema != self._schema:
            self._change_schema(batch.schema)
        if len(batch) <= _MESSAGE_ROWS:
            self._add_rows(batch, request)
            return
        for begin in range(0, len(batch), _MESSAGE_ROWS):
            self._add_rows(batch.slice(begin, _MESSAGE_ROWS), request)

    def check(self, batch: Any) -> None:
        """Raises what add() would raise for a row, but adds nothing."""
        for key, value in self._pairs(batch):
            _keys.order(key)
            self._fold.prepare(value)

    def flush(self) -> None:
        while self._layout is not None and (piece := self._host.take_folded()):
            keys, *texts = piece.split("\n")
            self._collector.send_texts(*self._layout.restore(json.loads(keys), texts))

    def _add_rows(self, batch: Any, request: Any) -> None:
        try:
            table = self._layout.export(batch) if self._layout and len(batch) > 0 else None
        except pa.ArrowException:  # an old pyarrow lacks some casts
            self.flush()
            table = self._layout = None
        if table is None:
            self._collector.add(self._pairs(batch))
            return
        if self._fold is Sum and any(each.null_count for each in table.children[len(self._key) :]):
            self.check(batch)  # raises the error for None
        answer = self._host.fold_batch(_arrow.write(table, request))
        if answer == _protocol.DECLINED:
            self.check(batch)
            raise AssertionError("python.so declines only a batch with an invalid row")
        if answer == _protocol.FULL:
            self.flush()

    def _pairs(self, batch: Any) -> Iterator[tuple[Any, Any]]:
        pairs = _batches.pairs(batch, self._key)
        if batch.num_columns != len(self._key) + 1:
            return pairs
        return ((key, self._fold.of_single_column(value)) for key, value in pairs)

    def _change_schema(self, schema: Any) -> None:
        self.flush()
        try:
            self._layout = _Layout(schema, self._fold, self._key)
        except _Unsupported:
            self._layout = None
        else:
            self._collector.flush()
        self._schema = schema


class _Unsupported(Exception):
    """The plugin cannot fold this schema, so the rows are folded as Python objects."""


class _Layout:
    """How batches of one schema go to the plugin, and how their groups come back."""

    def __init__(self, schema: Any, fold: Fold, key: Sequence[str]) -> None:
        values = _batches.value_names(schema, key)
        steps, has_lists = fold.steps(max(len(values), 1))
        if not any(count for _, _, count, _ in steps):
            values = []
        elif not values:
            raise _Unsupported
        columns = [_flat_column(schema.field(name)) for name in (*key, *values)]
        fields = [field for field, _ in columns]
        self._types = [kind for _, kind in columns]
        restorers = [_restorer(*each) for each in columns]
        self._restore_key = _row_restorer(restorers[: len(key)], tuple)
        plan = [f"{len(key)} {has_lists:d}"]
        of_terms = []
        for name, index, count, limit in steps:
            first = len(key) + index
            if name in (*_SUMS, "numbers") and fields[first].format[0] not in _NUMBER_FORMATS:
                raise _Unsupported
            plan.append(f"{name} {first} {count} {limit}")
            of_terms.append(_term_restorer(name, restorers[first : first + count]))
        self._table = Field(" ".join(plan), "+s", fields)
        self._restore_terms = _list_restorer(of_terms, list) if has_lists else of_terms[0]

    def export(self, batch: Any) -> Array:
        children = []
        for field, kind in zip(self._table.children, self._types):
            column = batch.column(field.name)
            if isinstance(column, pa.DictionaryArray):
                column = column.dictionary.cast(kind).take(column.indices)
            column = column if column.type == kind else column.cast(kind)
            children.append(_batches.exported(column, field))
        return Array(self._table, len(batch), [None], children)

    def restore(self, keys: list[Any], texts: list[str]) -> tuple[list[Any], list[str]]:
        """Converts the plugin's keys and terms to the types of their columns."""
        if self._restore_key is not None:
            keys = list(map(self._restore_key, keys))
        if self._restore_terms is not None:
            groups = (map(self._restore_terms, json.loads(f"[{text}]")) for text in texts)
            texts = [_values.encode(list(each))[1:-1] for each in groups]
        return keys, texts


def _flat_column(column: Any) -> tuple[Field, Any]:
    """The type in which the plugin gets a pyarrow.Field, as our Field and as pyarrow's type."""
    kind = column.type.value_type if pa.types.is_dictionary(column.type) else column.type
    form = None if isinstance(kind, pa.BaseExtensionType) else _batches.format_of(kind, False)
    if form is None or form[0] in "+e" or form.startswith("dictionary"):
        raise _Unsupported
    if form[0] == "d" and (kind.scale < 0 or kind.bit_width > 128):
        raise _Unsupported
    field = Field(column.name, "tdm" if kind == pa.date64() else form)
    return field, _batches.arrow_field(field).type


def _restorer(field: Field, kind: Any) -> Restorer:
    convert: Callable[[Any], Any]
    if field.format == "b":
        convert = bool
    elif field.format[0] in "zw":
        convert = bytes.fromhex
    elif field.format[0] == "d":
        from decimal import Decimal

        convert = Decimal
    elif field.format[0] == "t":
        convert = functools.lru_cache(4096)(functools.partial(_time_of, field, kind))
    else:
        return None
    return lambda value: None if value is None else convert(value)


def _time_of(field: Field, kind: Any, ticks: int) -> Any:
    import array

    data = pa.py_buffer(array.array(_arrow.number_code(field.format), [ticks]))
    try:
        return _batches.python_values(pa.Array.from_buffers(kind, 1, [None, data]))[0]
    except (OverflowError, ValueError) as error:
        raise Fatal(
            f"the column {field.name!r} has the {field} {ticks}, which Python cannot hold "
            f"({error}): filter it out in map_batch(), or cast the column to integers"
        ) from None


def _list_restorer(restorers: list[Restorer], container: type) -> Restorer:
    if not any(restorers):
        return None if container is list else container
    return lambda row: container(
        each if restore is None else restore(each) for restore, each in zip(restorers, row)
    )


def _row_restorer(restorers: list[Restorer], container: type) -> Restorer:
    return restorers[0] if len(restorers) == 1 else _list_restorer(restorers, container)


def _term_restorer(accumulator: str, restorers: list[Any]) -> Any:
    restore = _row_restorer(restorers, list)
    if restore is None or accumulator == "count":
        return None
    if accumulator in _SUMS:  # only a sum of decimals has the type of its column
        return lambda term: restore(term) if type(term) is str else term
    if accumulator in ("numbers", "distinct"):
        return lambda term: term and list(map(restore, term))
    return restore
