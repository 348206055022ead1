"""Copies a repaired wheel, and adds the licences of the libraries in it.

usage: add_licenses.py WHEEL OUTPUT COMPRESSION_LEVEL PACKAGE...

The shared libraries are those that auditwheel has bundled. PACKAGE are the Debian packages whose
headers were compiled into the programs, or whose scripts (libjs-*) are embedded in them.
"""

from __future__ import annotations

import base64
import csv
import hashlib
import io
import re
import subprocess
import sys
import zipfile
from collections.abc import Iterator
from pathlib import Path

LIBRARIES = "millrace_mr.libs/"
INTRODUCTION = """\
This wheel contains code from these Debian source packages. Each NAME.copyright has its licence, and
common-licenses has the texts that those files refer to. `apt-get source NAME=VERSION` gets the
source. The shared libraries are in millrace_mr.libs, where you can replace them. The licences of
Apache Arrow are in millrace_engine/share/doc/millrace-parquet.

"""


def dpkg_query(*arguments: str) -> list[list[str]]:
    """Returns the words of each line."""
    output = subprocess.check_output(["dpkg-query", *arguments], text=True)
    return [line.split() for line in output.splitlines()]


def with_packages(libraries: list[str]) -> Iterator[tuple[str, str]]:
    """Yields (package, library). It uses one pattern, because dpkg scans all files for each."""
    found = dpkg_query("--search", "*/lib/*-linux-gnu/lib*.so*")
    packages = {Path(words[-1]).name: words[0].split(":")[0] for words in found}
    for library in libraries:
        # auditwheel has put a hash before the first dot.
        name = re.sub(r"-[0-9a-f]{8}(?=\.)", "", library, count=1)
        if name not in packages:
            sys.exit(f"the licence of {name} is unknown, because it is not from a Debian package")
        yield packages[name], library


def license_files(libraries: list[str], header_packages: list[str]) -> dict[str, bytes]:
    used = [*with_packages(libraries)]
    for package in header_packages:
        used.append((package, "script" if package.startswith("libjs-") else "headers"))
    form = "--showformat=${Package} ${source:Package} ${source:Version}\n"
    sources = {words[0]: words[1:] for words in dpkg_query("--show", form, *dict(used))}
    files = {}
    index = set()
    for package, part in used:
        source, version = sources[package]
        files[f"{source}.copyright"] = Path("/usr/share/doc", package, "copyright").read_bytes()
        index.add(f"{source} {version}: {part}\n")
    # Copyright files name these in many ways, so all are included.
    for path in Path("/usr/share/common-licenses").iterdir():
        files[f"common-licenses/{path.name}"] = path.read_bytes()
    files["README"] = (INTRODUCTION + "".join(sorted(index))).encode()
    return files


def record_lines(files: dict[str, bytes]) -> bytes:
    lines = io.StringIO()
    for name, data in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
        csv.writer(lines).writerow([name, f"sha256={digest}", len(data)])
    return lines.getvalue().encode()


def main(wheel: str, output: str, level: str, *header_packages: str) -> None:
    with zipfile.ZipFile(wheel) as old, zipfile.ZipFile(output, "w") as new:

        def write(name: str, data: bytes, like: zipfile.ZipInfo) -> None:
            entry = zipfile.ZipInfo(name, like.date_time)
            entry.external_attr = like.external_attr
            new.writestr(entry, data, zipfile.ZIP_DEFLATED, int(level))

        entries = [entry for entry in old.infolist() if not entry.is_dir()]
        (record,) = (entry for entry in entries if entry.filename.endswith(".dist-info/RECORD"))
        libraries = [entry.filename[len(LIBRARIES):] for entry in entries
                     if entry.filename.startswith(LIBRARIES)]
        folder = f"{Path(record.filename).parent}/licenses/bundled"
        added = {f"{folder}/{name}": data
                 for name, data in sorted(license_files(libraries, list(header_packages)).items())}
        for entry in entries:
            if entry is not record:
                write(entry.filename, old.read(entry), entry)
        for name, data in added.items():
            write(name, data, record)
        write(record.filename, old.read(record) + record_lines(added), record)


if __name__ == "__main__":
    main(*sys.argv[1:])
