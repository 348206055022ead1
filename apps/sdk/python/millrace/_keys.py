"""Keys as bytes. The bytes have the order of the keys, and are equal exactly if the keys are.

The order of the types is: None, numbers, text, tuples, bytes, dates, datetimes. The bytes are never
decoded, because 1, 1.0 and True have the same ones: the key itself travels with its values.
"""

from __future__ import annotations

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
_EXACT = b"\x80"  # follows a number that a double holds exactly


def encode(key: Any) -> tuple[bytes, str]:
    """The bytes that the engine sorts, and the key as JSON. In JSON, a tuple is a list."""
    kind = type(key)
    try:
        if kind is str:
            if key >= "\2":
                return key.encode(), _quote(key)
        elif kind is tuple and key:
            text = "\0s".join(key)
            if text.count("\0") < len(key):
                return b"\xffts%b\0" % text.encode(), "[%s]" % ",".join(map(_quote, key))
    except (TypeError, UnicodeEncodeError):
        pass
    code = order(key)
    if isinstance(key, (tuple, list)) and any(isinstance(part, (tuple, list)) for part in key):
        key = _values.tagged("tuple", key)
    return _outermost(code), _values.encode(key)


def _outermost(code: bytes) -> bytes:
    """Text stands for itself, so that the engine's reports can show it. Other types go around."""
    if code[:1] < b"s":
        return b"\0" + code
    if code[:1] > b"s":
        return b"\xff" + (code[:-1] if code[:1] == b"t" and code[-1] == 0 else code)
    text = code[1:-1].replace(b"\0\xff", b"\0")
    return b"\1" + text if text < b"\2" else b"\xfe" + text if text >= b"\xfe" else text


def order(key: Any, allows_nan: bool = False) -> bytes:
    """A letter for the type, and then bytes that show where they end."""
    if isinstance(key, str):
        return _text(key)
    if isinstance(key, (int, float)):
        if key == key:
            return _number(key)
        if allows_nan:
            return b"o"
        raise BadRecord("a key cannot be NaN, which is not even equal to itself: use None instead")
    if key is None:
        return b"a"
    if isinstance(key, (tuple, list)):
        end = b"\0" if isinstance(key, tuple) else b"\1"
        return b"t" + b"".join([order(part, allows_nan) for part in key]) + end
    if isinstance(key, (bytes, bytearray)):
        return b"x" + _terminated(bytes(key))
    if hasattr(key, "tolist"):  # a number of NumPy
        return order(key.tolist(), allows_nan)
    return _time(key)


def _terminated(data: bytes) -> bytes:
    return data.replace(b"\0", b"\0\xff") + b"\0"


def _text(key: str) -> bytes:
    try:
        return b"s" + _terminated(key.encode())
    except UnicodeEncodeError:
        pass
    try:  # text from input that is not UTF-8 sorts as the input's bytes
        data = key.encode("utf-8", "surrogateescape")
        if data.decode("utf-8", "surrogateescape") == key:
            return b"s" + _terminated(data)
    except UnicodeEncodeError:
        pass
    return b"r" + _terminated(key.encode("utf-8", "surrogatepass"))


def _number(key: float) -> bytes:
    """The nearest double, and then the difference from it."""
    try:
        nearest = float(key) + 0.0  # -0.0 becomes 0.0
    except OverflowError:
        nearest = sys.float_info.max if key > 0 else -sys.float_info.max
    bits = _pack_double(nearest)
    bits = bits.translate(_INVERTED) if nearest < 0 else bytes((bits[0] | 0x80,)) + bits[1:]
    if nearest == key:
        return b"n" + bits + _EXACT
    rest = int(key) - int(nearest)
    size = (rest.bit_length() + 7) // 8
    digits = size.to_bytes(4, "big") + abs(rest).to_bytes(size, "big")
    return b"n" + bits + (b"\x81" + digits if rest > 0 else b"\x7f" + digits.translate(_INVERTED))


def _time(key: Any) -> bytes:
    import datetime

    if isinstance(key, datetime.datetime):
        offset = key.utcoffset()
        since = key.replace(tzinfo=None) - datetime.datetime.min - (offset or datetime.timedelta())
        return (b"z0" if offset is None else b"z1") + _number(since // since.resolution)
    if isinstance(key, datetime.date):
        return b"y" + key.toordinal().to_bytes(4, "big")
    raise Fatal(
        f"a key cannot be a {type(key).__name__}, which has no order here: {_values.brief(key)}. "
        "Use None, numbers, text, bytes, dates, or tuples of these"
    )
