"""Encodes keys as bytes that sort like the keys, and are equal exactly if the keys are.

The bytes are never decoded, because 1, 1.0 and True share an encoding: the key itself travels with
its values. The hash of the bytes selects the partition, so they must not change between releases.
"""

from __future__ import annotations

import math
import struct
import sys

from . import _values
from ._job import BadRecord, Fatal

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_quote = _values.quote
_pack_double = struct.Struct(">d").pack
_INVERTED = bytes(range(255, -1, -1))
# A NUL ends a part of a tuple, and becomes "\1\1" in an inner tuple. Text must have neither.
_ESCAPES = {code: "\1" + chr(0x10 + code) for code in range(0x0B)}
_EXACT_IN_DOUBLE = 1 << 53
_MICROS_BEFORE_1970 = 719162 * 86400 * 1000_000  # since the year 1


def plain_size(key: Any) -> int:
    """The approximate size of a key that python.so can also encode, or -1 for any other key."""
    size = 0
    for part in key if type(key) is tuple else (key,):
        if type(part) is str:
            size += len(part) + 2
        elif part is None or (type(part) is int and -_EXACT_IN_DOUBLE < part < _EXACT_IN_DOUBLE):
            size += 24
        else:
            return -1
    return size


def encode(key: Any) -> tuple[bytes, str]:
    """The bytes that the engine sorts, and the key as JSON. In JSON, a tuple is a list."""
    kind = type(key)
    if kind is str:
        if key.isprintable():
            return b"s" + key.encode(), _quote(key)
    elif kind is tuple and key and type(key[0]) is type(key[-1]) is str:
        try:
            if "".join(key).isprintable():
                return b"ts%b\0" % "\0s".join(key).encode(), "[%s]" % ",".join(map(_quote, key))
        except TypeError:
            pass
    code = order(key)
    if isinstance(key, (tuple, list)) and any(isinstance(part, (tuple, list)) for part in key):
        key = _values.tagged("tuple", key)
    return code, _values.encode(key)


def order(key: Any, allows_nan: bool = False) -> bytes:
    """The sortable encoding of a key. Its first letter orders the types."""
    if isinstance(key, str):
        return _text(key.translate(_ESCAPES))
    if key is None:
        return b"a"
    if isinstance(key, (tuple, list)):
        parts = [order(part, allows_nan).replace(b"\0", b"\1\1") + b"\0" for part in key]
        return (b"t" if isinstance(key, tuple) else b"u") + b"".join(parts)
    if isinstance(key, (int, float)) or _values.is_instance(key, "decimal", "Decimal"):
        if key == key:
            return _number(key)
        if allows_nan:
            return b"o"
        raise BadRecord("a key cannot be NaN, which is not even equal to itself: use None instead")
    if isinstance(key, (bytes, bytearray)):
        return b"x" + key.hex().encode()
    if (converted := _values.plain(key)) is not key:
        return order(converted, allows_nan)
    if _values.is_instance(key, "uuid", "UUID"):
        return b"z4%032x" % key.int
    return _time(key)


def _text(key: str) -> bytes:
    try:  # text from input that is not UTF-8 sorts as the input's bytes
        data = key.encode("utf-8", "surrogateescape")
        if data.decode("utf-8", "surrogateescape") == key:
            return b"s" + data
    except UnicodeEncodeError:
        pass
    return b"r" + key.encode("utf-8", "surrogatepass")


def _number(key: Any) -> bytes:
    """The nearest double, and then the number's text, or its difference from that double."""
    try:
        nearest = float(key) + 0.0  # -0.0 becomes 0.0
    except OverflowError:
        nearest = math.inf if key > 0 else -math.inf
    if math.isinf(nearest) and nearest != key:
        nearest = math.copysign(sys.float_info.max, nearest)
    bits = int.from_bytes(_pack_double(nearest), "big")
    bits = bits ^ (1 << 64) - 1 if nearest < 0 else bits | 1 << 63
    if nearest == key:
        return b"n%016x%a" % (bits, int(nearest) if nearest.is_integer() else nearest)
    rest, fraction = _difference(key, nearest)
    size = (rest.bit_length() + 7) // 8
    digits = size.to_bytes(4, "big") + abs(rest).to_bytes(size, "big")
    sign, digits = (b"~", digits) if rest >= 0 else (b"!", digits.translate(_INVERTED))
    return b"n%016x%b%b%b" % (bits, sign, digits.hex().encode(), fraction)


def _difference(key: Any, nearest: float) -> tuple[int, bytes]:
    """Returns floor(key - nearest), and for a decimal, the digits of the remaining fraction."""
    if isinstance(key, int):
        return key - int(nearest), b""
    import decimal

    with _values.exact_decimals():
        rest = key - decimal.Decimal.from_float(nearest)
        whole = math.floor(rest)
        return whole, format(rest - whole, "f").partition(".")[2].rstrip("0").encode()


def _time(key: object) -> bytes:
    import datetime

    from . import _times

    if isinstance(key, datetime.datetime):
        micros, nanos = divmod(_times.count(key), 1000)
        kind = b"z0" if key.utcoffset() is None else b"z1"
        return kind + _number(micros + _MICROS_BEFORE_1970) + (b".%03d" % nanos if nanos else b"")
    if isinstance(key, datetime.date):
        return b"y%07d" % key.toordinal()
    if isinstance(key, datetime.time) and key.tzinfo is None:
        return b"z2" + _number(_times.count(key))
    if isinstance(key, datetime.timedelta):
        return b"z3" + _number(_times.count(key))
    raise Fatal(
        f"a key cannot be a {type(key).__name__}, which has no order here: {_values.brief(key)}. "
        "Use None, numbers, text, bytes, dates, or tuples of these"
    )
