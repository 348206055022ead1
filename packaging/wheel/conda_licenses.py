"""The licences of the code that a wheel has from the packages of environment.yml."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any

HEADER_PACKAGES = ["cli11", "cpp-expected", "cppzmq", "libboost-headers", "msgpack-cxx",
                   "nlohmann_json", "tomlplusplus", "xxhash"]
INTRODUCTION = """\
This wheel contains code from these packages of conda-forge. The directory NAME has the licence of
each, and its package on conda-forge has the recipe, which names the sources. The shared libraries
are in millrace_mr.libs, where you can replace them. They are stripped, and their search paths and
symbol versions are adapted to the wheel. Chart.js, which the web page embeds, comes from npm. The
licences of Apache Arrow, and of the libraries that it contains, are in arrow.

"""


def license_texts(prefix: Path, package: dict[str, Any]) -> dict[str, bytes]:
    """Reads the licences from the installer's cache, or from the prefix for GCC's packages."""
    folder = Path(package["link"]["source"], "info/licenses")
    paths = {str(path.relative_to(folder)): path for path in folder.rglob("*") if path.is_file()}
    for name in package["files"]:
        if name.startswith("share/licenses/"):
            paths[Path(name).name] = prefix / name
    if not paths:
        sys.exit(f"the licence of {package['name']} is not in {folder}. If that cache has been "
                 f"cleaned, remove {prefix}, and run scripts/wheel again.")
    return {name: path.read_bytes() for name, path in paths.items()}


def collect(prefix: Path, libraries: list[str]) -> tuple[str, dict[str, bytes]]:
    """Returns the SPDX expression for all of that code, and the files with the licences."""
    records = (json.loads(path.read_bytes()) for path in prefix.glob("conda-meta/*.json"))
    packages = {record["name"]: record for record in records}
    owners = {file: name for name, record in packages.items() for file in record["files"]}
    used = [(owners[f"lib/{library}"], library) for library in libraries]
    used += [(name, "headers") for name in HEADER_PACKAGES]

    files = {"chart.js/LICENSE.md": (prefix / "share/chart.js/LICENSE.md").read_bytes()}
    terms = {"MIT"}
    index = []
    for name, part in sorted(used):
        package = packages[name]
        term = package["license"]
        terms.add(f"({term})" if " OR " in term else term)
        index.append(f"{name} {package['version']} ({term}): {part}\n")
        for file, text in license_texts(prefix, package).items():
            files[f"{name}/{file}"] = text
    # GCC's exception and the LGPL 3 only amend this licence, and their packages lack its text.
    linker = next(record for name, record in packages.items() if name.startswith("ld_impl_"))
    files["GPL-3.0"] = license_texts(prefix, linker)["COPYING3"]
    files["README"] = (INTRODUCTION + "".join(index)).encode()
    return " AND ".join(sorted(terms - {"Apache-2.0"})), files
