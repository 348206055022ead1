"""Tables as Spark leaves them: rows of nulls, and columns that differ between files."""

import unittest
from decimal import Decimal
from pathlib import Path

import millrace
import pyarrow as pa
from pyarrow import parquet
from schema_support import SchemaTest


class Evolved(SchemaTest):
    def parquet(self, path, **columns):
        Path(path).parent.mkdir(parents=True, exist_ok=True)
        parquet.write_table(pa.table(columns), path)

    def lookup(self):
        self.job(
            "columns = ['k']\nt = millrace.Lookup('k')\n"
            "def map(self, row): yield str(row['k'] in self.t)"
        )

    def test_parts_of_csv_keep_rows_of_nulls(self):
        self.show("'all'")
        for name in "part-m-00000.csv", "part-00000-a-b-c-d-e.c000.csv", "sales-m-2024.csv":
            self.write("t/" + name, 'n,s\n,\n1,a\n,""\n\n')
        kept = ["None None", "1 'a'", "None ''"]
        self.assertEqual(self.values("t"), [*kept, *kept, "1 'a'"])
        self.assertIn("left out 2 rows of CSV whose fields are all empty", self.report)
        self.write("part-r-00000.csv", "n\n\n1\n\n")
        self.assertEqual(self.values("part-r-00000.csv"), ["None", "1", "None"])
        self.assertNotIn("all empty", self.report)

    def test_members_that_differ_in_case_are_one(self):
        self.parquet("t/1.parquet", s=[[{"Aa": 1}]])
        self.parquet("t/2.parquet", s=[[{"aa": 2}]])
        self.show("'all'")
        self.assertEqual(self.values("t"), ["[{'Aa': 1}]", "[{'Aa': 2}]"])

    def test_pruning_that_changes_a_type_warns(self):
        self.parquet("t/year=2023/month=09/a.parquet", n=[1])
        self.parquet("t/year=2024/month=10/a.parquet", n=[2])
        for columns, warns in ("['month']", True), ("{'month': int}", False):
            self.show(columns)
            self.assertEqual(self.values("t", "--where", "year=2024"), ["10"])
            self.assertEqual("month=09" in self.report, warns)

    def test_a_condition_on_a_column_of_pruned_files(self):
        self.parquet("t/p=a/a.parquet", n=[1])
        self.parquet("t/p=b/a.parquet", n=[2], extra=[3])
        self.show("['n']")
        self.assertEqual(self.values("t", "--where", "p=a and extra is null"), ["1"])
        self.assertIn("no column 'typo'", self.refusal("t", "--where", "p=a and typo is null"))

    def test_local_partitions_as_instants_warn(self):
        self.parquet("t/at=2024-01-01 10%3A00%3A00/a.parquet", n=[1])
        self.show("{'at': __import__('pyarrow').timestamp('us', 'UTC')}")
        self.values("t")
        self.assertIn("takes it for UTC", self.report)

    def test_decimals_do_not_silently_miss_floats(self):
        self.parquet("d.parquet", k=[Decimal("7.5"), Decimal("0.1")])
        self.parquet("f.parquet", k=[8.5, 0.1])
        self.parquet("exact.parquet", k=[7.5])
        self.lookup()
        self.assertIn("cannot match", self.fails("d.parquet", "-f", "t=f.parquet"))
        self.assertIn("cannot match", self.fails("f.parquet", "-f", "t=d.parquet"))
        self.assertEqual(self.values("d.parquet", "-f", "t=exact.parquet"), ["True", "False"])

    def test_escapes_in_a_side_table(self):
        self.write("in.csv", "k\na\n")
        self.lookup()
        self.write("t.csv", 'k,n\n"a\\"b",1\n')
        self.assertIn("applies only to inputs", self.fails("in.csv", "-f", "t=t.csv"))
        self.write("t.csv", 'k,n\n"a\\\\b",1\n')
        self.values("in.csv", "-f", "t=t.csv")
        self.assertIn("side table seems", self.command(["mrsubmit", "counters", "last", "--json"]))

    def test_a_filter_of_structs_that_gained_a_required_member(self):
        class Keep(millrace.Job):
            columns = ["n"]

            def keep(self, _):
                return True

        for names in "a", "ab":
            kind = pa.list_(pa.struct([pa.field(name, pa.int64(), False) for name in names]))
            self.parquet(f"t/{names}.parquet", n=[1], s=pa.array([[dict.fromkeys(names, 1)]], kind))
        table = millrace.make(Keep, "t", "out", local=1, progress=False).to_arrow()
        self.assertEqual(table["s"].to_pylist(), [[{"a": 1, "b": None}], [{"a": 1, "b": 1}]])

    def test_an_empty_table(self):
        self.write("t/_SUCCESS", "")
        self.show("{'n': int}")
        self.assertIn("empty.jsonl", self.refusal("t"))
        self.write("t/empty.jsonl", "")
        self.assertEqual(self.values("t"), [])

    def test_hidden_partitions(self):
        self.parquet("t/_src=a/a.parquet", n=[1])
        self.show("'all'")
        self.assertIn("_*=*", self.refusal("t"))

    def test_parquet_without_columns(self):
        self.parquet("a.parquet", n=[1])
        self.job("def map(self, line): yield line")
        self.assertIn("`columns = [", self.refusal("a.parquet"))


if __name__ == "__main__":
    unittest.main()
