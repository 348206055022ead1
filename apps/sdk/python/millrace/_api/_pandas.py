"""Converts a data frame of pandas to Arrow, as an input of make() or as a result of a job."""

from __future__ import annotations

import datetime
import os
from typing import Any, Mapping

import pyarrow

from ._values import is_instance

_FIXED_WIDTH = {"S": pyarrow.binary(), "U": pyarrow.string()}


def to_array(values: Any, from_pandas: bool | None = None) -> Any:
    """Like pyarrow.array(), which would cut NumPy's fixed-width strings at their first NUL."""
    dtype: Any = getattr(values, "dtype", None)
    if is_instance(dtype, "numpy", "dtype") and dtype.kind in _FIXED_WIDTH:
        return pyarrow.array(values.tolist(), _FIXED_WIDTH[dtype.kind])
    try:
        return pyarrow.array(values, from_pandas=from_pandas)
    except OverflowError:  # pyarrow infers int64 even for 64-bit hashes
        kind = _unsigned(pyarrow.infer_type(list(values), from_pandas=bool(from_pandas)))
        return pyarrow.array(values, kind, from_pandas=from_pandas)


def _unsigned(kind: Any) -> Any:
    if pyarrow.types.is_list(kind):
        return pyarrow.list_(_unsigned(kind.value_type))
    return pyarrow.uint64() if kind == pyarrow.int64() else kind


def to_table(frame: Any, refusal: type[Exception]) -> Any:
    """Raises `refusal` if a column cannot be converted without loss."""
    columns = []
    levels = frame.index.nlevels
    for level, name in enumerate(frame.index.names):
        values = frame.index.get_level_values(level)
        if name is None and levels == 1 and (values.dtype.kind in "iu" or values.empty):
            continue  # row numbers
        if name is None:
            name = "index" if levels == 1 else f"level_{level}"
        if name not in frame.columns or list(frame[name]) != list(values):
            columns.append((name, values))
    columns += frame.items()
    arrays = []
    for name, values in columns:
        if values.dtype == object and any(hasattr(t, "__fspath__") for t in set(map(type, values))):
            values = values.map(lambda v: os.fspath(v) if isinstance(v, os.PathLike) else v)
        try:
            arrays.append(to_array(values, from_pandas=True))
        except (pyarrow.ArrowException, OverflowError, TypeError, ValueError) as error:
            raise unusable(name, error, refusal) from None
        if loss := find_loss(values, arrays[-1].type):
            raise unusable(name, loss, refusal)
    return pyarrow.table(arrays, names=[str(name) for name, _ in columns])


def with_maps(frame: Any, name: str, kind: Any) -> Any:
    """Gives a column the type `kind` if that changes no value. pandas has maps as lists of pairs,
    from which pyarrow infers none."""
    import pandas

    try:
        array = pyarrow.array(frame[name], kind, from_pandas=True)
        values = _comparable(array.to_pylist())
        if values != _comparable(frame[name].tolist()):
            return frame
    except (pyarrow.ArrowException, OverflowError, TypeError, ValueError):
        return frame
    if not _has_pair(values):  # other batches decide
        return frame
    frame = frame.copy(deep=False)
    frame[name] = pandas.arrays.ArrowExtensionArray(array)
    return frame


def _has_pair(value: Any) -> bool:
    if isinstance(value, dict):
        value = list(value.values())
    return any(map(_has_pair, value)) if isinstance(value, list) else isinstance(value, tuple)


def _comparable(value: Any) -> Any:
    """Replaces arrays with lists, and NaN with None."""
    if isinstance(value, dict):
        return {name: _comparable(member) for name, member in value.items()}
    if isinstance(value, tuple):
        return tuple(map(_comparable, value))
    if isinstance(value, list) or is_instance(value, "numpy", "ndarray"):
        return list(map(_comparable, value))
    return None if value != value else value


def find_loss(values: Any, kind: Any) -> str | None:
    """Describes what a series or an index loses when pyarrow converts it to the type `kind`."""
    if "extension<pandas." in str(kind):
        return "only pandas knows periods and intervals, and other readers get numbers"
    if values.dtype != object or not (pyarrow.types.is_temporal(kind) or kind == pyarrow.binary()):
        return None
    present = values.dropna().tolist()
    classes = set(map(type, present))
    if len({(issubclass(t, datetime.datetime), issubclass(t, (str, int))) for t in classes}) > 1:
        return "it mixes " + " and ".join(sorted(each.__name__ for each in classes))
    if all(hasattr(each, "tzinfo") for each in classes):
        if {each.tzinfo is None for each in present} - {getattr(kind, "tz", None) is None}:
            return "it mixes times with and without a zone, or has a time of day with a zone"
    return None


def find_misaligned(columns: Mapping[Any, Any]) -> str | None:
    """Names two series whose indexes have the same labels in different orders."""
    series = [(name, e.index) for name, e in columns.items() if is_instance(e, "pandas", "Series")]
    for (first, index), (second, other) in zip(series, series[1:]):
        if not index.equals(other) and set(index) == set(other):
            return f"{first!r} and {second!r}"
    return None


def unusable(name: object, why: object, refusal: type[Exception] = TypeError) -> Exception:
    return refusal(
        f"the column {name!r} cannot be stored in a table: {why}. "
        "Convert its values to one plain type, such as text, or leave it out"
    )
