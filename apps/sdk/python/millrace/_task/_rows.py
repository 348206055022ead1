"""Results as the rows of a table. This file needs no pyarrow, unless the job's schema uses it."""

from __future__ import annotations

import datetime
import decimal
import itertools

from .._api import _codec, _times, _values
from .._api._job import BadRecord, Fatal
from .._api._warnings import warn
from . import _items, _protocol, _results, _types
from ._arrow import Array, Field
from ._encode import DECLARED, EXACT, LOSSLESS, NONE, Misfit, Record, encode
from ._part import Part
from ._text import as_row

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from typing import Any

_BATCH_ROWS = 4096
_EXAMPLES_MAX = 16
_BATCH_BYTES = 4 << 20
_TIMES = datetime.datetime, datetime.time, datetime.timedelta
_IMMUTABLE = frozenset(
    (bool, int, float, str, bytes, decimal.Decimal, datetime.date, NONE, *_TIMES)
)


class RowOutput:
    """Takes dicts and tuples, or else batches of pyarrow. `schema` is that of the job."""

    def __init__(
        self, host: _protocol.Host, schema: object, takes_batches: bool, watches_keys: bool = False
    ) -> None:
        self.input: Field | None = None  # the columns that the job gets, if they have types
        self.lookup_types: dict[str, Field] = {}  # grows as the job loads its lookups
        self._host = host
        self._takes_batches = takes_batches
        self._watches_keys = watches_keys and schema is None
        self._declared = None if schema is None else declared(schema)
        is_guessed = self._declared is None or _types.has_open_decimal(self._declared)
        self._part = Part(host, is_guessed and not takes_batches)
        self._rows: list[dict[str, Any]] = []
        self._bytes = 0
        self._writer: Any = None  # for the schema of a batch that has had the final columns
        self._examples: list[Any] = []  # for check(): the rows that have widened the columns
        self._checked: Field | None = None  # those columns

    def check(self, items: list[Any]) -> None:
        """Raises BadRecord if the results of a call do not fit the schema, or earlier ones."""
        names = [column.name for column in self._declared.children] if self._declared else None
        size = self._bytes
        rows = [self._copy(_as_row(each, names)) for each in items if not _results.is_table(each)]
        self._bytes = size
        try:
            for table in filter(_results.is_table, items if names else ()):
                from . import _batches

                for batch in _batches.each_batch(table):
                    list(_batches.arrays(batch, self._declared, self.input))
            if rows and not (self._checked and _types._holds(self._checked, rows)):
                self._checked = self._batch(self._examples + rows).field
                self._examples = (self._examples + rows)[:_EXAMPLES_MAX]
        except Misfit as misfit:
            raise BadRecord(f"{self._with_advice(misfit)}; or use skip_bad_records") from None

    def add(self, items: Iterable[Any]) -> None:
        table = self._declared
        names = None if table is None else [column.name for column in table.children]
        for item in self._unusual(iter(items), names or []) if _codec.native else items:
            if type(item) is not dict:
                if type(item) is not tuple and _results.is_table(item):
                    self._add_table(item)
                    continue
                item = _as_row(item, names)
            self._rows.append(self._copy(item))
            if len(self._rows) == _BATCH_ROWS or self._bytes >= _BATCH_BYTES:
                self._send_rows()

    def _unusual(self, items: Iterator[Any], names: list[str]) -> Iterator[Any]:
        """Lets the extension module copy the flat rows, and yields the other items."""
        rules = names, dict.fromkeys(names), _IMMUTABLE
        while True:
            some = itertools.islice(items, _BATCH_ROWS - len(self._rows))
            room = _BATCH_BYTES - self._bytes
            room, *unusual = _codec.native.copy_rows(some, room, self._rows, *rules)
            self._bytes = _BATCH_BYTES - room
            if unusual:
                yield from unusual
            elif room > 0 and len(self._rows) < _BATCH_ROWS:
                return
            else:
                self._send_rows()

    def send_waiting(self) -> None:
        if self._rows:
            self._send_rows()

    def _add_table(self, table: Any) -> None:
        from . import _batches

        self.send_waiting()
        for batch in _batches.batches_of(table):
            self.add_batch(batch, None)

    def add_batch(self, batch: Any, request: Any) -> None:
        writer, is_usual = self._writer, 0 < len(batch) <= 16 * _BATCH_ROWS
        if writer and is_usual and not writer.casts and batch.schema.equals(writer.schema, True):
            self._host.send(_protocol.ROWS, writer.write(batch, request))
            return
        from . import _batch_messages, _batches

        known = self._declared or (self._part.columns if self._takes_batches else None)
        names = known and [column.name for column in known.children]
        if names and len(batch) > 0 and sorted(batch.schema.names) != sorted(names):
            whose = "the job's schema has" if self._declared else "the first batch had"
            raise Fatal(f"a batch has the columns {batch.schema.names}, but {whose} {names}")
        try:
            for array in _batches.arrays(batch, self._declared, self.input):
                self._part.add(array, request)
                is_flat = not any(each.children for each in array.field.children)
                if is_flat and self._part.is_fixed and array.field == self._part.columns:
                    self._writer = _batch_messages.BatchWriter(batch.schema, array.field)
        except Misfit as misfit:
            raise self._with_advice(misfit) from None

    def flush(self) -> None:
        """With a schema, even an output without rows gets its columns."""
        self.send_waiting()
        self._host.position[0] = _protocol.IN_BUFFER
        if self._declared is not None:
            self._part.add(Array(self._declared, 0, [None]))
        try:
            self._part.finish(self.input, self._declared is not None)
        except Misfit as misfit:
            raise self._with_advice(misfit) from None

    def _copy(self, value: Any) -> Any:
        """Makes a deep copy, because the job may change an object after it has yielded it."""
        if isinstance(value, dict):
            copy = dict(value)
            size = 0
            for name, member in copy.items():
                kind = type(member)
                if kind is str or kind is bytes:
                    size += len(member)
                elif kind not in _IMMUTABLE:
                    copy[name] = self._copy(member)
            self._bytes += size + 32 * len(copy)
            return copy
        if isinstance(value, (list, tuple)) and not hasattr(value, "_fields"):
            self._bytes += 32 * len(value)
            return [self._copy(item) for item in value]
        if isinstance(value, (str, bytes, bytearray)):
            self._bytes += len(value)
            return str.__str__(value) if isinstance(value, str) else bytes(value)
        return value if type(value) in _IMMUTABLE else self._copy_unusual(value)

    def _copy_unusual(self, value: Any) -> Any:
        if (converted := _values.plain(value)) is not value:
            if type(converted) is list and self._declared is None:  # a schema asks for the list
                _results.warn_of_labels(value)
            return self._copy(converted)
        if (members := _results.members(value)) is not None:
            return Record(self._copy(members))
        if isinstance(value, (int, float)):
            return int(value) if isinstance(value, int) else float(value)
        if isinstance(value, _TIMES):
            return _times.with_nanoseconds(value, _times.nanoseconds(value))
        if _values.is_instance(value, "uuid", "UUID"):
            return value
        if (converted := _results.as_data(value)) is not value:
            return self._copy(converted)
        if isinstance(value, decimal.Decimal):
            return decimal.Decimal(value)
        if isinstance(value, datetime.date):
            return datetime.date(value.year, value.month, value.day)
        raise Fatal(f"a column cannot hold a {type(value).__name__}: {_values.brief(value)}")

    def _send_rows(self) -> None:
        position = self._host.position
        record, position[0] = position[0], _protocol.IN_BUFFER
        try:
            batch = self._batch(self._rows)
            if self._watches_keys:
                warn_of_added_keys(self._rows, batch.field)
            self._part.add(batch)
        except Misfit as misfit:
            raise self._with_advice(misfit) from None
        self._rows = []
        self._bytes = 0
        position[0] = record

    def _batch(self, rows: list[Any]) -> Array:
        if self._declared is not None:
            found = _types.of_open(rows, self._declared)
            return encode(rows, _types.resolved(self._declared, found), DECLARED)
        columns = self._part.columns
        if columns is not None and self._part.is_fixed:
            return encode(rows, columns, LOSSLESS)
        if columns is not None:
            try:
                return encode(rows, columns, EXACT)
            except Misfit:  # the columns must become wider
                pass
        hints = self._hints()
        columns = _types.inferred("", rows, hints, "")
        _warn_of_renamed_maps(rows, columns, hints)
        return encode(rows, columns, EXACT)

    def _hints(self) -> Field:
        """The input's columns, and those of lookups whose values do not show their type."""
        tables = [*map(_types.reduce_hints, self.lookup_types.values()), self.input]
        columns = {each.name: each for table in tables if table for each in table.children}
        return Field("", "+s", list(columns.values()))

    def types_for_frames(self) -> Field | None:
        return self._declared or self.input

    def _with_advice(self, misfit: Misfit) -> Fatal:
        if self._declared is not None:
            return Fatal(f"{misfit}. Convert the value, or change the job's `schema`")
        if self._takes_batches and "cannot hold the list" in str(misfit):
            return Fatal(
                f"{misfit}. The first batch fixes the width of a matrix. If batches are padded to "
                "different widths, return list(matrix), or give the job a `schema`"
            )
        return Fatal(
            f"{misfit}. Give each column one type, and the job a `schema` such as "
            '{"url": str, "score": float}'
        )


