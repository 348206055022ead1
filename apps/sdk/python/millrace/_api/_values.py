"""Values between map and reduce: JSON in ASCII, with tagged objects for what JSON lacks."""

from __future__ import annotations

import json
import json.encoder
import re
import sys

from ._job import Fatal

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

_encoder: Any = json.encoder
quote: Callable[[str], str] = _encoder.encode_basestring_ascii

_TAG = "\0millrace"
_TAG_TEXT = '{"\\u0000millrace":'


def brief(value: object) -> str:
    """A truncated repr() for messages."""
    text = repr(value)
    return text if len(text) <= 200 else text[:200] + "…"


def make_encoder(default: Callable[[Any], Any], is_ascii: bool) -> Callable[[Any], str]:
    """A function that writes compact JSON. json.dumps() takes five times as long for a small
    value, because it builds its encoder again for each call."""
    chunks, join = _make_chunker(default, is_ascii), "".join
    return lambda value: join(chunks(value, 0))


def _make_chunker(default: Callable[[Any], Any], is_ascii: bool) -> Any:
    if _encoder.c_make_encoder is None:  # not CPython
        encoder = json.JSONEncoder(separators=(",", ":"), default=default, ensure_ascii=is_ascii)
        return encoder.iterencode
    text = quote if is_ascii else _encoder.encode_basestring
    return _encoder.c_make_encoder(None, default, text, None, ":", ",", False, False, True)


def tagged(kind: str, content: object) -> dict[str, Any]:
    return {_TAG: [kind, content]}


def plain(value: Any) -> Any:
    """Converts a NumPy or pandas value to a Python value. Returns any other value unchanged."""
    kind = type(value)
    if kind.__name__ in ("NaTType", "NAType"):
        return None
    if not hasattr(value, "tolist"):
        return value
    if getattr(getattr(value, "dtype", None), "kind", None) in ("M", "m"):
        from . import _times

        if value.ndim > 0:
            return [plain(each) for each in value]
        return _times.of_numpy(value)
    item = value.tolist()
    if type(item) is kind:
        raise Fatal(f"Python has no type for the {kind.__name__} {brief(value)}: convert it")
    return item


def is_instance(value: object, module: str, name: str) -> bool:
    """isinstance() without an import: if the module is not loaded, no instance can exist."""
    return isinstance(value, getattr(sys.modules.get(module), name, ()))


def exact_decimals() -> Any:
    """A context in which sums of decimals are not rounded."""
    import decimal

    limits = {"prec": decimal.MAX_PREC, "Emin": decimal.MIN_EMIN, "Emax": decimal.MAX_EMAX}
    return decimal.localcontext(decimal.Context(traps=[], **limits))  # type: ignore[arg-type]


def _tag(value: Any) -> Any:
    if isinstance(value, (bytes, bytearray)):
        import binascii

        return tagged("bytes", binascii.b2a_base64(value, newline=False).decode())
    if is_instance(value, "decimal", "Decimal"):
        return tagged("decimal", str(value))
    if is_instance(value, "uuid", "UUID"):
        return tagged("uuid", value.hex)
    if (converted := plain(value)) is not value:
        return converted
    import datetime

    from . import _times

    if isinstance(value, datetime.timedelta):
        return tagged("timedelta", _times.count(value))
    if isinstance(value, (datetime.datetime, datetime.time)):
        whole, nanos = _times.with_nanoseconds(value, 0), _times.nanoseconds(value)
        zone = whole.tzinfo.key if is_instance(whole.tzinfo, "zoneinfo", "ZoneInfo") else None
        text = whole.isoformat()
        return tagged(type(whole).__name__, [text, nanos, zone] if nanos or zone else text)
    if isinstance(value, datetime.date):
        return tagged("date", value.isoformat())
    raise Fatal(
        f"a value cannot be a {type(value).__name__}: {brief(value)}. "
        "Use what JSON can hold, bytes, decimals or times"
    )


def _untag(members: dict[str, Any]) -> Any:
    if _TAG not in members:
        return members
    kind, content = members[_TAG]
    if kind == "tuple":
        return as_tuples(content)
    if kind == "dict":
        return {as_tuples(key): value for key, value in content}
    if kind == "bytes":
        import binascii

        return binascii.a2b_base64(content)
    if kind == "decimal":
        import decimal

        return decimal.Decimal(content)
    if kind == "uuid":
        import uuid

        return uuid.UUID(content)
    return _untag_time(kind, content)


def _untag_time(kind: str, content: Any) -> Any:
    import datetime

    if type(content) is str:
        return getattr(datetime, kind).fromisoformat(content)
    from . import _times

    if kind == "timedelta":
        return _times.duration(content)
    text, nanos, zone_name = content
    value = getattr(datetime, kind).fromisoformat(text)
    if zone_name is not None:
        import zoneinfo

        # The offset disambiguates a local time that occurs twice when the clocks go back.
        local = value.replace(tzinfo=zoneinfo.ZoneInfo(zone_name))
        value = local if local.utcoffset() == value.utcoffset() else local.replace(fold=1)
    return _times.with_nanoseconds(value, nanos)


def _with_tagged_dicts(value: Any) -> Any:
    if isinstance(value, (list, tuple)):
        return [_with_tagged_dicts(each) for each in value]
    if not isinstance(value, dict):
        return value
    items = [(key, _with_tagged_dicts(each)) for key, each in value.items()]
    return dict(items) if all(isinstance(key, str) for key in value) else tagged("dict", items)


def as_tuples(value: Any) -> Any:
    return tuple(map(as_tuples, value)) if isinstance(value, (list, tuple)) else value


_chunks = _make_chunker(_tag, is_ascii=True)
# These match a dict key that may have been a number, a boolean or None before JSON made it a
# string. The first search looks only at the key's end, which is much faster.
_has_doubtful_end = re.compile(r'":(?:(?<=[0-9]":)|(?<=true":|alse":|null":|"NaN":|nity":))').search
_has_doubtful_name = re.compile(r'"(?:-?[0-9][-+.e0-9]*|true|false|null|NaN|-?Infinity)":').search
_decode_plain = json.JSONDecoder().decode
_decode_tagged = json.JSONDecoder(object_hook=_untag).decode


def encode(value: object) -> str:
    try:
        text = "".join(_chunks(value, 0))
        if "{" not in text or not _has_doubtful_end(text) or not _has_doubtful_name(text):
            return text
    except TypeError:  # a dict has a key that JSON cannot convert to a string
        pass
    return "".join(_chunks(_with_tagged_dicts(value), 0))


def decode(text: str) -> Any:
    return _decode_tagged(text) if _TAG_TEXT in text else _decode_plain(text)
