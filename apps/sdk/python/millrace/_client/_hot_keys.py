"""The parameters with which python.so spreads the hot keys of a join."""

from __future__ import annotations

import contextlib
import datetime
import decimal
from typing import Any, Iterator, Mapping

from .._api import _keys, _mistakes
from .._api._job import BadRecord
from .._api._join import Join, sides_of

_ALL_REDUCE_TASKS = (1 << 32) - 1


def parameters_of_join(job: type[Join], given: Mapping[str, object]) -> dict[str, str]:
    """`given`: the user's parameters. Raises ValueError."""
    keeps_state = _mistakes.may_keep_state(job, ("join", "left_only", "right_only"))
    found = {"find_hot": "off" if keeps_state else "auto"}
    if given.get("find_hot", "auto") != "auto":
        found["find_hot"] = str(given["find_hot"])
    if getattr(job, "right_only", None) is not None:
        found["mr_right_only"] = "true"
    if (listed := given.get("hot")) not in (None, ""):
        hot = ",".join(map(str, listed if isinstance(listed, (list, tuple)) else [listed]))
        if len(sides_of(job)["left"].key) > 1:
            raise ValueError("hot cannot list keys of several columns; find_hot=on finds them")
        codes = {code for text in hot.split(",") for code in _possible_codes(text)}
        entries = (f"{code.hex()}:{_ALL_REDUCE_TASKS}" for code in sorted(codes))
        found.update(hot=hot, mr_given_hot=",".join(entries))
    return found


def _possible_codes(text: str) -> Iterator[bytes]:
    """Encodes `text` as each possible key type. Spreading a key that no row has is harmless."""
    parse: Any
    dates = datetime.date.fromisoformat, datetime.datetime.fromisoformat
    for parse in (str, str.encode, float, decimal.Decimal, _as_bool, *dates):
        with contextlib.suppress(ValueError, ArithmeticError, BadRecord):
            yield _keys.order(parse(text))


def _as_bool(text: str) -> bool:
    return bool(("false", "true").index(text))
