"""A job has one input schema, and a guess never changes a value."""

import datetime
import decimal
import inspect
import json
import unittest
from pathlib import Path
from typing import List, Optional

import millrace
import pyarrow as pa
import pyarrow.parquet as pq
from schema_support import REFUSED, SchemaTest

PADDING = "x" * 4000
SAMPLED_ROWS = 600  # with PADDING, this many rows exceed the sample of a file


class Inferred(SchemaTest):
    def write_late(self, early, late, rows=SAMPLED_ROWS):
        self.write("in.csv", "note,v\n" + f"{PADDING},{early}\n" * rows + f"last,{late}\n")

    def test_all_files_decide_together(self):
        self.write("in/a.csv", "zip,n\n10001,1\n")
        self.write("in/b.csv", "zip,n\n10001,2.5\n02134,\n")
        self.write("in/c.csv", "other\n")
        self.show('["zip", "n"]')
        expected = ["'10001' 1.0", "'10001' 2.5", "'02134' None"]
        self.assertEqual(self.values("in"), expected)
        self.assertEqual(self.inline("in", "--output-format", "tsv"), expected)

    def test_a_later_field_that_would_change_fails_the_job(self):
        self.show('["v"]')
        for early, late in (
            ("10001", "02134"),
            ("1", "+5"),
            ("1", "1e5"),
            ("1", "12345678901234567890"),
            ("1", "2.5"),
            ("0.5", "007.5"),
            ("true", "1"),
            ("2026-01-31", "2026-01-31 08:00"),
            ("2026-01-31T08:00Z", "2026-01-31 08:00"),
        ):
            with self.subTest(late):
                self.write_late(early, late)
                self.fails("in.csv", "--split-size", "1G", "--skip-bad-records", "9", attempts=3)
                place = f"in.csv line {SAMPLED_ROWS + 2}, column 'v': '{late}'"
                self.assertIn(place, self.report)
                self.assertIn('columns = {"v": ', self.report)

    def test_a_later_float_of_another_spelling_draws_a_warning(self):
        self.show('["v"]')
        for early, late in ("3.1", "3.10"), ("3.10", "3.1"), ("0.5", "0.12345678901234567890123"):
            with self.subTest(late):
                self.write_late(early, late)
                self.assertEqual(self.values("in.csv")[-1], repr(float(late)))
                self.assertIn("MR3304" if early == "0.5" else "MR3325", self.report)

    def test_prices_are_numbers_and_versions_draw_a_warning(self):
        self.write("in.csv", "a,b,c\n3.10,3.1,1\n12.50,12.50,1e-05\n7,7.25,1e5\n")
        self.show('"all"')
        self.assertEqual(
            self.values("in.csv"), ["3.1 3.1 1.0", "12.5 12.5 1e-05", "7.0 7.25 100000.0"]
        )
        for name, fields in (
            ("v", ["3.1", "3.10"]),
            ("v", ["3.9", "3.10"]),
            ("version", ["3.11", "3.10"]),
            ("v", ["7", "1e5"]),
        ):
            with self.subTest(fields):
                self.write("in.csv", "\n".join([name, *fields]))
                self.assertEqual(self.values("in.csv"), [repr(float(each)) for each in fields])
                self.assertIn(f"in.csv line 3, column '{name}': '{fields[1]}'", self.report)
        self.write("in.csv", "v\n0.5\n9007199254740993")
        self.assertIn("line 3, column 'v': '9007199254740993'", self.refusal("in.csv"))

    def test_times_keep_their_lack_of_a_zone(self):
        self.write("in.csv", "a,b\n2026-01-31 08:00,2026-01-31T08:00+01:00\n")
        self.show('"all"')
        local, utc = "(2026, 1, 31, 8, 0)", "(2026, 1, 31, 7, 0, tzinfo=datetime.timezone.utc)"
        self.assertEqual(
            self.values("in.csv"), [f"datetime.datetime{local} datetime.datetime{utc}"]
        )

    def test_a_column_without_values_in_the_sample(self):
        self.write_late("", "9")
        self.show('["v"]')  # a column that the job names gets a longer sample
        self.assertEqual(self.values("in.csv")[-1], "9")
        self.show('"all"')
        self.assertIn("column 'v': '9'", self.fails("in.csv", "--split-size", "1G"))
        self.write_late("", "soon")
        self.assertEqual(self.values("in.csv")[-1], "'last' 'soon'")

    def test_batches_of_json_lose_no_member(self):
        self.job("def map_batch(self, batch): return batch")
        rows = [
            {"t": "2026-01-31T08:00:00+02:00", "day": "2026-01-31", "meta": {"a": 1}},
            {"t": "2026-01-31T08:00:00.50Z", "day": "2026-02-01", "meta": {"a": 2}},
        ]
        self.write("in.jsonl", "".join(json.dumps(row) + "\n" for row in rows))
        self.assertEqual(self.both_rows("in.jsonl", "--split-size", "1G"), rows)
        early = (json.dumps({"text": PADDING, "meta": {"a": 1}}) + "\n") * SAMPLED_ROWS
        for late, name in (
            ({"reviewer": "ada"}, "'reviewer'"),
            ({"meta": {"licence": "MIT"}}, "'meta.licence'"),
            ({"meta": {"a": 0.5}}, "meta.a"),
        ):
            self.write("in.jsonl", early + json.dumps(late) + "\n")
            report = self.fails("in.jsonl", "--split-size", "1G", "--skip-bad-records", "9")
            self.assertIn(f"in.jsonl line {SAMPLED_ROWS + 1}, column {name}", report)

    def test_cat_changes_no_field(self):
        def printed():
            return self.command(["mrsubmit", "cat", "in.csv", "--columns", "v"]).split()[-2:]

        self.write_late("10001", "02134")
        self.assertEqual(printed(), ['{"v":10001}', '{"v":"02134"}'])
        self.write_late("3.1", "3.10")
        self.assertEqual(printed(), ['{"v":3.1}', '{"v":3.10}'])
        self.write_late("3.1", "3.10", rows=1)
        self.assertEqual(printed(), ['{"v":"3.1"}', '{"v":"3.10"}'])