def warn_of_added_keys(rows: list[Any], table: Field) -> None:
    for column in table.children:
        if _lacks_keys((row.get(column.name) for row in rows), column):
            warn("dict-keys-added", repr(column.name))


def _warn_of_renamed_maps(rows: list[Any], table: Field, hints: Field) -> None:
    if not any(each.format == "+m" and not table.member(each.name) for each in hints.children):
        return
    for column in table.children:
        if _lacks_keys((row.get(column.name) for row in rows), column):
            warn("map-as-struct", repr(column.name))


def _lacks_keys(values: Iterable[Any], field: Field) -> bool:
    if field.format == "+l":
        return _lacks_keys((item for each in values for item in each or ()), field.children[0])
    if field.format != "+s":
        return False
    dicts = [each for each in values if isinstance(each, dict)]
    return sum(map(len, dicts)) < len(dicts) * len(field.children) or any(
        _lacks_keys((each[child.name] for each in dicts), child) for child in field.children
    )


def declared(schema: object) -> Field:
    return _types.declared(schema, _of_pyarrow)


def _of_pyarrow(kind: Any, name: str, is_table: bool) -> Field:
    from . import _batches

    return _batches.declared(kind, name, is_table)


class ItemRows(RowOutput):
    """Writes what a job yields for a step that needs a table."""

    def check(self, items: list[Any]) -> None:
        super().check(list(map(_item_as_row, items)))

    def add(self, items: Iterable[Any]) -> None:
        super().add(map(_item_as_row, items))


def _item_as_row(item: Any) -> Any:
    return item if _results.is_table(item) else _items.row_of(item)


def _as_row(item: Any, names: list[str] | None) -> Any:
    """`names`: the columns of the job's schema."""
    members = None if type(item) is tuple else _results.members(item)
    if names is not None and isinstance(item, tuple) and len(item) == len(names):
        # The fields of a named tuple go by position only if none is named as another column.
        if members is None or all(a == b or a not in names for a, b in zip(members, names)):
            return dict(zip(names, item))
    if members is not None:
        return members
    if names is not None and not isinstance(item, dict) and not {"key", "value"} <= set(names):
        raise Fatal(
            f"the job's schema has the columns {names}, so a result must be a dict or a tuple of "
            f"{len(names)}, but one is {_values.brief(item)}"
        )
    return as_row(item)
