"""Warnings of Python jobs as values, and what strict mode changes."""

import os
import re
import unittest
from pathlib import Path
from unittest import mock

import millrace
import pyarrow as pa
from support import JobTest

QUIET = {"local": 1, "progress": False, "max_attempts": 1}
STRICT = {**QUIET, "strict": "0.4"}


class ReturnsPair(millrace.Job):
    least = 1

    def map(self, line):
        yield line, 1

    def reduce(self, key, values):
        return key, sum(values)


class Totals(millrace.Job):
    columns = ["shop", "amount", "tax"]
    key = ["shop"]
    reduce = millrace.Sum

    def map_batch(self, batch):
        yield batch
        yield batch.select(["tax", "shop", "amount"])


class OrderByTask(Totals):
    def map_batch(self, batch):
        return batch.select(["shop", "tax", "amount"]) if self.task.index else batch


class OrderOfSchema(OrderByTask):
    schema = {"shop": str, "amount": int, "tax": int}


def codes(result):
    return [each.code for each in result.warnings]


class Warnings(JobTest):
    def setUp(self):
        super().setUp()
        self.write("in", "a\n")

    def test_a_result_has_those_of_program_and_tasks_also_if_it_is_up_to_date(self):
        for is_reused in False, True:
            with self.assertLogs("millrace") as logs:
                result = millrace.make(ReturnsPair, "in", "out", params={"least": 2}, **QUIET)
            self.assertEqual(result.up_to_date, is_reused)
            self.assertEqual(codes(result), ["MR3568", "MR3533"])
            self.assertEqual(len(logs.output), 2, logs.output)
        self.assertEqual(result.warnings[1].arguments, ("reduce", "tuple", "item"))
        self.assertEqual(result.warnings[1].kind, "may_be_wrong")
        self.assertIn("warning.reduce() returned a tuple", "".join(result.counters))

    def test_the_bundled_word_count_takes_all_letters_in_strict_mode(self):
        self.write("in", "мир\n")
        self.assertEqual(codes(millrace.make("wordcount", "in", "a", **STRICT)), ["MR3432"])
        result = millrace.make("wordcount", "in", "b", **QUIET, strict="0.5")
        self.assertEqual(codes(result), [])
        output = b"".join(map(Path.read_bytes, Path().glob("b/part-*")))
        self.assertEqual(output.decode(), "мир\t1\n")

    def test_input_name_outside_map(self):
        self.write("more", "b\n")
        for method, inputs, expected in [
            ("setup", ["in"], ["MR3433"]),
            ("finish", ["in", "more"], ["MR3434"]),
            ("finish", ["in"], []),
        ]:
            with self.subTest(method=method, inputs=inputs):
                self.job(
                    "def map(self, line): yield self.task.input_name\n"
                    f"def {method}(self): print(self.task.input_name)"
                )
                self.submit(*inputs, "--split-size=1M")
                self.assertEqual(re.findall(r"MR343\d", self.report), expected)

    def test_allow_and_deny(self):
        allowed = {"allow": ["MR3568", "MR3533"], "params": {"least": 2}}
        with mock.patch("millrace._api._warnings.log") as log:
            self.assertEqual(codes(millrace.make(ReturnsPair, "in", "a", **allowed, **STRICT)), [])
        log.assert_not_called()
        for params, code in ({}, "MR3533"), ({"laest": 2}, "MR3568"):
            with self.assertRaisesRegex(millrace.JobFailed, f"{code} is denied") as raised:
                millrace.make(ReturnsPair, "in", "b", params=params, **STRICT)
            self.assertEqual(codes(raised.exception), [code])
            self.assertEqual([*Path().glob("b/part-*")], [])

    def test_a_spare_parameter_is_denied_only_if_it_may_be_misspelt(self):
        class Long(millrace.Job):
            least: int = 3

            def map(self, line):
                yield self.least

        result = millrace.make(Long, "in", "a", params={"least": 2, "top": 9}, **STRICT)
        self.assertEqual((list(result), codes(result)), ([2], ["MR3580"]))
        with self.assertRaisesRegex(millrace.JobFailed, "MR3568 is denied"):
            millrace.make(Long, "in", "b", params={"laest": 2}, **STRICT)

    def test_an_unused_member_with_an_everyday_name_is_accepted(self):
        self.job("def map(self, line): yield line\ndef close(self): pass")
        self.assertEqual(self.engine("in", "--strict=0.5"), ["a"])
        self.assertIn("MR3579", self.report)
        self.job("def map(self, line): yield line, 1\ndef reducer(self, key, values): pass")
        self.submit("in", "--strict=0.5", code=1)
        self.assertIn("MR3502 is denied", self.report)

    def test_a_guess_does_not_fail_a_job(self):
        self.job(
            "def map(self, line): yield {'sizes': {1: int(self.task.random.random() < 2)}}",
            "import random\nrandom.seed(0)\n",
        )
        rows = self.engine("in", "--strict=0.5", "--output-format=jsonl")
        self.assertEqual(rows, ['{"sizes":{"1":1}}'])
        self.assertRegex(self.report, "(?s)MR3513.*MR3549")

    def test_a_map_that_returns_a_dict_is_refused(self):
        self.job("def map(self, line): return {'a': 1, 'b': 2}")
        self.assertIn("MR3533 is denied", self.fails("in", "--strict=0.4"))

    def test_each_of_many_columns_is_named_or_counted(self):
        names = [f"c{n}" for n in range(13)]
        rows = [names, *([value] * 13 for value in ("1", "2", "3", "NA"))]
        self.write("in.csv", "".join(",".join(row) + "\n" for row in rows))
        self.job(f"columns = {names}\ndef map(self, row): yield row['c0']")
        for _ in range(2):
            self.submit("in.csv", "--reuse")
            self.assertEqual(self.report.count("[MR3059]"), 11, self.report)
            self.assertIn("and 3 more such warnings", self.report)

    def test_values_keep_their_types(self):
        self.job("""
            def map(self, line): yield type(line).__name__, (1, 2)
            def reduce(self, key, values): yield key, str(next(values))""")
        self.assertEqual(self.engine("in"), ["str\t[1, 2]"])
        self.assertIn("MR3573", self.report)
        self.assertEqual(self.engine("in", "--strict=0.4"), ["str\t(1, 2)"])
        self.assertNotIn("MR3", self.report)

    def test_directory_and_environment(self):
        self.write("settings.ini", "[a]\nb = 1\n")
        self.job("""
            def map(self, line):
                settings = __import__("configparser").ConfigParser()
                settings.read("settings.ini")
                yield settings.get("a", "b", fallback="none"), os.environ.get("SHOP", "none")""")
        with mock.patch.dict(os.environ, SHOP="x"):
            self.assertEqual(self.engine("in"), ["1\tx"])
            self.assertEqual(self.engine("in", "--strict=0.4", "--env=SHOP"), ["1\tx"])
            report = self.fails("in", "--strict=0.4", "--workdir=private")
            self.assertIn("MR3564, MR3569 are denied", report)
            given = "--strict=0.4", "--workdir=private", "--ship=settings.ini", "--env=SHOP"
            self.assertEqual(self.engine("in", *given), ["1\tx"])


