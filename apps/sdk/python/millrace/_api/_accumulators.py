"""The partial results of Aggregates. apps/python/accumulators.hpp computes them natively."""

from __future__ import annotations

import heapq
import itertools
import math

from . import _codec
from ._folds import as_float, exact_terms, value_order, warn_of_mixed_types

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence
    from typing import Any

_TERM_VALUES = 64


class Accumulator:
    """`start` turns values that are not None into terms, and `merge` turns terms into fewer terms
    with the same result. The term `neutral` changes no result."""

    def __init__(
        self,
        start: Callable[[list[Any]], list[Any]],
        merge: Callable[[Sequence[Any]], list[Any]],
        neutral: int | None,
    ) -> None:
        self.start = start
        self.merge = merge
        self.neutral = neutral


def _floats(numbers: list[Any]) -> list[float]:
    return list(map(as_float, numbers))


def _squares(numbers: list[Any]) -> list[float]:
    return [each * each for each in _floats(numbers)]


def _square_errors(numbers: list[Any]) -> list[float]:
    """The rounding error of each square. Before Python 3.13, there is no math.fma()."""
    errors = []
    for number in _floats(numbers):
        if math.isfinite(square := number * number):
            (a, b), (c, d) = number.as_integer_ratio(), square.as_integer_ratio()
            errors.append((a * a * d - c * b * b) / (b * b * d))
    return errors


def _without_negative_zero(value: Any) -> Any:
    if type(value) is list:
        return list(map(_without_negative_zero, value))
    return value + 0.0 if type(value) is float else value


def _strict_order(value: object) -> tuple[bytes, bytes]:
    """Also orders equal values, such as 1 and 1.0, so that arrival order does not matter."""
    return value_order(value), _codec.encode(_without_negative_zero(value), _codec.TUPLE)


def _select(choose: Callable[..., list[Any]], limit: int, terms: Sequence[Any]) -> list[Any]:
    values = [each for each in terms if each is not None]
    kinds = set(map(type, values))
    is_plain = kinds == {int} or (kinds == {float} and not any(map(math.isnan, values)))
    if is_plain or len(values) < 2:
        chosen = choose(limit, values)
    else:
        ranks = list(map(_strict_order, values))
        warn_of_mixed_types([rank for rank, _ in ranks])
        chosen = [values[at] for at in choose(limit, range(len(values)), key=ranks.__getitem__)]
    return list(map(_without_negative_zero, chosen)) or [None]


def least(terms: Sequence[Any]) -> list[Any]:
    return _select(heapq.nsmallest, 1, terms)


def greatest(terms: Sequence[Any], limit: int = 1) -> list[Any]:
    """Returns the `limit` greatest values in descending order, or [None] if there are none."""
    return _select(heapq.nlargest, limit, terms)


def _as_lists(values: list[Any]) -> list[Any]:
    return [values[at : at + _TERM_VALUES] for at in range(0, len(values), _TERM_VALUES)]


def values_in(lists: Sequence[Any]) -> Iterable[Any]:
    return itertools.chain.from_iterable(filter(None, lists))


def _repacked(lists: Sequence[Any]) -> list[Any]:
    """Repacks the values into full lists. Leading lists that are already full are not copied."""
    full = list(itertools.takewhile(lambda each: each and len(each) == _TERM_VALUES, lists))
    return full + _as_lists([*values_in(lists[len(full) :])])


def distinct_in(lists: Sequence[Any]) -> list[Any]:
    return list(dict.fromkeys(values_in(lists)))


def _sort_keys(values: list[Any]) -> list[Any]:
    unique = dict.fromkeys(values) if set(map(type, values)) <= {int, str} else values
    return _as_lists(list(map(value_order, unique)))


COUNT = Accumulator(lambda values: [len(values)], exact_terms, 0)
SUM = Accumulator(list, exact_terms, 0)
FLOATS = Accumulator(_floats, exact_terms, 0)
SQUARES = Accumulator(_squares, exact_terms, 0)
SQUARE_ERRORS = Accumulator(_square_errors, exact_terms, 0)
MIN = Accumulator(list, least, None)
MAX = Accumulator(list, greatest, None)
ALL_NUMBERS = Accumulator(lambda values: _as_lists(_floats(values)), _repacked, None)
DISTINCT = Accumulator(_sort_keys, lambda terms: _as_lists(distinct_in(terms)), None)
