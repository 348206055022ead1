"""Data frames as inputs, trials, previews, and results that are read by their columns."""

import datetime
import decimal
import os
import pickle
import random
import sys
import unittest
from pathlib import Path
from unittest import mock

import frame_jobs as jobs
import millrace
import pandas
import polars
import pyarrow
from programs import ProgramTest, run

PAIRS = pyarrow.table({"key": ["007", "b"], "value": [3, 5]})


def make(job, inputs, output="out", **options):
    if job is jobs.Logged:
        options["params"] = {"home": os.getcwd()}
    options = {"local": 1, "progress": False, "max_attempts": 1, **options}
    return millrace.make(job, inputs, output, **options)


def numbers(*bounds):
    return pandas.DataFrame({"n": range(*bounds)})


def column(result, name="n"):
    return result.to_arrow()[name].to_pylist()


def copies():
    return list(Path("out/_work/_frames").iterdir())


def calls():
    return [int(word) for word in Path("calls").read_text().split()]


def written(rows, output="first", **options):
    Path("in.txt").write_text("".join(pickle.dumps(row).hex() + "\n" for row in rows))
    return make(jobs.Unpickled, "in.txt", output, **options)


class Frames(ProgramTest):
    def test_kinds_of_frames_keep_their_order(self):
        stream = pyarrow.table({"n": [5, 6]}).to_reader(1)
        frames = [numbers(3), numbers(0), polars.DataFrame({"n": [3, 4]}), stream, numbers(3)]
        self.assertEqual(column(make(jobs.Same, frames)), [*range(7), 0, 1, 2])

    def test_all_slots_get_rows(self):
        for job in jobs.Same, jobs.KeepAll:
            result = make(job, numbers(12), local=4)
            self.assertEqual(column(result), list(range(12)))
            sizes = [len(pandas.read_parquet(path)) for path in result.files]
            self.assertLessEqual(max(sizes), 3)

    def test_index(self):
        frame = pandas.DataFrame({"id": [7, 8], 0: [0.5, None]})
        plain = {"id": [7, 8], "0": [0.5, None]}
        for given, expected in [
            (frame.set_axis([4, 2]), plain),
            (frame.set_index("id"), plain),
            (frame.set_index("id", drop=False), plain),
            (frame.set_axis(["a", "b"]), {"index": ["a", "b"], **plain}),
        ]:
            self.assertEqual(make(jobs.Same, given).to_arrow().to_pydict(), expected)

    def test_paths_are_text(self):
        frame = pandas.DataFrame({"n": [None, Path("a/b"), "c"]})
        self.assertEqual(column(make(jobs.Same, frame)), [None, "a/b", "c"])

    def test_a_parquet_result_gives_rows(self):
        self.assertEqual(make(jobs.Same, make(jobs.KeepAll, PAIRS), "next").to_arrow(), PAIRS)

    def test_a_replaced_result_gives_the_current_output(self):
        trial = make(jobs.KeepAll, numbers(4), limit=1)
        full = make(jobs.KeepAll, numbers(4))
        self.assertEqual(column(trial), [0, 1, 2, 3])
        self.assertEqual((trial.files, trial._repr_html_()), (full.files, full._repr_html_()))

    def test_periods_of_a_batch_are_read_in_a_new_process(self):
        program = """
            class Months(millrace.Job):
                def map_batch(self, batch):
                    import pandas
                    return pandas.DataFrame({"month": [pandas.Period("2026-01")]})
            print(millrace.make(Months, "in.csv", "out", local=1).head().month[0])
        """
        numbers(1).to_csv("in.csv", index=False)
        self.assertEqual(run(program), ["2026-01"])

    def test_content_decides_and_one_copy_stays(self):
        make("wordcount", pyarrow.table({"t": ["a", "b"]}), columns="t")
        again = """
            import pyarrow
            table = pyarrow.table({"t": pyarrow.chunked_array([["x", "a"], ["b"]])})[1:]
            print(millrace.make("wordcount", table, "out", columns="t", local=1).up_to_date)
        """
        self.assertEqual(run(again), ["True"])
        changed = make("wordcount", pyarrow.table({"t": ["c", "c"]}), columns="t")
        self.assertEqual(column(changed, "key"), ["c"])
        self.assertEqual(len(copies()), 1)
        self.assertEqual(column(make(jobs.Same, "out", "next"), "key"), ["c"])

    def test_copy_beside_a_dataset_is_as_private(self):
        os.mkdir("out", 0o700)
        make(jobs.Same, numbers(1), layout="dataset")
        (copy,) = Path("_out.work/_frames").iterdir()
        self.assertEqual(copy.stat().st_mode & 0o777, 0o700)

    def test_tags_side_tables_and_pipelines(self):
        joined = make(jobs.Joined, {"left": PAIRS, "right": PAIRS}, reducers=1)
        self.assertEqual(column(joined, "value"), [6, 10])
        self.assertEqual(make(jobs.LookedUp, PAIRS, files={"table": PAIRS}).to_arrow(), PAIRS)
        texts = polars.DataFrame({"text": ["tea and milk", "honey", "tea and milk"]})
        self.assertEqual(column(make("dedup", texts, "unique"), "text"), ["tea and milk", "honey"])
        self.assertTrue(make("dedup", texts, "unique").up_to_date)

    def test_refusals_leave_nothing(self):
        for given, message in [
            (pandas.Series(["some text"]), "to_frame"),
            ([{"n": 1}], "pandas.DataFrame"),
            ([numbers(1), pandas.DataFrame({"mixed": [1, "a"]})], "column 'mixed'"),
            (polars.DataFrame({"thing": [object()]}), "column 'thing'"),
            (pandas.DataFrame({"month": [pandas.Period("2026-01")]}), "column 'month'"),
            (pandas.DataFrame({"at": [datetime.date.min, datetime.datetime.max]}), "mixes date"),
            (polars.LazyFrame({"n": [1]}), "collect"),
            (pandas.DataFrame({"empty": [{}]}), "column 'empty'"),
            (pandas.DataFrame([[1, 2]], columns=["a", "a"]), "different names"),
        ]:
            self.assertRaisesRegex(TypeError, message, make, jobs.Same, given)
            self.assertEqual(os.listdir(), ["in.txt"])
        self.assertEqual(column(make("wordcount", pandas.Series(["in.txt"])), "key"), ["tea"])