class Files(SchemaTest):
    def parquet(self, name, **columns):
        Path(name).parent.mkdir(exist_ok=True)
        pq.write_table(pa.table(columns), name)

    def test_parquet_files_get_a_common_schema(self):
        self.parquet("in/a.parquet", n=pa.array([1], pa.int32()), x=[1], s=pa.nulls(1))
        self.parquet("in/b.parquet", n=[2**40], x=[0.5], s=["b"], more=[True])
        self.parquet("in/c.parquet", n=pa.array([], pa.string()), unused=pa.array([], pa.int8()))
        self.show('"all"')
        self.assertEqual(self.values("in"), ["1 1.0 None None", f"{2**40} 0.5 'b' True"])
        self.parquet("in/d.parquet", n=["1"], x=[1])
        self.assertEqual([row.split()[0] for row in self.values("in")], ["1", str(2**40), "'1'"])
        self.assertRegex(self.report, r"'n' is int64 in \S*a.parquet, but text in \S*d.parquet")
        self.show('["x"]')
        self.assertEqual(self.values("in"), ["1.0", "0.5", "1.0"])

    def test_a_job_may_convert_parquet_without_a_common_type(self):
        self.parquet("in/a.parquet", zip=[10001, 7])
        self.parquet("in/b.parquet", zip=["10001"])
        for method in (
            'def map(self, row): yield str(row["zip"]), 1',
            'key = "zip"\ndef map_batch(self, b):\n'
            '  return {"zip": b["zip"].cast("string"), "n": [1] * len(b)}',
        ):
            self.job(f'columns = ["zip"]\nreduce = millrace.Sum\n{method}')
            self.assertCountEqual(self.values("in"), ["10001\t2", "7\t1"])
            self.assertIn("each file's own type", self.report)
            self.assertCountEqual(self.inline("in", "--output-format=tsv"), ["10001\t2", "7\t1"])
        self.job('columns = ["zip"]\ndef keep(self, row): return str(row["zip"]) == "10001"')
        self.submit("in")
        parts = [pq.read_table(part).to_pydict() for part in sorted(Path("out").glob("part*"))]
        self.assertEqual(parts, [{"zip": [10001]}, {"zip": ["10001"]}])
        self.command(["mrsubmit", "make", "--local=1", "shuffle", "in", "-o", "mixed"], REFUSED)

    def test_csv_takes_the_types_of_other_formats(self):
        self.write("a.csv", "zip\n10001\n")
        self.write("b.jsonl", '{"zip":"10001"}\n')
        self.parquet("c.parquet", zip=["10001"])
        self.show('["zip"]')
        self.assertEqual(self.values("a.csv", "b.jsonl"), ["'10001'"] * 2)
        self.assertEqual(self.values("a.csv", "c.parquet"), ["'10001'"] * 2)
        self.write("b.jsonl", '{"zip":10001}\n')
        self.assertIn("column 'zip' is text in", self.refusal("b.jsonl", "c.parquet"))

    def test_the_sample_is_spread_over_many_files(self):
        for number in range(700):
            self.write(f"in/{number:03}.csv", "zip\n02134\n" if number == 699 else "zip\n10001\n")
        self.show('"all"')
        self.assertEqual(self.values("in"), ["'10001'"] * 699 + ["'02134'"])
        self.write("in/001.csv", "zip,city\n10001,NY\n")
        self.assertIn("001.csv has a column 'city'", self.fails("in"))

    def test_an_incremental_stage_may_not_guess(self):
        self.write("in/a.csv", "zip\n10001\n")
        first = '[stage.read]\nplugin = "python.so:read_rows"\nincremental = true\n'
        second = '[stage.count]\nplugin = "wordcount"\ninput = ["@read"]\n'
        self.write("p.toml", first + 'input = ["@input"]\n' + second)
        self.command(["mrsubmit", "make", "--local=1", "p.toml", "in", "-o", "out"], REFUSED)
        self.assertIn("leave out `incremental`", self.errors)

    def test_a_filter_gets_the_same_values_inline(self):
        self.write("in/a.csv", "zip,v\n10001,3.1\n")
        self.write("in/b.csv", "zip,v\n02134,3.10\n")
        for columns in '["zip"]', '{"zip": str}':
            self.job(f'columns = {columns}\ndef keep(self, row): return row["zip"] == "10001"')
            self.assertIn("10001,3.1", self.engine("in"))
            self.assertEqual(self.inline("in"), ['{"zip":"10001","v":"3.1"}'])


