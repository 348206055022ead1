"""Prints texts with their words and their lower case by Python's unicodedata, for utf8_test.cc.

usage: utf8_cases.py code-points | random SEED

Each case is three fields: a text, its words with a space after each, and its lower case. A field is
its size in bytes, a colon, and the bytes. The exit code is 77 for an unknown version of Unicode.
"""

from __future__ import annotations

import random
import re
import sys
import unicodedata
from collections.abc import Iterator

# The code points that only one of Unicode 15.0 and each version has, apart from symbols and digits.
# In 15.0, they are letters (L), marks (M) or neither (-). The test of their case is left out.
DIFFERENCES = {
    "14.0.0": (
        "MCF3 MECE M10EFD-10EFF L1123F-11240 M11241 M11F00-11F01 L11F02 M11F03 L11F04-11F10 "
        "L11F12-11F33 M11F34-11F3A M11F3E-11F42 L1342F M13440 L13441-13446 M13447-13455 "
        "L1B132 L1B155 L1DF25-1DF2A L1E030-1E06D M1E08F L1E4D0-1E4EB M1E4EC-1E4EF L2B739 "
        "L31350-323AF -13439-1343F"
    ),
    "15.0.0": "",
    "15.1.0": "-2EBF0-2EE5D",
}
INVALID = [b"\x80", b"\xbf", b"\xc0\x80", b"\xc1\x81", b"\xc3", b"\xe0\x83\xa9", b"\xe6\xbc"]
INVALID += [b"\xed\xa0\x80", b"\xf0\x8f\xbf\xbf", b"\xf0\x90\x90", b"\xf4\x90\x80\x80", b"\xff"]
ALPHABETS = ["abzAZ", " \n\0@[`{19", "éÉßмирМИР", "ΣΣσΑ'.\u00ad\u02b0\u0345", "İȺ\u212aẞǅⅧⒶ"]
ALPHABETS += ["\u0301\u093f\u20dd\U000e0100", "漢ก𐐀𐐨𠀀", "“—\u200c\u200d\ufffd😀"]


def corrections() -> dict[int, str]:
    found = {}
    for entry in DIFFERENCES[unicodedata.unidata_version].split():
        first, _, last = entry[1:].partition("-")
        found.update(dict.fromkeys(range(int(first, 16), int(last or first, 16) + 1), entry[0]))
    return found


def every_code_point(corrected: dict[int, str]) -> Iterator[bytes]:
    """Each character after a space, after a letter, and on both sides of a sigma."""
    for first in range(0, sys.maxunicode + 1, 256):
        probes = (
            f"{c} a{c} " if ord(c) in corrected else f"{c}Σ A{c}Σ AΣ{c} "
            for c in map(chr, range(first, first + 256))
        )
        yield "".join(probes).encode(errors="surrogatepass")


def random_texts(seed: int) -> Iterator[bytes]:
    chance = random.Random(seed)
    groups = [INVALID, [bytes([byte]) for byte in range(256)]]
    groups += [[character.encode() for character in alphabet] for alphabet in ALPHABETS]
    for _ in range(5000):
        weights = [chance.random() ** 6 + 1e-9 for _ in groups]  # some texts are one long word
        yield b"".join(map(chance.choice, chance.choices(groups, weights, k=chance.randrange(200))))


def main() -> None:
    if unicodedata.unidata_version not in DIFFERENCES:
        sys.exit(77)
    corrected = corrections()
    kinds = [unicodedata.category(chr(code))[0] for code in range(sys.maxunicode + 1)]
    for code, kind in corrected.items():
        kinds[code] = kind
    is_random = sys.argv[1] == "random"
    for data in random_texts(int(sys.argv[2])) if is_random else every_code_point(corrected):
        text = data.decode(errors="surrogateescape")
        runs = re.finditer("L[LM]*", text.translate(kinds))
        words = "".join(text[run.start() : run.end()] + " " for run in runs)
        for field in (text, words, text.lower()):
            encoded = field.encode(errors="surrogateescape")
            sys.stdout.buffer.write(b"%d:%b" % (len(encoded), encoded))


if __name__ == "__main__":
    main()
