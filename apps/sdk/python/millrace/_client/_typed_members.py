"""Converts strings in JSON output back to the types that the receipt records in "members".

This is the inverse of _task/_json_members.py. Such a column gets the type that Parquet would have.
"""

from __future__ import annotations

import base64
import datetime
import decimal
import re
from typing import Any, Callable, Mapping, Sequence

from .._api import _times, _values
from .._task import _batches, _types
from .._task._arrow import Field
from .._task._encode import LOSSLESS, Misfit, encode
from .._task._json_members import ITEMS, member_path

_NANOS = re.compile(r"(?<=\.\d{6})\d{3}")


def _clock(kind: Any, text: str) -> Any:
    nanos = _NANOS.search(text)
    value = kind.fromisoformat(_NANOS.sub("", text).replace("Z", "+00:00"))
    return _times.with_nanoseconds(value, int(nanos[0]) if nanos else 0)


def _duration(seconds: str) -> Any:
    with _values.exact_decimals():
        return _times.duration(int(decimal.Decimal(seconds).scaleb(9)))


_PARSERS: dict[str, Callable[[str], Any]] = {
    "bytes": lambda text: base64.b64decode(text, validate=True),
    "decimal": decimal.Decimal,
    "date": datetime.date.fromisoformat,
    "datetime": lambda text: _clock(datetime.datetime, text),
    "time": lambda text: _clock(datetime.time, text),
    "timedelta": _duration,
}


class TypedMembers:
    """Restores typed values. A path with several recorded types stays text. Raises ValueError."""

    def __init__(self, members: Mapping[str, Sequence[str]]) -> None:
        self._parsers = {
            path: _PARSERS[names[0]]
            for path, names in members.items()
            if len(names) == 1 and names[0] in _PARSERS
        }
        self._entered = {  # the paths with a parser, and their ancestors
            path[: end.start()] for path in self._parsers for end in re.finditer(r"/|\Z", path)
        }
        self._fields: dict[str, Field] = {}

    def has(self, column: str) -> bool:
        return member_path("", column) in self._entered

    def widen(self, column: str, values: list[Any]) -> Any:
        """Returns the Arrow type that fits these values and all earlier values of the column."""
        restored = self._restored(values, column)
        try:
            found = _types.inferred(column, restored, None, column)
            field = self._fields[column] = _types.united(self._fields.get(column, found), found)
        except Misfit as misfit:
            raise ValueError(str(misfit)) from None
        return self._array(restored, field).type

    def array(self, column: str, values: list[Any]) -> Any:
        """Converts `values` to an Arrow array. widen() must have seen the whole column."""
        return self._array(self._restored(values, column), self._fields[column])

    @staticmethod
    def _array(values: list[Any], field: Field) -> Any:
        try:
            return _batches.imported(encode(values, field, LOSSLESS, field.name))
        except Misfit as misfit:
            raise ValueError(str(misfit)) from None

    def _restored(self, values: list[Any], column: str) -> list[Any]:
        path = member_path("", column)
        return [self._value(each, path) for each in values]

    def _value(self, value: Any, path: str) -> Any:
        if path not in self._entered:
            return value
        if isinstance(value, dict):
            return {name: self._value(v, member_path(path, name)) for name, v in value.items()}
        if isinstance(value, list):
            return [self._value(item, path + ITEMS) for item in value]
        parse = self._parsers.get(path)
        return parse(value) if parse and isinstance(value, str) else value
