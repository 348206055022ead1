"""Makes and compares the Parquet files of scripts/bench.

parquet_files.py text FILE [BYTES] > PARQUET
                                         documents of about 4 kB, from the first 400 MB of a text
parquet_files.py numbers ROWS > PARQUET
parquet_files.py compare DIRECTORY FILE  the parts must have its rows; prints the ratio of sizes
"""

import sys
from pathlib import Path

import pyarrow
from pyarrow import compute, parquet


def documents(path, limit=400_000_000):
    with open(path, "rb") as file:
        while file.tell() < int(limit) and (lines := file.readlines(4000)):
            yield b"".join(lines).decode(errors="replace")


def readings(rows):
    def below(bound, seed):
        return compute.floor(compute.multiply(compute.random(rows, initializer=seed), bound)).cast(
            "int64"
        )

    return {
        "id": pyarrow.arange(0, rows),
        "sensor": below(1000, 1),
        "count": below(10**9, 2),
        "level": compute.random(rows, initializer=3),
    }


kind, *arguments = sys.argv[1:]
if kind == "text":
    parquet.write_table(
        pyarrow.table({"text": list(documents(*arguments))}),
        sys.stdout.buffer,
        row_group_size=8000,
    )
elif kind == "numbers":
    parquet.write_table(pyarrow.table(readings(int(arguments[0]))), sys.stdout.buffer)
else:
    parts, other = sorted(Path(arguments[0]).glob("part-*")), Path(arguments[1])
    theirs = parquet.read_table(other)
    ours = pyarrow.concat_tables(map(parquet.read_table, parts)).cast(theirs.schema)
    ratio = sum(part.stat().st_size for part in parts) / other.stat().st_size
    print(f"size of the output: {ratio:.3f}", file=sys.stderr)
    sys.exit(not ours.equals(theirs))
