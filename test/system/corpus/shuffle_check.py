"""The cases of shuffle_test.sh that look at rows: shuffle_check.py CASE. mrsubmit is on PATH."""

import datetime
import gzip
import json
import math
import subprocess
import sys
from collections import Counter
from decimal import Decimal
from pathlib import Path
from typing import Any

Row = dict[str, Any]


def mrsubmit(*arguments: str) -> subprocess.CompletedProcess[str]:
    done = subprocess.run(
        ["mrsubmit", *arguments], capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    return done


def shuffle(arguments: str) -> str:
    """Returns the summary."""
    return mrsubmit("make", "--local=2", "shuffle", *arguments.split()).stderr


def rows_of(*arguments: str) -> list[Row]:
    return list(map(json.loads, mrsubmit("cat", *arguments).stdout.splitlines()))


def write(path: str, rows: list[Row]) -> list[str]:
    lines = [json.dumps(row) + "\n" for row in rows]
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text("".join(lines))
    return lines


def is_near(found: float, mean: float, variance: float) -> bool:
    return abs(found - mean) < 4 * math.sqrt(variance)


def is_uniform(cells: Counter[Any], count: int) -> bool:
    """A two-sided chi-squared test, so an order that is too regular fails, too."""
    expected = sum(cells.values()) / count
    statistic = sum((n - expected) ** 2 / expected for n in cells.values())
    return len(cells) == count and is_near(statistic, count - 1, 2 * (count - 1))


def order() -> None:
    count = 40_003
    write("in/0.jsonl", [{"n": n} for n in range(15_000)])
    write("in/1.jsonl", [{"n": n} for n in range(15_000, count)])
    assert "7 with 5,714 or 5,715 rows" in shuffle(
        "in -o a -P parts=7 --split-size 50Ki"
    )
    shuffle("in -o b -P seed=1")
    sizes = [len(rows_of(str(part))) for part in Path("a").glob("part-*")]
    assert sorted(sizes) == [5714] * 2 + [5715] * 5, sizes
    a, b = ([row["n"] for row in rows_of(out)] for out in "ab")
    for numbers in a, b:
        assert sorted(numbers) == list(range(count))
    places = list(range(count))
    moved = sorted(places, key=a.__getitem__)
    # Origin and place; neighbours in the output; neighbours in the input; two seeds.
    for xs, ys in (places, a), (a, a[1:]), (moved, moved[1:]), (a, b):
        pairs = list(zip(xs, ys, strict=False))
        assert is_uniform(
            Counter((x * 20 // count, y * 20 // count) for x, y in pairs), 400
        )
        assert is_uniform(Counter((x % 16, y % 16) for x, y in pairs), 256)
    rises = sum(x < y for x, y in zip(a, a[1:], strict=False))
    assert is_near(rises, count / 2, count / 12)


def weights() -> None:
    count = 6000
    write("web/0.jsonl", [{"tag": "web", "n": n} for n in range(count)])
    write("books/0.jsonl", [{"tag": "books", "n": n} for n in range(count)])
    for twin in "twins/a/0.jsonl", "twins/b/0.jsonl":
        write(twin, [{"tag": "twins", "n": n} for n in range(count)])
    common = "twins/a twins/b -I web=web -I books=books -P weights=web=0.3,books=2.5"
    summary = shuffle(f"{common} -o train -P validation=0.1")
    shuffle(f"{common} -o held -P validation=0.1 -P write=validation")
    sequence = [(row["tag"], row["n"]) for row in rows_of("train")]
    train = Counter(sequence)
    held = Counter((row["tag"], row["n"]) for row in rows_of("held"))
    assert not train.keys() & held.keys()
    assert is_near(len(held), 0.3 * count, 0.27 * count)
    assert all(
        copies == (2 if tag == "twins" else 1) for (tag, _), copies in held.items()
    )
    for tag, weight in ("web", 0.3), ("books", 2.5), ("twins", 2):
        copies = [train[tag, n] for n in range(count) if (tag, n) not in held]
        assert set(copies) == {math.floor(weight), math.ceil(weight)}
        assert is_near(sum(copies), weight * len(copies), len(copies) / 4)
    # By chance, about one row has a copy as its neighbour.
    assert sum(x == y for x, y in zip(sequence, sequence[1:], strict=False)) < 8

    listed: dict[str, Counter[Any]] = {"weight": Counter(), "validation": Counter()}
    left_out = rows_of("_train.work/plan", "--named", "left_out")
    texts = {
        name: Path(name).read_text() for name in {entry["file"] for entry in left_out}
    }
    for entry in left_out:
        row, _ = json.JSONDecoder().raw_decode(texts[entry["file"]], entry["position"])
        listed[entry["reason"]][row["tag"], row["n"]] += 1
    unsampled = {("web", n) for n in range(count)} - train.keys() - held.keys()
    assert listed == {"weight": Counter(unsampled), "validation": held}
    counts = f"{len(sequence):,} written, {held.total():,} held out, {len(unsampled):,} not sampled"
    assert f"24,000 rows: {counts}" in summary, summary


def json_lines() -> None:
    """No schema fits these rows, and the odd ones lie beyond any sample."""
    odd = [{"n": "text", "more": {"a": [1, None]}}, {}, {"n": 10**30, "text": None}]
    lines = write(
        "in/0.jsonl", [{"n": n, "text": "x" * 999} for n in range(2500)] + odd
    )
    Path("in/1.jsonl.gz").write_bytes(
        gzip.compress(b'{ "a":1.50 }\r\n\n{"b":"\\u00e9"}')
    )
    shuffle("in -o out --split-size 300Ki")
    found = "".join(path.read_text() for path in Path("out").glob("part-*.jsonl"))
    lines += ['{ "a":1.50 }\n', '{"b":"\\u00e9"}\n']
    assert sorted(found.splitlines(keepends=True)) == sorted(lines)


def partitions() -> None:
    write("in/lang=de/0.jsonl", [{"n": 1}, {"n": 2}])
    write("in/lang=en/0.jsonl", [{"n": 3}])
    expected = [{"n": 1, "lang": "de"}, {"n": 2, "lang": "de"}, {"n": 3, "lang": "en"}]
    shuffle("in -o lines -P parts=2")
    shuffle("in -o divided -P parts=2 --partition-by lang")
    assert list(Path("divided").glob("lang=en/part-*.parquet"))
    shuffle("divided -o again -P parts=2")
    for out in "lines", "again":
        assert sorted(rows_of(out), key=lambda row: row["n"]) == expected
    assert "2 rows: 2 written" in shuffle("divided -o some -P parts=1 --where n!=1")
    assert sorted(rows_of("some"), key=lambda row: row["n"]) == expected[1:]


def tables() -> None:
    import pyarrow as pa
    import pyarrow.parquet as pq

    values = {
        "text": (pa.string(), "é"),
        "flag": (pa.bool_(), True),
        "small": (pa.uint8(), 200),
        "price": (pa.decimal128(9, 2), Decimal("1.50")),
        "at": (pa.timestamp("ns", "Europe/Berlin"), 1_700_000_000_000_000_001),
        "time": (pa.time32("ms"), datetime.time(1, 2)),
        "uuid": (pa.uuid(), b"0123456789abcdef"),
        "vector": (pa.list_(pa.float32()), [0.5, None]),
        "map": (pa.map_(pa.string(), pa.int32()), [("a", 1)]),
        "meta": (pa.struct({"tags": pa.list_(pa.binary())}), {"tags": [b"\xff"]}),
        "lang": (pa.dictionary(pa.int8(), pa.string()), "en"),
    }
    count = 20_000
    columns = {
        name: pa.array([value if n % (i + 2) else None for n in range(count)], kind)
        for i, (name, (kind, value)) in enumerate(values.items())
    }
    pq.write_table(
        pa.table({"n": range(count), **columns}), "in.parquet", row_group_size=3000
    )
    shuffle("in.parquet -o out -P parts=3 --split-size 30Ki")
    expected = pq.read_table("in.parquet")
    expected = expected.set_column(
        len(values), "lang", expected["lang"].cast(pa.string())
    )
    found = pq.read_table("out").sort_by("n")
    assert found.equals(expected), (found.schema, expected.schema)

    Path("a.csv").write_text('n,zip,text\n1,007,"a\nb"\n')
    write("b.jsonl", [{"n": 2, "more": [1]}])
    shuffle("a.csv b.jsonl -o mixed -P parts=3")
    assert pq.read_table("mixed").sort_by("n").to_pylist() == [
        {"n": 1, "zip": "007", "text": "a\nb", "more": None},
        {"n": 2, "zip": None, "text": None, "more": [1]},
    ]


def held_out() -> None:
    """Whether a row is held out depends on neither its file's format nor the other inputs."""
    import pyarrow as pa
    import pyarrow.parquet as pq

    def held(inputs: str) -> set[int]:
        shuffle(
            f"{inputs} -o held --overwrite -P validation=0.3 -P write=validation -P parts=1"
        )
        return {int(row["n"]) for row in rows_of("held", "--columns", "n")} - {-1}

    def store(path: str, rows: list[Row], **types: Any) -> None:
        pq.write_table(pa.Table.from_pylist(rows, pa.schema(types)), path)

    count = 400
    flat: list[Row] = [
        {"n": n, "text": f"é {n}", "ok": True, "price": 1.5} for n in range(count)
    ]
    rows = [{**row, "meta": {"sizes": [row["n"], None]}} for row in flat]
    write("a.jsonl", rows)
    expected = held("a.jsonl")
    assert is_near(len(expected), 0.3 * count, 0.21 * count)
    write("b.jsonl", [{"more": None, **dict(reversed(row.items()))} for row in rows])
    assert held("b.jsonl") == expected

    sizes = pa.list_(pa.int16())
    common = {"text": pa.large_string(), "ok": pa.bool_(), "n": pa.int32()}
    store(
        "a.parquet",
        rows,
        **common,
        price=pa.float32(),
        meta=pa.struct({"sizes": sizes}),
    )
    meta = pa.struct({"more": pa.string(), "sizes": pa.list_(pa.int64())})
    store(
        "0.parquet",
        [{"n": -1}],
        score=pa.float64(),
        n=pa.int64(),
        price=pa.float64(),
        meta=meta,
    )
    exact = [{**row, "price": Decimal("1.50")} for row in rows]
    common["text"] = pa.dictionary(pa.int32(), pa.string())
    store(
        "b.parquet",
        exact,
        **common,
        price=pa.decimal128(9, 2),
        meta=pa.map_(pa.string(), sizes),
    )
    for inputs in "a.parquet", "0.parquet a.parquet", "0.parquet a.jsonl", "b.parquet":
        assert held(inputs) == expected, inputs

    write("flat.jsonl", flat)
    lines = [f"{n},é {n},true,1.50,\n" for n in range(count)]
    Path("flat.csv").write_text("n,text,ok,price,more\n" + "".join(lines))
    write("text.jsonl", [{"n": "-1"}])  # makes that column of CSV text
    assert (
        held("flat.jsonl")
        == held("flat.csv")
        == held("flat.csv text.jsonl")
        != expected
    )

    times = [
        {"n": n, "at": datetime.datetime(2026, 1, 1, 0, n % 60)} for n in range(count)
    ]
    store("ms.parquet", times, n=pa.int64(), at=pa.timestamp("ms"))
    store("ns.parquet", [{"n": -1}], n=pa.int64(), at=pa.timestamp("ns"))
    assert held("ms.parquet") == held("ms.parquet ns.parquet")

    Path("odd.jsonl").write_text('{"a":[1,,]}\n{"a":' + "[" * 500 + "]" * 500 + "}\n")
    assert "2 rows: " in shuffle("odd.jsonl -o odd -P validation=0.3 -P parts=1")


def readers() -> None:
    import datasets
    import duckdb
    from datatrove.pipeline.readers import JsonlReader, ParquetReader

    write("in.jsonl", [{"text": f"page {n}"} for n in range(200)])
    for form, reader in ("jsonl", JsonlReader), ("parquet", ParquetReader):
        shuffle(
            f"in.jsonl -o {form}-out -P parts=3 -P validation=0.2 --output-format {form}"
        )
        out = f"{form}-out"
        texts = [row["text"] for row in rows_of(out)]
        assert 140 < len(texts) < 180
        loaded = datasets.load_dataset(out)
        assert list(loaded) == ["train"]
        assert list(loaded["train"]["text"]) == texts
        assert [
            row[0] for row in duckdb.sql(f"from '{out}/*.{form}'").fetchall()
        ] == texts
        assert [each.text for each in reader(out, glob_pattern="part-*")()] == texts


if __name__ == "__main__":
    globals()[sys.argv[1]]()
