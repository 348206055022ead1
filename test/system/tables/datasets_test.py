"""Partitioned tables of other programs, and conditions against DuckDB. See datasets_test.sh."""

import datetime
import decimal
import json
import os
import random
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import duckdb
import millrace
import polars
import pyarrow
from pyarrow import csv, parquet

START = os.getcwd()
KEYS = ["en", None, "", "NULL", "a+b c", "../x", "a/b=c", "50% é:", "日本語", "%41", "it's, so"]
DAY = datetime.date(2026, 1, 30)
ROWS = [
    {"n": n, "k": KEYS[n % len(KEYS)], "year": 2025 + n % 2, "day": DAY + datetime.timedelta(n % 2)}
    for n in range(44)
]


def cat(*arguments):
    done = subprocess.run(["mrsubmit", "cat", *arguments], capture_output=True, text=True)
    assert done.returncode == 0, (arguments, done.stderr)
    return [json.loads(line) for line in done.stdout.splitlines()]


def warnings_of(path, condition):
    command = ["mrsubmit", "cat", path, "--where", condition, "--json"]
    return subprocess.run(command, capture_output=True, text=True, check=True).stderr


def refusal_of(*arguments):
    done = subprocess.run(["mrsubmit", "cat", *arguments], capture_output=True, text=True)
    assert done.returncode in (1, 2, 5, 6), (arguments, done.stdout)
    return " ".join(done.stderr.split())


def by_number(rows):
    return sorted(rows, key=lambda row: row["n"])


def quoted(value):
    return "'" + str(value).replace("'", "''") + "'"


class Case(unittest.TestCase):
    def setUp(self):
        os.chdir(tempfile.mkdtemp(dir=START))

    def assert_reads(self, directory, rows):
        printed = [{**row, "day": str(row["day"])} for row in rows]
        self.assertEqual(by_number(cat(directory)), printed, directory)
        for key in ("a+b c", "it's, so"):
            selected = cat(directory, "--where", f"k={quoted(key)}", "--where", "year>2025")
            wanted = [row for row in printed if row["k"] == key and row["year"] > 2025]
            self.assertEqual(by_number(selected), wanted, directory)


class Peers(Case):
    def test_pyarrow(self):
        parquet.write_to_dataset(pyarrow.Table.from_pylist(ROWS), "t", ["k", "year", "day"])
        self.assert_reads("t", ROWS)

    def test_duckdb(self):
        duckdb.register("given", pyarrow.Table.from_pylist(ROWS))
        for form in ("parquet", "csv", "json"):
            duckdb.sql(f"copy given to '{form}' (format {form}, partition_by (k, year, day))")
            self.assert_reads(form, ROWS)

    def test_polars(self):
        polars.DataFrame(ROWS).write_parquet("t", partition_by=["k", "year", "day"])
        self.assert_reads("t", ROWS)


SPARK = """
from pyspark.sql import SparkSession
spark = SparkSession.builder.master("local[1]").config("spark.ui.enabled", False).getOrCreate()
spark.read.parquet("all.parquet").write.partitionBy("k", "year", "day").parquet("t")
"""


class Spark(Case):
    def test_spark(self):
        parquet.write_table(pyarrow.Table.from_pylist(ROWS), "all.parquet")
        settings = {"LC_ALL": "C.UTF-8", "SPARK_LOCAL_IP": "127.0.0.1", "PYTHONPATH": ""}
        command = [os.environ["SPARK_PYTHON"], "-c", SPARK]
        subprocess.run(command, check=True, env={**os.environ, **settings})
        self.assert_reads("t", [{**row, "k": row["k"] or None} for row in ROWS])


class Copies(millrace.Job):
    columns = "all"

    def map_batch(self, batch):
        yield batch


class Years(millrace.Job):
    columns = {"n": int, "year": str}

    def map(self, row):
        yield row


class Pairs(millrace.Join):
    on = "n"

    def join(self, left, right):
        yield right


SCRIPT = """
import millrace
class Show(millrace.Job):
    columns = "all"
    def map(self, row):
        yield row
if __name__ == "__main__":
    Show.main()
"""


def rows_of(job, source, **options):
    result = millrace.make(job, source, tempfile.mktemp(dir="."), local=1, **options)
    return by_number(result.to_arrow().to_pylist())