class Trials(ProgramTest):
    def test_first_rows_across_files_and_formats(self):
        numbers(3).to_csv("a.csv", index=False)
        numbers(3, 6).to_json("b.jsonl.gz", orient="records", lines=True)
        numbers(6, 9000).to_parquet("c.parquet")
        files = ["a.csv", "b.jsonl.gz", "c.parquet"]
        for limit in 2, 7:
            expected = list(range(1, limit + 1))
            Path("calls").write_text("")
            for job in jobs.Logged, jobs.KeepAll:
                self.assertEqual(column(make(job, files, where="n>0", limit=limit)), expected)
            self.assertEqual(calls(), expected)

    def test_each_tag_has_the_limit(self):
        PAIRS.to_pandas().to_parquet("a.parquet")
        joined = make(jobs.Joined, {"left": "a.parquet", "right": "a.parquet"}, limit=1)
        self.assertEqual(column(joined, "value"), [6])

    def test_a_trial_is_not_the_full_output(self):
        trial = make(jobs.Same, PAIRS, limit=1)
        self.assertIn("trial with limit=1", repr(trial))
        self.assertTrue(make(jobs.Same, PAIRS, limit=1).up_to_date)
        totals = make(jobs.Totals, PAIRS, "totals", limit=1)
        for job, inputs, files in [
            (jobs.Rows, trial, {}),
            (jobs.Rows, totals, {}),
            (jobs.LookedUp, PAIRS[:1], {"table": trial}),
        ]:
            with self.assertLogs("millrace") as logs:
                make(job, inputs, job.__name__, files=files)
            self.assertIn("output of a trial", logs.output[0])
        self.assertEqual(make(jobs.Rows, totals, "tried", limit=1, deny=["MR3514"]).limit, 1)
        full = make(jobs.Same, PAIRS)
        self.assertEqual((full.limit, column(full, "value")), (None, [3, 5]))
        with self.assertRaisesRegex(millrace.JobFailed, "output of a full run"):
            make(jobs.Same, PAIRS, limit=1)
        self.assertTrue(make(jobs.Same, PAIRS).up_to_date)
        self.assertEqual(make(jobs.Same, PAIRS, limit=1, overwrite=True).limit, 1)
        self.assertRaises(ValueError, make, jobs.Same, PAIRS, limit=0)

    def test_finished_tasks_survive_a_trial(self):
        Path("broken").touch()
        self.assertRaises(millrace.JobFailed, make, jobs.Logged, numbers(4), split_lines=1)
        with self.assertRaisesRegex(millrace.JobFailed, "finished tasks of a full run"):
            make(jobs.Logged, numbers(4), limit=1)
        os.remove("broken")
        make(jobs.Logged, numbers(4), split_lines=1)
        self.assertEqual(sorted(calls()), [0, 1, 2, 3])