class Typed(millrace.Job):
    columns = {
        "zip": str,
        "n": Optional[int],
        "x": float,
        "ok": bool,
        "data": bytes,
        "day": datetime.date,
        "time": datetime.datetime,
        "price": decimal.Decimal,
        "tags": Optional[List[str]],
    }

    def map(self, row):
        yield {"row": repr({**row, "price": row["price"].normalize()})}


class Declared(SchemaTest):
    def test_all_formats_and_run_agree(self):
        row = {
            "zip": "10001",
            "n": None,
            "x": 2.0,
            "ok": True,
            "data": b"a",
            "day": datetime.date(2026, 1, 31),
            "time": datetime.datetime(2026, 1, 31, 8),
            "price": decimal.Decimal("3.1"),
            "tags": None,
        }
        fields = ["10001", None, 2, True, "YQ==", "2026-01-31", "2026-01-31T08:00:00", 3.1]
        line = json.dumps(dict(zip(row, fields)))
        self.write("in.jsonl", line)
        self.write(
            "in.csv", ",".join(list(row)[:-1]) + "\n" + ",".join(str(f or "") for f in fields)
        )
        pq.write_table(pa.Table.from_pylist([{**row, "x": 2}]), "in.parquet")
        source = inspect.getsource(Typed).split("\n", 1)[1]
        self.job(source, before="import datetime, decimal\nfrom typing import List, Optional\n")
        for name in "in.jsonl", "in.csv", "in.parquet":
            self.assertEqual(self.both_rows(name), [{"row": repr(row)}], name)
        for record in line, row:
            self.assertEqual(json.loads(millrace.run(Typed, [record])[0]), {"row": repr(row)})

    def test_null_is_a_bad_record_unless_it_is_allowed(self):
        self.write("in.csv", "n,m\n1,\n,2\n")
        self.show('{"n": int, "m": typing.Optional[int]}')
        self.assertIn("in.csv line 3, column n: null", self.fails("in.csv"))
        self.assertEqual(self.values("in.csv", "--skip-bad-records", "1"), ["1 None"])
        with self.assertRaisesRegex(millrace.BadRecord, "column zip: null"):
            millrace.run(Typed, [{}])

    def test_some_columns_may_be_left_to_inference(self):
        self.write("in.csv", "n,v,w\n1,3.1,a\n2,3.10,b\n")
        self.show('{"v": str, "n": ...}')
        self.assertEqual(self.values("in.csv"), ["'3.1' 1", "'3.10' 2"])
        self.show('{"v": str, ...: ...}')
        self.assertEqual(self.values("in.csv"), ["1 '3.1' 'a'", "2 '3.10' 'b'"])

    def test_a_batch_has_the_types_of_a_pyarrow_schema(self):
        self.write("in.jsonl", '{"n":1,"tags":["a"],"repo":{"stars":2,"other":0}}\n')
        self.job(
            """
            columns = pa.schema({"n": pa.int8(), "tags": pa.list_(pa.string()), "repo.stars": "f4"})
            def map_batch(self, batch): return pa.table({"types": map(str, batch.schema.types)})""",
            before="import pyarrow as pa\n",
        )
        self.assertEqual(self.values("in.jsonl"), ["int8", "list<item: string>", "float"])

    def test_a_wrong_type_is_named(self):
        class Job(Typed):
            columns = {"zip": "str"}

        with self.assertRaisesRegex(TypeError, r"Job.columns\['zip'\] is 'str': use bool"):
            millrace.run(Job, [])