class Columns(JobTest):
    def setUp(self):
        super().setUp()
        for name in "ab":
            self.write(f"in/{name}.csv", "shop,amount,tax\ns,100,1\n")

    def rows(self, job, **options):
        result = millrace.make(job, "in", "out", task_per_split=True, **options)
        return pa.table(result.to_arrow()).to_pylist()

    def test_they_keep_their_names_and_are_matched_by_them(self):
        self.assertEqual(self.rows(Totals, **STRICT), [{"shop": "s", "amount": 400, "tax": 4}])
        with self.assertLogs("millrace") as logs:
            rows = self.rows(Totals, **QUIET)
            self.assertEqual(rows, [{"key": "s", "value": 202, "value2": 202}])
        self.assertRegex("".join(logs.output), "MR3560.*MR3572")

    def test_tasks_agree_by_the_schema_or_fail(self):
        rows = self.rows(OrderOfSchema, **STRICT)
        self.assertEqual(rows, [{"shop": "s", "amount": 200, "tax": 2}])
        with self.assertRaisesRegex(millrace.JobFailed, "MR3207 is denied"):
            self.rows(OrderByTask, **STRICT)

    def test_the_counter_that_compares_their_orders_is_not_shown(self):
        self.job('columns = ["shop", "tax"]\nkey = "shop"\nreduce = millrace.Sum\n'
                 'def map_batch(self, batch):\n self.count("own", "batches")\n return batch')
        self.submit("in/a.csv", "--split-size", "1M", "--strict", "0.4")
        self.assertRegex(self.report, r"(?m)counters +own.batches 1$")


if __name__ == "__main__":
    unittest.main()
