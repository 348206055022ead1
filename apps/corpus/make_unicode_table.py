#!/usr/bin/env python3
"""Writes the Unicode tables of the corpus tools and the SDK, from Debian's package unicode-data.

usage: make_unicode_table.py /usr/share/unicode APPS

APPS is the directory apps of the source tree. The tables are committed, because a new version of
Unicode changes the words and the signatures of some documents.
"""

import itertools
import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path

# No letter or digit has a higher code point.
END = 0x32400
CODE_POINTS = 0x110000
ZERO_WIDTH_SPACE = 0x200B
# Must agree with CharacterKind and kMaxFoldedBytes in unicode.hpp.
SEPARATOR, LETTER, DIGIT, UNSPACED, IGNORED, SPACE = range(6)
MAX_FOLDED_BYTES = 8
# The line breaking classes of scripts without spaces: ideographs, kana, and South East Asia.
UNSPACED_CLASSES = ("ID", "CJ", "NS", "SA")
# The properties in the SDK's table, from the lowest bit up.
PROPERTIES = ("kLetter", "kMark", "kCased", "kCaseIgnorable", "kHasLower")


def records(path: Path, end: int = END) -> Iterator[tuple[int, list[str]]]:
    """Yields each code point that the file lists, with its fields."""
    for line in path.read_text(encoding="utf-8").splitlines():
        codes, *fields = (field.strip() for field in line.partition("#")[0].split(";"))
        if codes:
            first, _, last = codes.partition("..")
            for code in range(int(first, 16), min(int(last or first, 16) + 1, end)):
                yield code, fields


def code_points(field: str) -> list[int]:
    return [int(word, 16) for word in field.split() if not word.startswith("<")]


def expand(code: int, replacements: dict[int, list[int]]) -> list[int]:
    """Applies the replacements until nothing changes."""
    if code not in replacements:
        return [code]
    return [last for part in replacements[code] for last in expand(part, replacements)]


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
        self.canonical: dict[int, list[int]] = {}
        self.compatible: dict[int, list[int]] = {}  # includes the canonical decompositions
        self.combining_class: dict[int, int] = {}
        for code, fields in records(directory / "CaseFolding.txt"):
            if fields[0] in ("C", "F"):
                self.replacements[code] = code_points(fields[1])
        for code, fields in records(directory / "UnicodeData.txt"):
            if fields[2] != "0" or fields[1] == "Me":
                self.accents.add(code)
            self.combining_class[code] = int(fields[2])
            if fields[4]:
                self.replacements[code] = self.compatible[code] = code_points(fields[4])
            if fields[4] and not fields[4].startswith("<"):
                self.canonical[code] = code_points(fields[4])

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

    def fold(self, code: int) -> tuple[int, str]:
        """Returns the kind of a character, and the text that stands for it in a word."""
        in_words = (LETTER, DIGIT, UNSPACED)
        if self.kind(code) in in_words:
            expanded = expand(code, self.replacements)
            parts = [part for part in expanded if self.kind(part) in in_words]
            if not parts:
                return IGNORED, chr(code)
            text = "".join(map(chr, parts))
            one_word = len(parts) == 1 or all(self.kind(part) == LETTER for part in parts)
            if one_word and len(text.encode()) <= MAX_FOLDED_BYTES:
                return self.kind(parts[0]), text
        return self.kind(code), chr(code)

    def effect(self, codes: list[int]) -> str:
        """What WordFolder makes of the characters if it folds each by itself."""
        if codes in ([ord(".")], [ord(",")]):  # these may lie inside a number
            return chr(codes[0])
        forms = {LETTER: "{}", DIGIT: "<{}>", UNSPACED: " {} ", IGNORED: ""}
        text = "".join(forms.get(kind, " ").format(text) for kind, text in map(self.fold, codes))
        return re.sub(" +", " ", text)

    def is_compound(self, code: int) -> bool:
        """Whether the character has the words of its decomposition only if it is replaced by it."""
        parts = expand(code, self.compatible)
        return parts != [code] and self.effect([code]) != self.effect(parts)


def wrap(items: Iterable[str], width: int) -> Iterator[str]:
    line = ""
    for item in items:
        if len(line) + len(item) > width:
            yield line
            line = ""
        line += item
    yield line


def number_lines(numbers: Iterable[str]) -> str:
    lines = wrap((f"{number}, " for number in numbers), 97)
    return "\n".join(f"    {line.rstrip()}" for line in lines)


def run_lines(values: list[int], digits: int) -> str:
    """For each run of equal values: its first code point, and the value in that many digits."""
    firsts = (next(run) for _, run in itertools.groupby(range(END), values.__getitem__))
    return number_lines(f"0x{code:x}{values[code]:0{digits}x}" for code in firsts)


def string_lines(entries: Iterable[str], width: int = 66) -> str:
    """The default width allows for characters that are two columns wide."""
    return "\n".join(f'    "{line}"' for line in wrap(entries, width))


