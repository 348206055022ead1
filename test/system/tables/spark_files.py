"""Files with the metadata of Spark and Hive, made without them. spark_exchange.py uses Spark."""

import json
import sys
import unittest
from datetime import date, datetime, timezone
from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq
from parquet_support import BIN, RefusedError, execute, mr, new_path, plugin, run, write

SCHEMA, VERSION = "org.apache.spark.sql.parquet.row.metadata", "org.apache.spark.version"
SPARK = {VERSION: "4.0.1"}
COPY, KEEP_ODD = plugin("Copy", "copy_rows"), plugin("KeepOdd", "copy_rows")
NAIVE = datetime(2026, 1, 31, 10)
INSTANT = NAIVE.replace(tzinfo=timezone.utc)
# What Spark stores for 1000-03-01 in the legacy calendar.
EARLY_DATE, EARLY_TIME = date(1000, 3, 7), datetime(1000, 3, 7, tzinfo=timezone.utc)
PYTHON_JOBS = """import sys, millrace, pyarrow
class Keep(millrace.Job):
    columns = ["n"]
    def keep(self, row): return True
class Show(millrace.Job):
    columns = {"a": ..., "b": pyarrow.timestamp("us", "UTC")}
    def map(self, row): yield "at " + str(row["a"]), "at " + str(row["b"])
if __name__ == "__main__":
    result = millrace.make(globals()[sys.argv[1]], *sys.argv[2:], local=1)
    print(*result.to_arrow().to_pylist()[0].values(), sep=",")
"""


def legacy(zone):
    keys = {"legacyDateTime": "", "legacyINT96": "", "timeZone": zone}
    return SPARK | {"org.apache.spark." + key: value for key, value in keys.items()}


def stored(metadata, int96=True, **columns):
    table, path = pa.table(columns), new_path(".parquet")
    options = {"store_schema": False, "use_deprecated_int96_timestamps": int96}
    with pq.ParquetWriter(path, table.schema, **options) as writer:
        writer.write_table(table)
        writer.add_key_value_metadata(metadata)
    return path


def printed(*arguments):
    return [json.loads(line)["value"] for line in mr("cat", *arguments).stdout.splitlines()]


def python_job(name, path):
    Path("jobs.py").write_text(PYTHON_JOBS)
    return execute(sys.executable, "jobs.py", name, path, new_path())


class Instants(unittest.TestCase):
    def test_int96_keeps_its_zone_at_any_depth(self):
        columns = {"value": [INSTANT], "nested": [{"at": [INSTANT.replace(year=9999)]}]}
        part, _ = run(COPY, stored(SPARK, **columns))
        self.assertEqual(pq.read_table(part).to_pydict(), columns)
        from_arrow = write({"value": [INSTANT]}, use_deprecated_int96_timestamps=True)
        self.assertEqual(printed(from_arrow), ["2026-01-31T10:00:00Z"])

    def test_hive_has_instants_outside_utc_and_loses_no_nanoseconds(self):
        for zone, suffix in ("UTC", ""), ("Asia/Tokyo", "Z"):
            path = stored({"writer.time.zone": zone}, value=[NAIVE])
            self.assertEqual(printed(path), ["2026-01-31T10:00:00" + suffix])
        fine = stored({"writer.time.zone": "Asia/Tokyo"}, value=pa.array([1], pa.timestamp("ns")))
        with self.assertRaisesRegex(RefusedError, "nanoseconds"):
            run(COPY, fine)

    def test_jobs_may_still_read_local_times(self):
        path = stored(SPARK, value=[INSTANT])
        for job in (plugin("AsLocal"), path), (COPY, path, write({"value": [NAIVE]})):
            part, messages = run(*job)
            self.assertEqual(printed(part), ["2026-01-31T10:00:00"])
            self.assertIn("column 'value' has instants", messages)

    def test_python_gets_a_zone_only_if_it_declares_one(self):
        done = python_job("Show", stored(SPARK, a=[INSTANT], b=[INSTANT]))
        self.assertEqual(done.stdout, f"at {NAIVE},at {INSTANT}\n")
        self.assertIn("column 'a' has instants", done.stderr)