class Names(SchemaTest):
    ROWS = (
        {"amount": 1, "meta": {"url": "a"}},
        {"Amount ": 2, "META": {"Url": "b"}},
        {"amount": 3, "AMOUNT": 0, "meta.url": "c"},
        {"amount": 4, "meta": None},
    )

    def test_one_rule_for_all_formats(self):
        for index, row in enumerate(self.ROWS):
            self.write(f"json/{index}.jsonl", json.dumps(row))
            Path("parquet").mkdir(exist_ok=True)
            rows = [row, {**row, "meta": {"url": "unread"}}] if index == 3 else [row]
            pq.write_table(pa.Table.from_pylist(rows).slice(0, 1), f"parquet/{index}.parquet")
        expected = ["1 'a'", "2 'b'", "3 'c'", "4 None"]
        typed = '{"amount": typing.Optional[int], "meta.url": typing.Optional[str]}'
        for columns in '["amount", "meta.url"]', typed:
            self.show(columns)
            for name in "json", "parquet":
                self.assertEqual(self.values(name), expected, (columns, name))

        class Job(millrace.Job):
            columns = ("amount", "meta.url")

            def map(self, row):
                yield row

        rows = [json.loads(line) for line in millrace.run(Job, self.ROWS)]
        self.assertEqual([" ".join(map(repr, row.values())) for row in rows], expected)
        for name in "json", "parquet":
            cat = ["mrsubmit", "cat", "--columns", "amount,meta.url"]
            printed = [self.command([*cat, path]) for path in sorted(Path(name).iterdir())[:3]]
            self.assertEqual(list(map(json.loads, printed)), rows[:3])

    def test_spellings_in_csv_are_one_column(self):
        self.write("in/a.csv", "id,amount\n1,5\n")
        self.write("in/b.csv", "Amount ,ID\n7,2\n")
        for columns in '"all"', '{"id": int, "amount": typing.Optional[int]}':
            self.show(columns)
            self.assertEqual(self.values("in"), ["1 5", "2 7"])

    def test_an_ambiguous_or_repeated_name_is_refused(self):
        self.write("in.csv", "id,n,n,Amount,AMOUNT\n1,2,3,4,5\n")
        self.show('["id", "Amount"]')
        self.assertEqual(self.values("in.csv"), ["1 4"])
        for columns in '"all"', '["n"]', '{"n": int}':
            self.show(columns)
            self.assertIn("in.csv has 2 columns named 'n'", self.refusal("in.csv"))
        self.show('["amount"]')
        both = "both 'Amount' and 'AMOUNT' could be the column 'amount'"
        self.assertIn(both, self.refusal("in.csv"))
        self.write("in.jsonl", '{"Amount":1,"AMOUNT":2}\n')
        self.assertIn(both, self.fails("in.jsonl"))

    def test_parameters_of_plugins_choose_nested_columns(self):
        rows = [{"text": text, "meta": {"url": url}} for text, url in zip("xyz", "aba")]
        self.write("in.jsonl", "".join(json.dumps(row) + "\n" for row in rows))
        pq.write_table(pa.Table.from_pylist(rows), "in.parquet")
        for name in "in.jsonl", "in.parquet":
            chosen = ["-P", "text=meta.url", "-P", "id=meta.url", "-P", "match=exact"]
            self.command(
                ["mrsubmit", "make", "--local=1", "dedup", name, "-o", name + ".d", *chosen]
            )
            kept = self.command(["mrsubmit", "cat", name + ".d"]).splitlines()
            self.assertEqual([json.loads(line) for line in kept], rows[:2])
            count = ["mrsubmit", "run", "--local=1", "wordcount", name, "-r", "1", "-o", "-"]
            self.assertEqual(self.command([*count, "--columns", "Meta.url"]), "a\t2\nb\t1\n")


if __name__ == "__main__":
    unittest.main()
