"""Warns if the value columns of map_batch() seem to be in the wrong order.

A reduce gets them by position, and a job may swap them on purpose, so this refuses nothing.
"""

from __future__ import annotations

from .._api._warnings import warn

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence

_ADVICE = "The reduce takes them by position, not by name: put them in order with select([…])"


class ValueOrder:
    """`written`: the output's columns, if a named reduce fills them by position."""

    def __init__(self, key: Sequence[str], written: Sequence[str]) -> None:
        self._key = key
        self._written = written
        self._last: list[str] = []

    def check(self, names: list[str]) -> None:
        if names == self._last:
            return
        values = [name for name in names if name not in self._key]
        if _has_other_order(values, self._last):
            warn(f"map_batch() gave its columns in different orders. {_ADVICE}")
        elif _has_other_order([*self._key, *values], self._written):
            warn(f"`schema` orders the columns unlike `key` and map_batch(). {_ADVICE}")
        self._last = names


def _has_other_order(these: Sequence[str], those: Sequence[str]) -> bool:
    return [name for name in these if name in those] != [name for name in those if name in these]