class Previews(ProgramTest):
    def test_head_reads_only_the_beginning(self):
        text = written([{"key": 1}] * 20_000 + [{"key": "late"}])
        self.assertEqual(text.head(2)["key"].tolist(), [1, 1])
        self.assertEqual(text.head(0).shape, (0, 1))
        rows = make(jobs.KeepAll, numbers(4))
        os.remove(rows.files[-1])
        self.assertEqual(rows.head(3)["n"].tolist(), [0, 1, 2])
        numbers(3).to_csv("a.csv", index=False)
        self.assertEqual(make(jobs.KeepAll, "a.csv").head()["n"].tolist(), [0, 1, 2])

    def test_text_is_escaped_and_cut(self):
        result = written([{"<i>": "<b>" + "x" * 5000}] * 50)
        shown = result._repr_html_()
        self.assertIn("50 rows", shown)
        self.assertIn("<th>&lt;i&gt;</th>", shown)
        self.assertEqual(shown.count("<td>&lt;b&gt;" + "x" * 97 + "…</td>"), 10)
        with mock.patch.dict(sys.modules, {"millrace._client._tables": None}):
            self.assertEqual(result._repr_html_().count("&lt;b&gt;"), 10)
        os.remove(result.files[0])
        self.assertIn("cannot be shown", result._repr_html_())

    def test_running_failed_and_empty_jobs(self):
        running = make(jobs.Endless, "in.txt", wait=False)
        self.assertIn("running", running._repr_html_())
        running.kill()
        self.assertIn("failed", running._repr_html_())
        self.assertIn("0 rows", make(jobs.Same, numbers(0), "empty")._repr_html_())


class ColumnsOfResults(ProgramTest):
    VALUES = [
        ["007", "é", '"', "{"],
        [1, -(2**62), None],
        [1, 0.5],
        [True, False],
        [1, "a"],
        [None],
        [[1, 2], []],
        [{"a": 1}, {"b": "x"}],
        [decimal.Decimal("1.50"), 3],
        [datetime.date(2026, 1, 31), None],
        [datetime.datetime(2026, 1, 31, 12)],
    ]

    def test_random_results(self):
        for seed in range(int(os.environ.get("EXAMPLES") or 2)):
            chance = random.Random(seed)
            pools = chance.sample(self.VALUES, chance.randint(2, len(self.VALUES)))
            rows = [tuple(map(chance.choice, pools)) for _ in range(chance.randint(1, 6))]
            first = written(rows, f"first{seed}", layout=chance.choice([None, "dataset"]))
            expected = first.to_arrow()
            for job in jobs.Rows, jobs.KeepAll, jobs.Batches:
                with self.subTest(seed=seed, job=job):
                    found = make(job, chance.choice([first, first.output])).to_arrow()
                    self.assertEqual(repr(found.to_pylist()), repr(expected.to_pylist()))
                    for kind, wanted in zip(found.schema.types, expected.schema.types):
                        if "null" not in str(wanted):  # a job writes such a column as text
                            self.assertEqual(kind, wanted)

    def test_joins_side_tables_and_lines(self):
        totals = make(jobs.Totals, PAIRS, "totals", reducers=1)
        self.assertEqual(Path(totals.files[0]).read_text(), "007\t3\nb\t5\n")
        joined = make(jobs.Joined, {"left": totals, "right": PAIRS}, reducers=1)
        self.assertEqual(column(joined, "value"), [6, 10])
        self.assertEqual(make(jobs.LookedUp, PAIRS, files={"table": totals}).to_arrow(), PAIRS)
        self.assertTrue(make(jobs.LookedUp, PAIRS, files={"table": "totals"}).up_to_date)
        lines = "".join(Path(path).read_text() for path in make(jobs.Same, totals).files)
        self.assertEqual(lines, "007\t3\nb\t5\n")
        words = make("wordcount", "in.txt", "words")
        self.assertEqual(column(make(jobs.Rows, words), "value"), [1])


class InStore(ProgramTest):
    def test_frames_results_and_trials(self):
        def totals(frame, **options):
            return make(jobs.Totals, frame, "s3://box/totals", local=None, reducers=1, **options)

        self.assertEqual(column(totals(PAIRS, limit=1), "value"), [3])
        self.assertEqual(column(totals(PAIRS[1:]), "value"), [5])
        self.assertEqual(totals(PAIRS).head()["value"].tolist(), [3, 5])
        self.assertRaisesRegex(millrace.JobFailed, "full run", totals, PAIRS, limit=1)
        self.assertTrue(totals(PAIRS).up_to_date)
        files = {"table": "s3://box/totals"}
        found = make(jobs.LookedUp, PAIRS, "s3://box/found", local=None, files=files)
        self.assertEqual(found.to_arrow(), PAIRS)


if __name__ == "__main__":
    unittest.main()
