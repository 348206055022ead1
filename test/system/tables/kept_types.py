"""Passes every Parquet type, and null, through each kind of job. pyarrow and DuckDB then compare
the output with the input. Column n numbers the rows, and row 2 has null in all other columns."""

import math
import sys
import unittest
from decimal import Decimal
from pathlib import Path

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq
from parquet_support import BSON, ENUM, RefusedError, annotate, new_path, plugin, run, write

NANOS = 1_700_000_000_123_456_789
POINT = pa.struct({"x": pa.int16(), "tags": pa.list_(pa.string())})
# The type, and the values of rows 0 and 4. A filter keeps those, and the nulls.
COLUMNS = {
    "flag": (pa.bool_(), True, False),
    **{
        f"i{bits}": (getattr(pa, f"int{bits}")(), -(2 ** (bits - 1)), 2 ** (bits - 1) - 1)
        for bits in (8, 16, 32, 64)
    },
    **{f"u{bits}": (getattr(pa, f"uint{bits}")(), 2**bits - 1, 0) for bits in (8, 16, 32, 64)},
    "half": (pa.float16(), 0.1, -65504.0),
    "single": (pa.float32(), 0.1, math.inf),
    "real": (pa.float64(), 0.1, 5e-324),
    "text": (pa.string(), "", '水\0"\n'),
    "long_text": (pa.large_string(), "a", ""),
    "level": (pa.dictionary(pa.int8(), pa.string()), "high", "low"),
    "doc": (pa.json_(), '{"a": 1}', "null"),
    "nothing": (pa.null(), None, None),
    "bytes": (pa.binary(), b"\xff\0", b""),
    "three": (pa.binary(3), b"\xffab", b"\0\0\0"),
    "id": (pa.uuid(), bytes(range(16)), b"\xff" * 16),
    "day": (pa.date32(), -1, 2_932_896),
    "utc": (pa.timestamp("us", "UTC"), -1, NANOS // 1000),
    "paris": (pa.timestamp("ms", "Europe/Paris"), -1, NANOS // 10**6),
    "local": (pa.timestamp("us"), -1, NANOS // 1000),
    "local_ms": (pa.timestamp("ms"), -1, NANOS // 10**6),
    "local_ns": (pa.timestamp("ns"), -1, NANOS),
    "utc_ns": (pa.timestamp("ns", "UTC"), 1, NANOS),
    "clock_ms": (pa.time32("ms"), 1, 86_399_999),
    "clock": (pa.time64("us"), 1, 86_399_999_999),
    "clock_ns": (pa.time64("ns"), 1, 86_399_999_999_999),
    "took": (pa.duration("s"), -5, 86_401),
    "took_ns": (pa.duration("ns"), -1, 10**15 + 1),
    "price": (pa.decimal128(7, 2), Decimal("-99999.99"), Decimal("0.10")),
    "amount": (pa.decimal128(38, 9), Decimal("9" * 29 + "." + "9" * 9), Decimal("-1e-9")),
    "wide": (pa.decimal256(60, 3), Decimal("-" + "9" * 57 + ".999"), Decimal("0.001")),
    "numbers": (pa.list_(pa.int32()), [1, None], []),
    "vector": (pa.list_(pa.float32(), 2), [0.5, None], [1.5, 2.5]),
    "counts": (pa.map_(pa.string(), pa.int32()), [("a", 1), ("b", None)], []),
    "point": (POINT, {"x": 1, "tags": ["a", None]}, {"x": None, "tags": None}),
}
OF_DUCKDB = """
    select n,
        if(n = 2, null, to_months(n) + interval '3 days 1.5 s') waited,
        if(n = 2, null, md5(n::text)::uuid) id,
        if(n = 2, null, n::text::json) doc,
        if(n = 2, null, '12:00:01+00'::timetz) utc_clock,
        if(n = 2, null, n / 4)::decimal(4, 2) small,
        if(n = 2, null, -n / 4)::decimal(20, 2) padded
    from range(5) t(n)"""

# What changes in any job that is no filter: other layouts of the same values.
LAYOUTS = {
    "long_text": "string",
    "level": "string",
    "nothing": "string",
    "colour": "string",
    "int96": "timestamp[us]",
}
# A reduce has only Python's values, so without a schema it writes the types of their classes.
WIDENED = {
    *("i8", "i16", "i32", "u8", "u16", "u32", "half", "single", "numbers", "vector", "point"),
    *("doc", "three", "id", "document", "price", "wide", "small", "padded"),
    *("paris", "local_ms", "clock_ms", "took"),
}

PYTHON_JOBS = {
    "map": "def map(self, row): yield row",
    "reduce": """def map(self, row): yield row["n"], row
    def reduce(self, key, rows): yield from rows""",
    "map_batch": "def map_batch(self, batch): return batch",
    "keep": 'def keep(self, row): return row["n"] % 2 == 0',
}


def of_pyarrow():
    columns = {"n": range(5)}
    for name, (kind, first, last) in COLUMNS.items():
        columns[name] = pa.array([first, last, None, first, last], kind)
    return write(columns, row_group_size=3)


def of_duckdb():
    path = new_path(".parquet")
    duckdb.sql(OF_DUCKDB).write_parquet(str(path))
    return path


def of_older_writers():
    words = ["RED", "", None, "GREEN", "RED"]
    times = pa.array([NANOS // 1000, 0, None, 1, -1], pa.timestamp("us"))
    columns = {"n": range(5), "colour": words, "int96": times}
    path = write(columns, store_schema=False, use_deprecated_int96_timestamps=True)
    return annotate(path, "colour", ENUM)


def of_bson():
    """DuckDB cannot open this file."""
    columns = {"n": range(5), "document": ["a", "", None, "b", "c"]}
    return annotate(write(columns, store_schema=False), "document", BSON)


def python_job(kind, member=""):
    path = Path(f"job_{kind}.py")
    path.write_text(f"""import millrace, pyarrow.parquet
class Pass(millrace.Job):
    columns = "all"
    {member}
    {PYTHON_JOBS[kind]}
if __name__ == "__main__": Pass.main()
""")
    options = ("--output-format", "parquet", "-r", 1) if kind == "reduce" else ()
    return sys.executable, path, *options


def duckdb_types(path):
    if "document" in pq.read_schema(path).names:
        return {"document": pq.read_metadata(path).schema.column(1).logical_type.type, "n": None}
    table = duckdb.read_parquet(str(path))
    return dict(zip(table.columns, map(str, table.types)))


def duckdb_column(path, name, kind, step):
    query = f"select {name}::{kind}::text from '{path}' where n % {step} = 0 order by n"
    return duckdb.sql(query).fetchall()


def storage_of(column):
    column = column.combine_chunks()
    if pa.types.is_dictionary(column.type):
        return column.dictionary_decode()
    return getattr(column, "storage", column)


class KeptTypes(unittest.TestCase):
    maxDiff = None

    def compare(self, source, part, step=1):
        """Checks the values. Returns the new type of each column for which a reader finds one."""
        before, after = pq.read_table(source), pq.read_table(part)
        types_before, types_after = duckdb_types(source), duckdb_types(part)
        changed = {}
        for field in after.schema:
            name = field.name
            with self.subTest(name):
                expected = storage_of(before[name]).take(list(range(0, 5, step)))
                found = storage_of(after[name])
                if expected.type == pa.null():
                    self.assertEqual(found.null_count, len(expected))
                else:
                    self.assertEqual(found.cast(expected.type), expected)
                kind = types_before[name]
                # DuckDB takes a duration for a number, whatever its unit is.
                has_new_unit = name == "took" and found.type != expected.type
                if name != "nothing" and "document" not in types_before and not has_new_unit:
                    self.assertEqual(
                        duckdb_column(part, name, kind, step),
                        duckdb_column(source, name, kind, step),
                    )
            if field.type != before.field(name).type:
                changed[name] = str(field.type)
            elif types_after[name] != types_before[name]:
                changed[name] = types_after[name]
        return changed

    def changes_by(self, job, step=1):
        changed = {}
        for make in (of_pyarrow, of_duckdb, of_older_writers, of_bson):
            source = make()
            part, _ = run(job, source)
            self.assertEqual(pq.read_schema(part).names, pq.read_schema(source).names)
            changed.update(self.compare(source, part, step))
            if step > 1:
                self.assertEqual(pq.read_metadata(part).metadata, pq.read_metadata(source).metadata)
                self.assertEqual(logical_types(part), logical_types(source))
        return changed

    def test_cpp_filter(self):
        self.assertEqual(self.changes_by(plugin("KeepEven"), step=2), {})

    def test_python_keep(self):
        self.assertEqual(self.changes_by(python_job("keep"), step=2), {})

    def test_c_copy_of_batches(self):
        self.assertEqual(self.changes_by(plugin("Copy", "copy_rows")), LAYOUTS)

    def test_python_map_batch(self):
        self.assertEqual(self.changes_by(python_job("map_batch")), LAYOUTS)

    def test_python_map(self):
        self.assertEqual(self.changes_by(python_job("map")), LAYOUTS)

    def test_python_map_and_reduce(self):
        changed = self.changes_by(python_job("reduce"))
        self.assertLessEqual(set(changed), {*LAYOUTS, *WIDENED})

    def test_python_map_and_reduce_with_a_schema(self):
        source = of_pyarrow()
        schema = f"schema = pyarrow.parquet.read_schema({str(source.resolve())!r})"
        part, _ = run(python_job("reduce", schema), source)
        self.assertEqual(self.compare(source, part), {})

    def test_cpp_typed_copy(self):
        source = of_pyarrow()
        part, messages = run(plugin("Copy"), source)
        self.assertNotIn("warning", messages)
        declared = {
            "half": "float",
            "long_text": "string",
            "level": "string",
            "doc": "string",
            "nothing": "string",
            "id": "fixed_size_binary[16]",
            "paris": "timestamp[us, tz=UTC]",
            "local_ms": "timestamp[us]",
            "vector": "list<element: float>",
        }
        self.assertEqual(self.compare(source, part), declared)

        # No C++ type preserves the other columns. The closest type is refused, or gets a warning.
        nearest = {"local_ns": "AsLocal", "utc_ns": "AsTimestamp", "wide": "AsDouble"}
        for name in sorted(set(COLUMNS) - set(pq.read_schema(part).names)):
            alone = write({"value": pq.read_table(source)[name]})
            try:
                _, messages = run(plugin(nearest.get(name, "AsDouble")), alone)
            except RefusedError as refusal:
                messages = str(refusal)
            self.assertRegex(messages, "column '?value", name)


def logical_types(path):
    return [(leaf.path, str(leaf.logical_type)) for leaf in pq.read_metadata(path).schema]


unittest.main()
