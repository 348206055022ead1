"""Reads lines of TSV, and lines of JSON whose columns are not in the receipt, as Arrow data.

This is the inverse of _task/_text.py, which names the types of each field. Where a job has not
named them, a column has JSON values if all of its fields are such values, and otherwise text.
"""

from __future__ import annotations

import decimal
import itertools
import json
import logging
import re
from typing import Any, Callable, Dict, Iterable, Iterator, List, Mapping, Sequence

import pyarrow

from .._task._json_members import TOO_MANY, FloatReader, member_path
from .._task._text import column_name
from ._typed_members import TypedMembers

Columns = Dict[str, List[Any]]
_NO_COMMON_TYPE = (ValueError, TypeError, ArithmeticError, RecursionError, pyarrow.ArrowException)
_NO_TYPES = {"null", "empty", "tab"}  # flags among a field's type names
_WHOLE_LINES = {"line", "raw"}  # the job has yielded a str or bytes, and no tuple
_ADVICE = 'Give the job output_format="jsonl" or "parquet"'
_LOOKALIKE = re.compile(r"[\[{]|(-?\d[-+.e\d]*|true|false|NaN|-?Infinity)\Z").match
_warn = logging.getLogger("millrace").warning


def open_text(blocks: Callable[[], Iterable[bytes]], table: Mapping[str, Any]) -> Any:
    """Returns a pyarrow.RecordBatchReader. `table`: the output's entry in its receipt, or empty.

    Reads the text twice, because the last line may still widen a column.
    """
    fields, members = table.get("fields", []), table.get("members", {})
    layout: _Tabs | _JsonLines = _JsonLines(members)
    schema: Any = None
    if len(fields) <= 1 and all(set(names) <= {"json", *_WHOLE_LINES} for names in fields):
        try:
            schema, as_text = _find_schema(layout, blocks())
        except ValueError:
            pass
    if not schema:
        layout = _Tabs(fields, members)
        schema, as_text = _find_schema(layout, blocks())
    if not schema:
        schema = pyarrow.schema({"key": pyarrow.string(), "value": pyarrow.string()})

    if isinstance(layout, _JsonLines):
        layout.end_first_pass(as_text)
    if members.get(TOO_MANY, ["text"]) != ["text"]:
        _warn("warning: the output has too many members for their types to be kept: some are text")

    def batches() -> Iterator[Any]:
        for block in blocks():
            columns = layout.split(_lines(block))
            nulls = [None] * max(map(len, columns.values()), default=0)
            arrays = []
            for name, kind in zip(schema.names, schema.types):
                column = columns.get(name, nulls)
                if name in as_text:
                    arrays.append(pyarrow.array(layout.texts(name, column), kind))
                elif layout.members.has(name):
                    arrays.append(layout.members.array(name, layout.values(name, column)))
                else:
                    arrays.append(layout.array(name, column, kind))
            yield pyarrow.RecordBatch.from_arrays(arrays, schema=schema)

    return pyarrow.RecordBatchReader.from_batches(schema, batches())


class _Tabs:
    """Lines whose fields have tabs between them."""

    def __init__(self, fields: Sequence[Sequence[str]], members: Mapping[str, Any]) -> None:
        self._types = {column_name(number): set(names) for number, names in enumerate(fields)}
        # Times and durations have the same text in TSV as in JSON, so TypedMembers parses them.
        self._clocks = {
            name: [*types - _NO_TYPES]
            for name, types in self._types.items()
            if types - _NO_TYPES in ({"time"}, {"timedelta"})
        }
        clocks = {member_path("", name): types for name, types in self._clocks.items()}
        self.members = TypedMembers({**members, **clocks})
        is_whole = not fields or bool(_WHOLE_LINES & set(fields[0]))
        self._tabs_max = -1 if is_whole else len(fields) - 1  # the last field may contain more
        for number, (name, types) in enumerate(self._types.items()):
            if {"null", "empty"} <= types:
                problem = 'both None and "", which are the same in TSV'
            elif "tab" in types and number < len(fields) - 1:
                problem = "text with a tab, which has moved the fields behind it"
            else:
                continue
            raise ValueError(f"the column {name!r} has {problem}. {_ADVICE}")

    def split(self, lines: list[bytes]) -> Columns:
        fields = itertools.zip_longest(*(line.split(b"\t", self._tabs_max) for line in lines))
        return {column_name(number): list(each) for number, each in enumerate(fields)}

    def array(self, name: str, fields: list[Any], kind: Any = None) -> Any:
        """Raises one of _NO_COMMON_TYPE if the column is text."""
        types = self._types.get(name, set()) - _NO_TYPES
        if types in ({"bytes"}, {"date"}, {"datetime"}):
            texts = pyarrow.array(self.texts(name, fields), pyarrow.binary())
            return texts if "bytes" in types else _times(texts.cast(pyarrow.string()), types, kind)
        if "decimal" in types and types <= {"decimal", "int"}:
            return pyarrow.array([decimal.Decimal(f.decode()) if f else None for f in fields], kind)
        return _array_of_values(self.values(name, fields), kind)

    def values(self, name: str, fields: list[Any]) -> list[Any]:
        if name in self._clocks:
            return [each.decode() if each else None for each in fields]
        if not self._types.get(name, set()) - _NO_TYPES <= {"bool", "int", "float", "json", "raw"}:
            raise ValueError(name)
        values = json.loads(b"[" + b",".join(each or b"null" for each in fields) + b"]")
        if len(values) != len(fields) or str in set(map(type, values)):
            raise ValueError(name)
        return list(values)

    def texts(self, name: str, fields: list[Any]) -> list[Any]:
        return [each or None for each in fields] if "null" in self._types.get(name, ()) else fields