def decomposition_lines(codes: Iterable[int], replacements: dict[int, list[int]]) -> str:
    texts = ("".join(map(chr, [code, *expand(code, replacements)])) for code in codes)
    return string_lines(text + "|" for text in texts)


def share_blocks(values: list[int]) -> tuple[list[int], list[int]]:
    """Cuts the values into blocks of 64. Returns each block's number, and the distinct blocks."""
    numbers: dict[tuple[int, ...], int] = {}
    blocks = (tuple(values[at : at + 64]) for at in range(0, len(values), 64))
    index = [numbers.setdefault(block, len(numbers)) for block in blocks]
    return index, list(itertools.chain.from_iterable(numbers))


def sdk_declarations(directory: Path) -> str:
    categories = list(records(directory / "extracted/DerivedGeneralCategory.txt", CODE_POINTS))
    derived = list(records(directory / "DerivedCoreProperties.txt", CODE_POINTS))
    characters = records(directory / "UnicodeData.txt", CODE_POINTS)
    lower = {code: int(fields[12], 16) for code, fields in characters if fields[12]}
    members: list[Iterable[int]] = [
        (code for code, fields in categories if fields[0].startswith("L")),
        (code for code, fields in categories if fields[0].startswith("M")),
        (code for code, fields in derived if fields[0] == "Cased"),
        (code for code, fields in derived if fields[0] == "Case_Ignorable"),
        lower,
    ]
    properties = [0] * CODE_POINTS
    for bit, codes in enumerate(members):
        for code in codes:
            properties[code] |= 1 << bit
    rows, properties = share_blocks(properties)
    pages, rows = share_blocks(rows)
    firsts = (next(run) for _, run in itertools.groupby(lower, lambda code: lower[code] - code))
    bits = (f"inline constexpr unsigned {name} = {1 << i};\n" for i, name in enumerate(PROPERTIES))
    return f"""\
{"".join(bits)}
// A trie. A page has 64 rows, and a row has 64 code points. Equal pages and rows are stored once.
inline constexpr std::uint8_t kPages[] = {{
{number_lines(map(str, pages))}
}};
inline constexpr std::uint16_t kRows[] = {{
{number_lines(map(str, rows))}
}};
// Each character is '0' plus the properties of one code point.
inline constexpr char kProperties[] =
{string_lines((chr(ord("0") + each) for each in properties), 92)};

// From `first` on, the characters with kHasLower are equally far from their simple lower case.
struct LowerRun {{
  char32_t first, lower;
}};
inline constexpr LowerRun kLowerRuns[] = {{
{number_lines(f"{{0x{code:x}, 0x{lower[code]:x}}}" for code in firsts)}
}};"""


def write_header(
    path: Path, version: str, declarations: str, namespace: str = "corpus::unicode_table"
) -> None:
    text = f"""\
// Generated by make_unicode_table.py from the Unicode Character Database {version}. Do not edit.
// The data is copyright Unicode, Inc.: https://www.unicode.org/license.txt
#pragma once

#include <cstdint>

namespace {namespace} {{

// clang-format off
{declarations}
// clang-format on

}}  // namespace {namespace}
"""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    directory, target = map(Path, sys.argv[1:])
    version = re.findall(r"\d+\.\d+\.\d+", (directory / "Scripts.txt").read_text("utf-8"))[0]
    database = Database(directory)
    folded = [database.fold(code) for code in range(END)]
    compounds = set(filter(database.is_compound, database.compatible))
    folds = (
        f"{chr(code)}{text} "
        for code, (_, text) in enumerate(folded)
        if text != chr(code) and code not in compounds
    )
    classes = [database.combining_class.get(code, 0) for code in range(END)]
    write_header(
        target / "corpus/unicode_table.hpp",
        version,
        f"""\
// All code points from this one on are separators.
inline constexpr char32_t kEnd = 0x{END:x};

// Runs of code points of one kind. The last hexadecimal digit is the CharacterKind, and the other
// digits are the first code point.
inline constexpr std::uint32_t kKinds[] = {{
{run_lines([kind for kind, _ in folded], 1)}
}};

// Each entry is a character, its folded form, and a space.
inline constexpr char kFolds[] =
{string_lines(folds)};""",
    )
    write_header(
        target / "corpus/unicode_forms.hpp",
        version,
        f"""\
// Runs of code points of one canonical combining class, which is the last two hexadecimal digits.
inline constexpr std::uint32_t kCombiningClasses[] = {{
{run_lines(classes, 2)}
}};

// Each entry is a character, its full canonical decomposition, and a bar.
inline constexpr char kDecompositions[] =
{decomposition_lines(database.canonical, database.canonical)};

// The same with compatibility decompositions, for the characters that no entry of kFolds can
// express.
inline constexpr char kCompounds[] =
{decomposition_lines(sorted(compounds), database.compatible)};""",
    )
    write_header(
        target / "sdk/include/mr/detail/unicode_properties.hpp",
        version,
        sdk_declarations(directory),
        "mr::detail::unicode",
    )


if __name__ == "__main__":
    main()