class Jobs(Case):
    def test_make(self):
        parquet.write_to_dataset(pyarrow.Table.from_pylist(ROWS), "t", ["k", "year", "day"])
        self.assertEqual(rows_of(Copies, "t"), ROWS)
        self.assertEqual(rows_of(Copies, "t", where="n<2"), ROWS[:2])
        selected = rows_of(Years, "t", where=["k=en", "day>2026-1-30", "n<>33"])
        self.assertEqual(selected, [{"n": 11, "year": "2026"}])
        with self.assertRaisesRegex(TypeError, "where= takes texts"):
            rows_of(Copies, "t", where=[("k", "=", "en")])

    def test_main_and_inline_on_json_lines(self):
        Path("job.py").write_text(SCRIPT)
        for code, line in ("01234", '{"n":1}'), ("99999", '{"n":2}\n{"n":3,"zip":"own"}'):
            os.makedirs(f"t/zip={code}")
            Path(f"t/zip={code}/rows.jsonl").write_text(line + "\n")
        for how in ["--inline"], ["--local=1", "-o", "-"]:
            printed = subprocess.check_output([sys.executable, "job.py", "t", "--where=n>1", *how])
            rows = [json.loads(line) for line in printed.splitlines()]
            self.assertEqual(rows, [{"n": 2, "zip": "99999"}, {"n": 3, "zip": "own"}])

    def test_cat_has_one_type_for_all_files(self):
        os.makedirs("t")
        Path("t/0.csv").write_text("a\n1\n")
        Path("t/1.csv").write_text("a\nx\n2\n")
        self.assertEqual(cat("t", "--columns=a"), [{"a": "1"}, {"a": "x"}, {"a": "2"}])

    def test_cat_prints_bare_fractions_as_numbers(self):
        Path("t.csv").write_text("a\n-.5\n3.9\n4.\n")
        self.assertEqual(cat("t.csv", "--columns=a"), [{"a": -0.5}, {"a": 3.9}, {"a": 4.0}])

    def test_directory_with_the_name_of_a_member(self):
        os.makedirs("t/a.b=1")
        Path("t/a.b=1/a.jsonl").write_text('{"a":{"b":1}}\n')
        self.assertEqual(len(cat("t", "--where=a.b=1")), 1)
        Path("t/a.b=1/a.jsonl").write_text('{"a":{"b":null}}\n')
        self.assertIn("values differ", refusal_of("t", "--where=a.b=1"))

    def test_cat_prints_all_json_files(self):
        os.makedirs("t/k=1")
        for number, name in enumerate(["other", "part-0", "part-1"]):
            Path(f"t/k=1/{name}.json").write_text(json.dumps({"n": number}))
        self.assertEqual(cat("t"), [{"n": number, "k": 1} for number in range(3)])

    def test_partition_column_keeps_its_capitals(self):
        os.makedirs("t/Price=1")
        Path("t/Price=1/a.csv").write_text("n\n2\n")
        self.assertEqual(rows_of(Copies, "t"), [{"n": 2, "Price": 1}])
        self.assertEqual(cat("t/Price=1", "--columns=n"), [{"n": 2}])

    def test_types_of_a_receipt_come_first(self):
        rows = [{"n": 1, "zip": "12345"}, {"n": 2, "zip": "99999"}]
        parquet.write_table(pyarrow.Table.from_pylist(rows), "all.parquet")
        millrace.make(Copies, "all.parquet", "t", local=1, partition_by="zip")
        self.assertEqual(by_number(cat("t")), rows)
        self.assertEqual(rows_of(Copies, "t", where="zip=99999"), rows[1:])

    def test_a_year_as_a_bound_in_csv(self):
        Path("a.csv").write_text("n,day\n1,2024-01-01\n2,2023-12-31\n")
        self.assertIn("such as 2026-01-31", refusal := refusal_of("a.csv", "--where", "day>=2024"))
        self.assertNotIn("as text instead", refusal)
        self.assertEqual([row["n"] for row in cat("a.csv", "--where", "day>='2024'")], [1])

    def test_values_must_fit_the_directories(self):
        rows = [{**row, "ok": row["n"] == 0} for row in ROWS[:2]]
        parquet.write_to_dataset(pyarrow.Table.from_pylist(rows), "t", ["year", "day", "ok"])
        for condition in ("day=2026-01", "day>='01/31/2026'", "year>=20x5", "year=2025,two"):
            self.assertIn("cannot be compared with", refusal_of("t", "--where", condition))
        spelled = "day>='2026-01-31'", "day>=2026-1-31", "day>=20260131", "year!=2.025e3"
        for condition in (*spelled, "year>2025.5", "year!='2025','two'", "ok=False", "ok=0"):
            self.assertEqual([row["n"] for row in cat("t", "--where", condition)], [1], condition)

    def test_partitions_of_one_side_of_a_join(self):
        parquet.write_table(pyarrow.table({"n": [0, 1]}), "left.parquet")
        parquet.write_to_dataset(pyarrow.Table.from_pylist(ROWS[:2]), "t", ["day"])
        with self.assertRaisesRegex(Exception, r"TABLE/\./day="):
            rows_of(Pairs, {"left": "left.parquet", "right": "t"}, where="day>2026-01-30")
        for right in ("t/./day=2026-01-31", "t/day=2026-*-31"):
            self.assertEqual(rows_of(Pairs, {"left": "left.parquet", "right": right}), ROWS[1:2])


