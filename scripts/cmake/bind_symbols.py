"""Copies a shared library, and binds its pointers to its own functions and classes in the copy.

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
HEADER = struct.Struct("<18xH20xQ12xH")  # e_machine, e_shoff, e_shnum
SECTION = struct.Struct("<4xI16xQQI20x")  # the fields of Section
SYMBOL = struct.Struct("<IBxHQ8x")  # st_name, st_info, st_shndx, st_value
RELOCATION = struct.Struct("<QIIq")  # r_offset, type, symbol, r_addend
SHT_RELA = 4
SHN_LORESERVE = 0xFF00
STT_FUNC = 2
# Virtual tables, type information and type names are constant.
CLASS_DATA = (b"_ZTV", b"_ZTI", b"_ZTS")
# Maps a machine and a relocation type that stores a symbol's address to the relative type.
RELATIVE_TYPES = {
    (62, 1): 8,  # R_X86_64_64
    (62, 6): 8,  # R_X86_64_GLOB_DAT
    (183, 257): 1027,  # R_AARCH64_ABS64
    (183, 1025): 1027,  # R_AARCH64_GLOB_DAT
}


class Section(NamedTuple):
    kind: int
    offset: int
    size: int
    link: int


def bind_table(elf: bytearray, machine: int, sections: list[Section], table: Section) -> None:
    symbols = sections[table.link]
    names = sections[symbols.link]
    for position in range(table.offset, table.offset + table.size, RELOCATION.size):
        target, kind, symbol, addend = RELOCATION.unpack_from(elf, position)
        relative = RELATIVE_TYPES.get((machine, kind))
        if relative is None:
            continue
        name, info, section, value = SYMBOL.unpack_from(elf, symbols.offset + symbol * SYMBOL.size)
        is_defined = 0 < section < SHN_LORESERVE
        is_constant = info & 0xF == STT_FUNC or elf.startswith(CLASS_DATA, names.offset + name)
        if is_defined and is_constant:
            RELOCATION.pack_into(elf, position, target, relative, 0, value + addend)


def main(library: Path, copy: Path) -> None:
    elf = bytearray(library.read_bytes())
    if elf.startswith(ELF64_LITTLE_ENDIAN):
        machine, start, count = HEADER.unpack_from(elf)
        headers = elf[start : start + count * SECTION.size]
        sections = [Section(*fields) for fields in SECTION.iter_unpack(headers)]
        for section in sections:
            if section.kind == SHT_RELA:
                bind_table(elf, machine, sections, section)
    copy.unlink(missing_ok=True)  # running processes may have mapped the old file
    copy.write_bytes(elf)


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
