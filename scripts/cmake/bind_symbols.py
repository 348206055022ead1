"""Copies a shared library, and binds its pointers to its own functions and constants.

usage: bind_symbols.py LIBRARY COPY

The dynamic loader looks up the name of each such pointer in all loaded libraries, and Apache Arrow
has thousands in its virtual tables. This script turns them into relative relocations, as the linker
option -Bsymbolic would have done. It changes neither code nor references to variables, whose
instances must be unique, nor references to other libraries.
"""

from __future__ import annotations

import struct
import sys
from pathlib import Path
from typing import NamedTuple

ELF64_LITTLE_ENDIAN = b"\x7fELF\x02\x01"
HEADER = struct.Struct("<18xH20xQ12xHH")  # e_machine, e_shoff, e_shnum, e_shstrndx
SECTION = struct.Struct("<II16xQQI20x")  # the fields of Section
SYMBOL = struct.Struct("<4xBxHQ8x")  # st_info, st_shndx, st_value
RELOCATION = struct.Struct("<QIIq")  # r_offset, type, symbol, r_addend
SHT_RELA = 4
# The st_info of global or weak objects and functions. Unique and indirect symbols need the loader.
ORDINARY_SYMBOLS = {0x11, 0x12, 0x21, 0x22}
CONSTANT_SECTIONS = (b".text\0", b".rodata\0", b".data.rel.ro\0")
# Maps a machine and a relocation type that stores a symbol's address to the relative type.
RELATIVE_TYPES = {
    (62, 1): 8,  # R_X86_64_64
    (62, 6): 8,  # R_X86_64_GLOB_DAT
    (183, 257): 1027,  # R_AARCH64_ABS64
    (183, 1025): 1027,  # R_AARCH64_GLOB_DAT
}


class Section(NamedTuple):
    name: int
    kind: int
    offset: int
    size: int
    link: int


def bind(elf: bytearray) -> None:
    machine, start, count, names = HEADER.unpack_from(elf)
    headers = elf[start : start + count * SECTION.size]
    sections = [Section(*fields) for fields in SECTION.iter_unpack(headers)]
    constant_sections = {
        index
        for index, section in enumerate(sections)
        if elf.startswith(CONSTANT_SECTIONS, sections[names].offset + section.name)
    }
    for table in (section for section in sections if section.kind == SHT_RELA):
        symbols = sections[table.link].offset
        for position in range(table.offset, table.offset + table.size, RELOCATION.size):
            target, kind, symbol, addend = RELOCATION.unpack_from(elf, position)
            info, section, value = SYMBOL.unpack_from(elf, symbols + symbol * SYMBOL.size)
            relative = RELATIVE_TYPES.get((machine, kind))
            if relative and info in ORDINARY_SYMBOLS and section in constant_sections:
                RELOCATION.pack_into(elf, position, target, relative, 0, value + addend)


def main(library: Path, copy: Path) -> None:
    elf = bytearray(library.read_bytes())
    if elf.startswith(ELF64_LITTLE_ENDIAN):
        bind(elf)
    copy.unlink(missing_ok=True)  # running processes may have mapped the old file
    copy.write_bytes(elf)


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