LONG = "p" * 300
INFINITY = float("inf")
MIDNIGHT = datetime.datetime(1970, 1, 1)
# The type of each column, its values in ascending order, and further values for conditions.
COLUMNS = {
    "i": (pyarrow.int16(), [-300, -1, 0, 2, 3, 10], ["2.5", "-0.5", "70000", "-70000"]),
    "u": (pyarrow.uint64(), [0, 7, 2**63 - 1, 2**63, 2**64 - 1], ["-1", str(2**63 + 1)]),
    "d": (pyarrow.float64(), [-INFINITY, -1.5, -0.0, 0.0, 0.1, INFINITY, float("nan")], ["1e9"]),
    "f": (pyarrow.float32(), [-2.0, 0.1, 0.5, float("nan")], ["0.25"]),
    "m": (
        pyarrow.decimal128(20, 2),
        [decimal.Decimal(text) for text in ("-1000000.01", "-0.01", "0", "1.28", "2.56")],
        ["1.285", "-0.005", "2"],
    ),
    "s": (pyarrow.string(), ["", "10", "9", "it's, so", LONG + "a", LONG + "z", "é"], [LONG, "z"]),
    "day": (pyarrow.date32(), [DAY + datetime.timedelta(n) for n in (-30000, 0, 1, 2)], []),
    "t": (
        pyarrow.timestamp("us"),
        [MIDNIGHT + datetime.timedelta(seconds=n) for n in (-86400.5, 0, 0.25, 1.8e9)],
        ["1970-01-01", "1970-01-01 00:00:00.1"],
    ),
    "b": (pyarrow.bool_(), [False, True], []),
    "lang": (pyarrow.string(), ["de", "en", "fr"], ["e"]),
    "k": (pyarrow.int64(), [9, 10], ["9.5", "100"]),
}
IN_TEXT = ["i", "u", "d", "s", "day", "t", "b", "lang", "k"]
CASTS = {"d": "::double", "f": "::float", "t": "::timestamp", "day": "::date", "s": "", "lang": ""}
WRITERS = [
    lambda rows, path: parquet.write_table(rows, path, row_group_size=4),
    lambda rows, path: parquet.write_table(rows, path, write_statistics=False),
    lambda rows, path: parquet.write_table(rows, path, 4, use_deprecated_int96_timestamps=True),
    lambda rows, path: polars.from_arrow(rows).write_parquet(path, row_group_size=4),
    lambda rows, path: duckdb.from_arrow(rows).write_parquet(path),
]


def random_rows(chance, first_id, count):
    """Neighbours have similar values, so that statistics can rule out row groups."""
    columns = {"id": range(first_id, first_id + count)}
    for name, (kind, values, _) in COLUMNS.items():
        picks = sorted(chance.randrange(len(values) + 1) for _ in range(count))
        picks[chance.randrange(count)] = chance.randrange(len(values) + 1)
        columns[name] = pyarrow.array([[*values, None][pick] for pick in picks], kind)
    return pyarrow.table(columns).drop_columns(["lang", "k"])


