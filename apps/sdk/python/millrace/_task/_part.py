"""Gives all batches of a task's output one schema.

The engine fixes a part's columns at its first batch. So batches wait here while later ones may
still change a type, and are then converted without loss.
"""

from __future__ import annotations

import os

from .._api._job import Fatal
from . import _arrow, _protocol, _types
from ._arrow import Array, Field
from ._encode import LOSSLESS, Misfit, encode, member_path

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

_MEMORY_BYTES = 8 << 20  # of waiting batches; more go to the task's scratch directory


class Part:
    """The methods raise Misfit. `is_guessed`: the types are inferred from values, so the first
    batches are always buffered."""

    def __init__(self, host: _protocol.Host, is_guessed: bool) -> None:
        self.columns: Field | None = None
        self.is_fixed = False
        self._host = host
        self._is_guessed = is_guessed
        self._empty: Field | None = None  # an empty batch's types, used only if no rows come
        self._waiting: list[bytes] = []
        self._waiting_bytes = 0
        self._file: Any = None  # has the batches after those in _waiting
        self._sizes_in_file: list[int] = []

    def add(self, batch: Array, request: Any = None) -> None:
        """`request`: as for _arrow.write()."""
        if batch.length == 0:
            self._empty = self._empty or batch.field
            return
        if not self.is_fixed:
            columns = self.columns = _types.united(self.columns or batch.field, batch.field)
            if _types.is_unknown(columns) or (
                self._is_guessed
                and (self._waiting_bytes < _MEMORY_BYTES or _types.is_narrow(columns))
            ):
                self._hold(_arrow.write(batch))
                return
            self._fix()
        if batch.field != self.columns:
            self._send(b"".join(_arrow.write(batch)))
        else:
            self._host.send(_protocol.ROWS, _arrow.write(batch, request))

    def finish(self, hints: Field | None, is_declared: bool) -> None:
        """`hints`: the columns of the input."""
        if self.columns is not None and not self.is_fixed:
            if not self.columns.children:
                raise Fatal("the rows are empty, which Parquet cannot hold. Give the job a schema")
            self.columns = _writable(_types.completed(self.columns, hints, is_declared))
            self._fix()
        elif self.columns is None and self._empty is not None and self._empty.children:
            self._host.send(_protocol.ROWS, _arrow.write(encode([], self._empty, LOSSLESS)))

    def _hold(self, parts: list[Any]) -> None:
        if self._waiting_bytes < _MEMORY_BYTES:
            self._waiting.append(b"".join(parts))
            self._waiting_bytes += len(self._waiting[-1])
            return
        if self._file is None:
            import tempfile

            self._file = tempfile.TemporaryFile(dir=os.environ.get("MR_SCRATCH"))
        self._sizes_in_file.append(sum(map(self._file.write, parts)))

    def _fix(self) -> None:
        self.is_fixed = True
        for message in self._held():
            self._send(message)
        self._waiting.clear()

    def _held(self) -> Iterator[bytes | memoryview]:
        yield from self._waiting
        if self._file is not None:
            buffer = memoryview(bytearray(max(self._sizes_in_file)))
            with self._file as file:
                file.seek(0)
                for size in self._sizes_in_file:
                    yield buffer[: file.readinto(buffer[:size])]

    def _send(self, message: bytes | memoryview) -> None:
        assert self.columns is not None
        batch = _arrow.read(memoryview(message))
        if batch.field == self.columns:
            self._host.send(_protocol.ROWS, (message,))
        else:
            self._host.send(_protocol.ROWS, _arrow.write(converted(batch, self.columns, LOSSLESS)))


def converted(array: Array, field: Field, rule: int, path: str = "") -> Array:
    """Only the parts whose format differs pass through Python objects."""
    found = array.field
    if found.format != field.format or field.format == "+m":
        return encode(_arrow.values(array, 0, array.length), field, rule, path)
    if field.format == "+s":
        members = {child.field.name: child for child in array.children}
        for unknown in members.keys() - {child.name for child in field.children}:
            raise Misfit(member_path(path, unknown), "is in a row, but not in the output")
        size = array.offset + array.length
        missing = Array(Field("", "n"), size, [], null_count=size)
        children = [
            converted(members.get(each.name, missing), each, rule, member_path(path, each.name))
            for each in field.children
        ]
    else:
        pairs = zip(array.children, field.children)
        children = [converted(child, each, rule, path + "[]") for child, each in pairs]
    return Array(field, array.length, array.buffers, children, array.null_count, array.offset)


def _writable(field: Field) -> Field:
    """Parquet has no struct without members, so empty dicts become a map. The engine converts the
    map to a struct if another part has members."""
    if field.format != "+s" or field.children:
        return field.with_children([_writable(child) for child in field.children])
    entry = [Field("key", "u", nullable=False), Field("value", "n")]
    return Field(field.name, "+m", [Field("entries", "+s", entry, nullable=False)])
