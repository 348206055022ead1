#!/usr/bin/env python3
"""Prints unicode_table.hpp, from the files of Debian's package unicode-data.

usage: make_unicode_table.py /usr/share/unicode >unicode_table.hpp

The table is committed, because a new version of Unicode changes the signatures of some documents.
"""

import itertools
import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path

# No letter or digit has a higher code point.
END = 0x32400
ZERO_WIDTH_SPACE = 0x200B
# Must agree with CharacterKind and kMaxFoldedBytes in unicode.hpp.
SEPARATOR, LETTER, DIGIT, UNSPACED, IGNORED, SPACE = range(6)
MAX_FOLDED_BYTES = 8
# The line breaking classes of scripts without spaces: ideographs, kana, and South East Asia.
UNSPACED_CLASSES = ("ID", "CJ", "NS", "SA")


def records(path: Path) -> Iterator[tuple[int, list[str]]]:
    """Yields each code point that the file lists, with its fields."""
    for line in path.read_text(encoding="utf-8").splitlines():
        codes, *fields = (field.strip() for field in line.partition("#")[0].split(";"))
        if codes:
            first, _, last = codes.partition("..")
            for code in range(int(first, 16), min(int(last or first, 16) + 1, END)):
                yield code, fields


def code_points(field: str) -> list[int]:
    return [int(word, 16) for word in field.split() if not word.startswith("<")]


class Database:
    def __init__(self, directory: Path) -> None:
        def having(name: str, *values: str) -> set[int]:
            return {code for code, fields in records(directory / name) if fields[0] in values}

        categories = records(directory / "extracted/DerivedGeneralCategory.txt")
        self.category = {code: fields[0] for code, fields in categories}
        self.unspaced = having("LineBreak.txt", *UNSPACED_CLASSES)
        self.spaces = having("PropList.txt", "White_Space") | {ZERO_WIDTH_SPACE}
        self.invisible = having("DerivedCoreProperties.txt", "Default_Ignorable_Code_Point")
        # The other marks are mostly vowels of Indic scripts, and count as letters.
        self.accents = having("Scripts.txt", "Inherited")
        self.replacements: dict[int, list[int]] = {}
        for code, fields in records(directory / "CaseFolding.txt"):
            if fields[0] in ("C", "F"):
                self.replacements[code] = code_points(fields[1])
        for code, fields in records(directory / "UnicodeData.txt"):
            if fields[2] != "0" or fields[1] == "Me":
                self.accents.add(code)
            if fields[4]:
                self.replacements[code] = code_points(fields[4])

    def kind(self, code: int) -> int:
        category = self.category[code]
        if code in self.spaces:
            return SPACE
        if code in self.invisible or code in self.accents:
            return IGNORED
        if category == "Nd":
            return DIGIT
        if category[0] in "LM" or category == "Nl":
            return UNSPACED if code in self.unspaced else LETTER
        return SEPARATOR

    def expand(self, code: int) -> list[int]:
        """Applies compatibility decomposition and case folding until nothing changes."""
        if code not in self.replacements:
            return [code]
        return [last for part in self.replacements[code] for last in self.expand(part)]

    def fold(self, code: int) -> tuple[int, str]:
        """Returns the kind of a character, and the text that stands for it in a word."""
        in_words = (LETTER, DIGIT, UNSPACED)
        if self.kind(code) in in_words:
            parts = [part for part in self.expand(code) if self.kind(part) in in_words]
            if not parts:
                return IGNORED, chr(code)
            text = "".join(map(chr, parts))
            one_word = len(parts) == 1 or all(self.kind(part) == LETTER for part in parts)
            if one_word and len(text.encode()) <= MAX_FOLDED_BYTES:
                return self.kind(parts[0]), text
        return self.kind(code), chr(code)


def wrap(items: Iterable[str], width: int) -> Iterator[str]:
    line = ""
    for item in items:
        if len(line) + len(item) > width:
            yield line
            line = ""
        line += item
    yield line


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    directory = Path(sys.argv[1])
    version = re.findall(r"\d+\.\d+\.\d+", (directory / "Scripts.txt").read_text("utf-8"))[0]
    database = Database(directory)
    folded = [database.fold(code) for code in range(END)]
    runs = (next(run) for _, run in itertools.groupby(range(END), lambda code: folded[code][0]))
    kinds = wrap((f"0x{code:x}{folded[code][0]}, " for code in runs), 97)
    changed = (chr(code) + text for code, (_, text) in enumerate(folded) if text != chr(code))
    folds = wrap((entry + " " for entry in changed), 66)  # some characters are two columns wide
    kind_lines = "\n".join(f"    {line.rstrip()}" for line in kinds)
    fold_lines = "\n".join(f'    "{line}"' for line in folds)
    sys.stdout.buffer.write(
        f"""\
// Generated by make_unicode_table.py from the Unicode Character Database {version}. Do not edit.
// The data is copyright Unicode, Inc.: https://www.unicode.org/license.txt
#pragma once

#include <cstdint>

namespace corpus::unicode_table {{

// All code points from this one on are separators.
inline constexpr char32_t kEnd = 0x{END:x};

// clang-format off
// Runs of code points of one kind. The last hexadecimal digit is the CharacterKind, and the other
// digits are the first code point.
inline constexpr std::uint32_t kKinds[] = {{
{kind_lines}
}};

// Each entry is a character, its folded form, and a space.
inline constexpr char kFolds[] =
{fold_lines};
// clang-format on

}}  // namespace corpus::unicode_table
""".encode()
    )


if __name__ == "__main__":
    main()