def write_tables(chance):
    """Writes the directories parquet, jsonl and csv, and returns the rows that each has."""
    tables = []
    for lang, k in ((lang, k) for lang in ("de", "en", "fr", None) for k in (9, 10)):
        rows = random_rows(chance, 40 * len(tables), 40)
        paths = {}
        for form in ("parquet", "jsonl", "csv"):
            directory = f"{form}/lang={lang or '__HIVE_DEFAULT_PARTITION__'}/k={k}"
            os.makedirs(directory)
            paths[form] = f"{directory}/rows.{form}"
        WRITERS[len(tables) % len(WRITERS)](rows, paths["parquet"])
        text = rows.select(["id", *IN_TEXT[:-2]])
        csv.write_csv(text, paths["csv"])
        lines = [json.dumps(row, default=str) + "\n" for row in text.to_pylist()]
        Path(paths["jsonl"]).write_text("".join(lines))
        rows = rows.append_column("lang", pyarrow.array([lang] * 40, pyarrow.string()))
        tables.append(rows.append_column("k", pyarrow.array([k] * 40)))
    return pyarrow.concat_tables(tables)


def random_condition(chance, name):
    """For --where, and in SQL."""
    _, values, others = COLUMNS[name]
    comparison = chance.choice(["=", "!=", "<", "<=", ">", ">=", " is null", " is not null"])
    if comparison.endswith("null"):
        return name + comparison, name + comparison
    count = chance.randint(1, 3) if comparison in ("=", "!=") else 1
    spellings = {"nan": "NaN", "inf": "Infinity", "-inf": "-Infinity"}
    texts = [spellings.get(str(v), str(v)) for v in chance.choices(values + others, k=count)]
    has_quotes = name == "s" or (name in ("day", "t", "b") and chance.random() < 0.5)
    own = ",".join(map(quoted, texts) if has_quotes else texts)
    sql = ",".join(quoted(text) + CASTS[name] if name in CASTS else text for text in texts)
    operator = {"=": "in", "!=": "not in"}.get(comparison, comparison)
    return name + comparison + own, f"{name} {operator} ({sql})"