class _JsonLines:
    """Lines that are JSON objects. Their members are the columns."""

    def __init__(self, members: Mapping[str, Any]) -> None:
        self.members = TypedMembers(members)
        self._floats = FloatReader()
        self._decode = json.JSONDecoder(strict=False, parse_float=self._floats).decode
        self._has_others: set[str] = set()  # the columns with values that are no strings
        self._has_lookalikes: set[str] = set()  # columns with a string such as "1" or "true"
        self._quoted: set[str] = set()  # text columns that are in both sets

    def note(self, name: str, fields: list[Any]) -> None:
        if set(map(type, fields)) - {str, type(None)}:
            self._has_others.add(name)
        if name not in self._has_lookalikes and any(map(_is_lookalike, fields)):
            self._has_lookalikes.add(name)

    def end_first_pass(self, as_text: set[str]) -> None:
        self._decode = json.JSONDecoder(strict=False).decode
        self._quoted = as_text & self._has_others & self._has_lookalikes
        for name in sorted(self._quoted):
            _warn(f"warning: the column {name!r} has values of several types, so it has their JSON")
        if self._floats.rounded:
            _warn(
                f"warning: {self._floats.rounded[:80]} has lost digits as a float. The output's "
                "files have them; to read them, declare the column as Decimal in `columns`"
            )

    def split(self, lines: list[bytes]) -> Columns:
        texts = (line.decode("utf-8-sig", "replace") for line in lines if line.strip())
        rows = list(map(self._decode, texts))
        if not all(isinstance(row, dict) for row in rows):
            raise ValueError("a line is no JSON object")
        names = dict.fromkeys(itertools.chain.from_iterable(rows))
        return {name: [row.get(name) for row in rows] for name in names}

    def array(self, name: str, fields: list[Any], kind: Any = None) -> Any:
        return _array_of_values(fields, kind)

    def values(self, name: str, fields: list[Any]) -> list[Any]:
        return fields

    def texts(self, name: str, fields: list[Any]) -> list[Any]:
        plain: Any = type(None) if name in self._quoted else (str, type(None))
        texts = [f if isinstance(f, plain) else json.dumps(f, ensure_ascii=False) for f in fields]
        return [None if text is None else text.encode("utf-8", "surrogatepass") for text in texts]


def _is_lookalike(value: object) -> bool:
    """Whether a string may be the JSON of a value of another type."""
    return type(value) is str and _LOOKALIKE(value) is not None


def _find_schema(layout: _Tabs | _JsonLines, blocks: Iterable[bytes]) -> tuple[Any, set[str]]:
    """Returns the schema, and the columns that are text or whose values have no common type."""
    types: dict[str, Any] = {}
    binary: set[str] = set()
    for block in blocks:
        for name, fields in layout.split(_lines(block)).items():
            kind = types.get(name, pyarrow.null())
            if isinstance(layout, _JsonLines):
                layout.note(name, fields)
            if kind is not None:
                try:
                    if layout.members.has(name):
                        kind = layout.members.widen(name, layout.values(name, fields))
                    else:
                        kind = _common_type(kind, layout.array(name, fields).type)
                except _NO_COMMON_TYPE:
                    kind = None
            types[name] = kind
            if kind is None and not _is_utf8(layout.texts(name, fields)):
                binary.add(name)
    as_text = {name for name, kind in types.items() if kind is None}
    for name in as_text:
        types[name] = pyarrow.binary() if name in binary else pyarrow.string()
    return pyarrow.schema(types), as_text


def _common_type(first: Any, second: Any) -> Any:
    if first == second:
        return first
    schemas = [pyarrow.schema({"": first}), pyarrow.schema({"": second})]
    return pyarrow.unify_schemas(schemas, promote_options="permissive")[0].type


def _array_of_values(values: list[Any], kind: Any) -> Any:
    if kind is not None:
        return pyarrow.array(values, kind)
    kinds = set(map(type, values))
    if bool in kinds and kinds & {int, float}:
        raise ValueError("Arrow would turn True into 1.0")
    try:
        return pyarrow.array(values)
    except OverflowError:
        return pyarrow.array(values, pyarrow.uint64())  # hashes, for instance


def _times(texts: Any, types: set[str], kind: Any) -> Any:
    """Parses dates or timestamps. Arrow's casts fail if they drop digits, or add or drop a zone."""
    if kind is not None:
        return pyarrow.nulls(len(texts)) if kind == pyarrow.null() else texts.cast(kind)
    if texts.null_count == len(texts):
        return pyarrow.nulls(len(texts))
    if "date" in types:
        return texts.cast(pyarrow.date32())
    for unit, zone in itertools.product(("us", "ns"), ("UTC", None)):
        try:
            return texts.cast(pyarrow.timestamp(unit, zone))
        except pyarrow.ArrowInvalid:
            pass
    raise ValueError("only some of the times have a zone")


def _is_utf8(texts: list[bytes | None]) -> bool:
    try:
        b"\n".join(filter(None, texts)).decode()
    except UnicodeError:
        return False
    return True


def _lines(block: bytes) -> list[bytes]:
    lines = block.split(b"\n")
    return lines if lines[-1] else lines[:-1]
