"""Packs units into batches, so that clang-tidy parses and traverses their common headers once.

Units share a batch only if they do not change each other's meaning. That is judged from the text,
in which clang-format starts each declaration at namespace scope in the first column. A conflict
that is missed here shows as a compile error, and the unit is then checked by itself.
"""

import functools
import itertools
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from linting.units import Unit

# Larger batches save little more, take more memory, and leave processors idle.
MAX_BATCH_BYTES = 300_000

COMMENT_OR_LITERAL = re.compile(
    r"""//.*|/\*(?s:.*?)\*/|R"(\w*)\((?s:.*?)\)\1"|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'""")
NAMESPACE_OR_BRACE = re.compile(r"^namespace ([\w:]+) \{|[{}]", re.MULTILINE)
# A type that is defined, or else the first name that is followed by a bracket, "=" or ";".
DECLARATION = re.compile(
    r"^(?:(?:struct|class|union|enum|enum class) (?:\[\[\w+\]\] )?(?P<type>\w+)(?: final)? [{:]"
    r"|(?!(?:namespace|template|struct|class|enum) )\w(?:<.*>|[^(=;{\n])*?"
    r"[ *&](?P<other>\w+)(?P<end>[(\[{;]| =))", re.MULTILINE)
UNSCOPED_ENUM = re.compile(r"^enum (?!class)[^{;]*(\{[^}]*)", re.MULTILINE)
QUALIFIER = re.compile(r"(?<![\w:])([a-z]\w*)::")
USING = re.compile(r"^using [^=;]*?(\w+);", re.MULTILINE)
# These act on all code that follows them.
FAR_REACHING = re.compile(
    r"^ *# *(define|undef|pragma)|^using (namespace|enum) |operator (new|delete)", re.MULTILINE)


@functools.cache
def code_of(path: Path) -> str:
    return COMMENT_OR_LITERAL.sub(" ", path.read_text(errors="replace"))


def declarations(code: str) -> Iterator[tuple[str, bool]]:
    """Yields each name that is declared at namespace scope, and whether it is a function."""
    for match in DECLARATION.finditer(code):
        yield match["type"] or match["other"], match["end"] == "("
    for body in UNSCOPED_ENUM.findall(code):
        yield from ((name, False) for name in re.findall(r"[{,]\s*(\w+)", body))


@functools.cache
def names_in(path: Path) -> set[str]:
    return {name for name, _ in declarations(code_of(path))}


def sections(path: Path) -> Iterator[tuple[list[str], str]]:
    """Yields the code of each namespace, after the scopes in which it looks up names."""
    code = code_of(path)
    opened: list[str | None] = []  # For each open brace, the namespace that it begins.
    start = 0

    def scopes() -> list[str]:
        names = "::".join(filter(None, opened)).split("::")
        return list(itertools.accumulate(names, "{}::{}".format))

    for match in NAMESPACE_OR_BRACE.finditer(code):
        closes = match[0] == "}"
        if match[1] or (closes and opened and opened[-1]):
            yield scopes(), code[start:match.start()]
            start = match.end()
        opened = opened[:-1] if closes else [*opened, match[1]]
    yield scopes(), code[start:]


@functools.cache
def meanings_in(path: Path) -> dict[str, str]:
    """Returns what each qualified name of a file is. Functions may share a name as overloads."""
    meanings: dict[str, str] = {}
    for scopes, code in sections(path):
        meanings |= dict.fromkeys(scopes, "namespace")
        for name, is_function in declarations(code):
            meanings[f"{scopes[-1]}::{name}"] = "function" if is_function else f"defined in {path}"
    return meanings


@functools.cache
def possible_namespaces(path: Path) -> set[str]:
    """Within a::b, the qualifier test:: means a::b::test if that exists, and else a::test."""
    return {f"{scope}::{name}" for scopes, code in sections(path) for scope in scopes
            for name in set(QUALIFIER.findall(code))}


def must_be_alone(unit: Unit) -> bool:
    if unit.includes is None or unit.is_header() or unit.may_fail_to_compile():
        return True
    for path in unit.files:
        code = code_of(path)
        if FAR_REACHING.search(code):
            return True
        # A use in another unit would hide that a using-declaration is unused.
        if any(not re.search(rf"(?<![\w.:>]){using[1]}\b", code[using.end():])
               for using in USING.finditer(code)):
            return True
    return False


@dataclass
class Batch:
    units: list[Unit]
    size_bytes: int
    includes: set[str]
    # What all units must agree on: flags, the values of macros, and the meanings of names.
    settings: dict[str, str]
    source_names: set[str]
    header_names: set[str]
    private_names: set[str]  # Declared by a source, and by none of the headers that it includes.

    def accepts(self, other: "Batch") -> bool:
        return (
            self.size_bytes + other.size_bytes <= MAX_BATCH_BYTES
            and all(self.settings.get(key, value) == value for key, value in other.settings.items())
            and self.source_names.isdisjoint(other.source_names)
            and self.private_names.isdisjoint(other.header_names)
            and self.header_names.isdisjoint(other.private_names)
        )

    def add(self, other: "Batch") -> None:
        self.units += other.units
        self.size_bytes += other.size_bytes
        self.includes |= other.includes
        self.settings |= other.settings
        self.source_names |= other.source_names
        self.header_names |= other.header_names
        self.private_names |= other.private_names


def definitions(unit: Unit) -> dict[str, str]:
    """Returns the -D flag of each macro."""
    return {flag[2:].partition("=")[0]: flag for flag in unit.flags if flag.startswith("-D")}


@functools.cache
def mentioned_in(name: str, macros: frozenset[str]) -> set[str]:
    text = Path(name).read_text(errors="replace")
    return {macro for macro in macros if macro in text}


def batch_of(unit: Unit, macros: frozenset[str]) -> Batch:
    """`macros` are those that any unit defines. They matter only to units that mention them."""
    includes = set(unit.includes or [])
    root = f"{Path.cwd()}/"
    headers = [Path(name) for name in sorted(includes) if name.startswith(root)]
    defined = definitions(unit)
    settings = {macro: defined.get(macro, "") for name in (*includes, *map(str, unit.files))
                for macro in mentioned_in(name, macros)}
    files = [*headers, *unit.files]
    settings |= {name: "undeclared" for path in files for name in possible_namespaces(path)}
    for path in files:
        settings |= meanings_in(path)
    settings["other flags"] = str([flag for flag in unit.flags if flag[:2] not in ("-D", "-I")])
    source_names = {name for path in unit.files for name in names_in(path)}
    header_names = {name for path in headers for name in names_in(path)}
    return Batch([unit], unit.size_bytes(), includes, settings, source_names, header_names,
                 source_names - header_names)


def pack(units: list[Unit]) -> list[list[Unit]]:
    """Adds each unit, the largest first, to the batch that has most of its headers already."""
    alone = [unit for unit in units if must_be_alone(unit)]
    macros = frozenset(macro for unit in units for macro in definitions(unit))
    batches: list[Batch] = []
    for unit in sorted(units, key=Unit.size_bytes, reverse=True):
        if unit in alone:
            continue
        own = batch_of(unit, macros)
        if fitting := [batch for batch in batches if batch.accepts(own)]:
            min(fitting, key=lambda batch: len(own.includes - batch.includes)).add(own)
        else:
            batches.append(own)
    return [batch.units for batch in batches] + [[unit] for unit in alone]


def join(units: list[Unit]) -> Unit:
    if len(units) == 1:
        return units[0]
    flags = dict.fromkeys(flag for unit in units for flag in unit.flags)
    return Unit([path for unit in units for path in unit.files], list(flags))