class Conditions(Case):
    def test_rows_are_those_of_duckdb(self):
        seed = int(os.environ.get("SEED", "1"))
        chance = random.Random(seed)
        # In a table of its own, so that no reader's statistics take part.
        duckdb.from_arrow(write_tables(chance)).create("everything")
        queries = []
        for form in ["parquet"] * 100 + ["jsonl", "csv"] * 40:
            names = chance.choices(list(COLUMNS) if form == "parquet" else IN_TEXT, k=2)
            own, sql = zip(
                *(random_condition(chance, name) for name in names[: len(queries) % 2 + 1])
            )
            found = duckdb.sql(f"select id from everything where {' and '.join(sql)} order by id")
            queries.append((form, own, [row[0] for row in found.fetchall()]))

        def ids(query):
            words = [f"--where={condition}" for condition in query[1]]
            return sorted(row["id"] for row in cat(query[0], "--columns=id", *words))

        with ThreadPoolExecutor(4) as pool:
            for (form, own, wanted), got in zip(queries, pool.map(ids, queries)):
                self.assertEqual(got, wanted, f"SEED={seed}: {form} {own}")

    def test_literals_follow_the_options_for_csv(self):
        Path("t.csv").write_text("n;day;price\na;31.12.2025;9,50\nb;15.01.2026;10,25\n")
        options = {"date_format": "%d.%m.%Y", "decimal_comma": True, "columns": "n", "local": 1}
        where = "day<1.1.2026 and price='9,5' and price=9.5"
        millrace.make("wordcount", "t.csv", "out", where=where, **options)
        self.assertEqual("".join(part.read_text() for part in Path("out").glob("part-*")), "a\t1\n")

    def test_mistakes_are_not_silent(self):
        rows = pyarrow.table({"n": [1, 2], "lang": ["null", None], "day": [DAY, None]})
        parquet.write_table(rows, "t.parquet")
        csv.write_csv(rows, "t.csv")
        self.assertIn("day is null", refusal_of("t.parquet", "--where", "day="))
        self.assertIn("day is null", warnings_of("t.csv", "day="))
        self.assertIn("taken as UTC", warnings_of("t.csv", "day<2026-01-31T10:00:00Z"))
        self.assertIn("compared as text", warnings_of("t.csv", "n!=unknown"))
        self.assertIn("in quotes is compared as text", warnings_of("t.csv", "n<'10'"))
        for path in ("t.parquet", "t.csv"):
            self.assertIn("begins with a column", refusal_of(path, "--where", "1<n"))
            for value, count, advice in ("null", 1, "is null"), ("day", 0, "Two"), ("a|b", 0, "OR"):
                command = ["mrsubmit", "cat", path, "--where", f"lang={value}"]
                done = subprocess.run(command, capture_output=True, text=True, check=True)
                self.assertEqual(len(done.stdout.splitlines()), count)
                self.assertIn(advice, " ".join(done.stderr.split()))

    def test_values_that_stay_text_draw_a_warning(self):
        os.makedirs("t/day=31-12-2024/at=10%3A00%3A00/k=NULL")
        Path("t/day=31-12-2024/at=10%3A00%3A00/k=NULL/a.jsonl").write_text('{"d":"20250101"}\n')
        for condition in ("day>='2025-01-01'", "at='10:00'", "d>=DATE '2025-02-01'"):
            self.assertIn("compared as text", warnings_of("t", condition), condition)
        self.assertIn("'NULL' does not count as null", warnings_of("t", "k is null"))
        Path("t.csv").write_text("ok\nyes\nTrue\n")
        self.assertIn("'yes' is neither true nor false", warnings_of("t.csv", "ok=true"))

    def test_text_that_compares_correctly_draws_no_warning(self):
        Path("t.csv").write_text(
            "at,day,sku,iso\n08:30:00,2026/01/31,AB-100-X,2026-01-31\n"
            "17:45:10,2025/12/01,CD-200-Y,2025-12-01\n"
        )
        for condition in "at>=09:00", "day>=2026/01/01", "sku>='B'", "iso>=2026-01":
            self.assertEqual(warnings_of("t.csv", condition), "", condition)
            self.assertEqual(len(cat("t.csv", "--where", condition)), 1, condition)
        self.assertIn("MR3044", warnings_of("t.csv", "at<=08:30"))
        self.assertIn("MR3069", warnings_of("t.csv", "iso<=2026-01"))
        Path("t.csv").write_text("id,pain\n1,none\n2,\n")
        command = ["mrsubmit", "cat", "t.csv", "--where", "pain is null", "--csv-null", "NULL"]
        self.assertEqual(subprocess.run(command, capture_output=True, check=True).stderr, b"")

    def test_largest_float_equals_its_shortest_spelling(self):
        parquet.write_table(pyarrow.table({"f": pyarrow.array([3.4028235e38], "f4")}), "t.parquet")
        self.assertEqual(len(cat("t.parquet", "--where=f=3.4028235e38")), 1)

    def test_nested_columns_can_be_null(self):
        rows = [{"n": 0, "s": {"a": 1}, "l": []}, {"n": 1, "s": {"a": None}}, {"n": 2, "s": None}]
        parquet.write_table(pyarrow.Table.from_pylist(rows), "t.parquet", row_group_size=1)
        Path("t.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
        for path in ("t.parquet", "t.jsonl"):
            for name, wanted in ("s", [2]), ("s.a", [1, 2]), ("l", [1, 2]):
                got = cat(path, "--columns=n", f"--where={name} is null")
                self.assertEqual([row["n"] for row in got], wanted, (path, name))


class LargeTables(unittest.TestCase):
    def test_write_them(self):
        """Each has 60 MB, in row groups of 100 rows and 600 kB."""
        ids = range(10_000)
        rows = pyarrow.table({"id": ids, "text": [f"{n:06}" * 1000 for n in ids]})
        options = {"compression": "none", "use_dictionary": False, "write_statistics": ["id"]}
        for k in range(10):
            os.makedirs(f"s3/bucket/partitioned/k={k}")
            parquet.write_table(
                rows[:1000], f"s3/bucket/partitioned/k={k}/a.parquet", 100, **options
            )
        parquet.write_table(rows, "s3/bucket/sorted.parquet", 100, **options)


if __name__ == "__main__":
    unittest.main()