class Calendars(unittest.TestCase):
    def test_dates_are_rebased_and_not_skipped(self):
        dates = [EARLY_DATE, date(1582, 10, 14), date(1582, 10, 15), None]
        for metadata in legacy("CET"), {VERSION: "2.4.8"}, {"writer.date.proleptic": "false"}:
            path = stored(metadata, value=dates)
            self.assertEqual(printed(path), ["1000-03-01", "1582-10-04", "1582-10-15", None])
        self.assertEqual(printed(path, "--where", "value=1000-03-01"), ["1000-03-01"])
        for version in "3.0.0", "10.0.0":
            self.assertEqual(printed(stored({VERSION: version}, value=dates))[0], "1000-03-07")

    def test_timestamps_are_rebased_only_in_utc(self):
        for int96 in True, False:
            path = stored(legacy("UTC"), int96, value=[[EARLY_TIME]])
            self.assertEqual(printed(path), [["1000-03-01T00:00:00Z"]])
        local = stored(legacy("UTC"), False, value=[EARLY_TIME.replace(tzinfo=None)])
        self.assertEqual(printed(local), ["1000-03-07T00:00:00"])
        for metadata in legacy("CET"), {VERSION: "3.0.3"}, {SCHEMA: "{}"}:
            path = stored(metadata, value=[INSTANT], born=[INSTANT.replace(year=1899)])
            self.assertEqual(printed(path, "--columns", "value"), ["2026-01-31T10:00:00Z"])
            with self.assertRaisesRegex(RefusedError, "column born: .* legacy calendar"):
                printed(path)

    def test_a_filter_writes_values_that_agree_with_the_metadata(self):
        for zone, day in ("UTC", 1), ("CET", 7):
            path = stored(legacy(zone), value=[EARLY_DATE], at=[EARLY_TIME])
            part, _ = run(KEEP_ODD, path)
            self.assertEqual(pq.read_table(part)["value"][0].as_py(), date(1000, 3, day))
            self.assertEqual(printed(part, "--columns", "value"), ["1000-03-01"])

    def test_conditions_may_exclude_values_that_cannot_be_converted(self):
        arguments = stored(legacy("CET"), value=[INSTANT, EARLY_TIME]), "--where=value>2000-01-01"
        self.assertNotIn("legacy", mr("cat", *arguments).stderr)
        part, messages = run(COPY, *arguments)
        self.assertEqual(printed(part), ["2026-01-31T10:00:00Z"])
        self.assertNotIn("legacy", messages)
        arguments = arguments[0], "--where=value<2000-01-01"
        self.assertIn("legacy calendar", mr("cat", *arguments).stderr)
        self.assertRegex(run(COPY, *arguments)[1], r"legacy\s+calendar")

    def test_the_result_of_a_python_filter(self):
        for time in {}, {"at": [NAIVE]}:
            done = python_job("Keep", stored(legacy("CET"), n=[1], day=[EARLY_DATE], **time))
            self.assertEqual(done.stdout.strip(), "1,1000-03-01" + f",{NAIVE}" * len(time))


class Tables(unittest.TestCase):
    def test_an_interval_is_kept_or_named(self):
        types = {"value": "interval month", "text": "string"}
        fields = [{"name": name, "type": kind, "metadata": {}} for name, kind in types.items()]
        schema = json.dumps({"type": "struct", "fields": fields})
        path = stored(SPARK | {SCHEMA: schema}, value=pa.array([14], pa.int32()), text=["a"])
        self.assertIn("Spark's interval month", run(plugin("AsInteger"), path)[1])
        table = json.loads(mr("describe", "--json", path).stdout)
        self.assertEqual(table["columns"][0]["type"], "int32 (Spark's interval month)")
        Path("none.jsonl").touch()
        mark = BIN / "mrsubmit", "run", "dedup:Write", "-Pmark=seen", "-f", "removals=none.jsonl"
        marked, _ = run(mark, run(COPY, path)[0])
        kept = json.loads(pq.read_metadata(marked).metadata[SCHEMA.encode()])
        self.assertEqual(
            {field["name"]: field["type"] for field in kept["fields"]}, types | {"seen": "boolean"}
        )

    def directory(self, suffix, content):
        path = new_path()
        path.mkdir()
        (path / "_SUCCESS").touch()
        (path / f"part-00000-1f0c-c000.{suffix}").write_bytes(content)
        return path

    def test_cat_does_not_take_a_directory_for_empty(self):
        self.assertEqual(printed(self.directory("json", b'{"value":1}\n')), [1])
        with self.assertRaisesRegex(RefusedError, "Avro"):
            printed(self.directory("avro", b"Obj\x01" + bytes(40)))

    def test_csv_without_a_header_gets_a_warning(self):
        self.assertIn("header=True", run(COPY, self.directory("csv", b"1,a\n2,b\n"))[1])

    def test_a_first_row_that_all_parts_have_is_a_header(self):
        path = self.directory("csv", b"id,2025\na,1\n")
        (path / "part-00001-1f0c-c000.csv").write_bytes(b"id,2025\nb,2\n")
        self.assertNotIn("header=True", run(COPY, path)[1])

    def test_timestamp_partitions_keep_their_names_and_get_a_warning(self):
        path, output = write({"n": [1], "at": [INSTANT]}), new_path()
        done = execute(*COPY, "--local=1", path, "--partition-by", "at", "-o", output)
        self.assertTrue((output / "at=2026-01-31T10%3A00%3A00Z").is_dir())
        self.assertRegex(done.stderr, r"Spark\s+infers\s+as\s+text")


unittest.main()
