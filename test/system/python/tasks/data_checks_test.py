"""The engine checks data for every language, and strict mode denies only with evidence."""

import csv
import gzip
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import unittest
from pathlib import Path

import pyarrow as pa
from pyarrow import parquet
from support import JobTest

SALES = "id,city,amount\n1,Oslo,1250.5\n2,Rome,2.25\n3,Bern,3000\n"
TOTALS = "Total,,4252.75\n"
STRICT = "--strict", "0.5"
OLD_STRICT = "--strict", "0.4"
SAMPLED_FILES = 300


class CheckTest(JobTest):
    def python(self, columns='{"city": str, "amount": float | None}'):
        self.job(
            f"columns = {columns}\n"
            "def map(self, row): yield 'sum', float(row['amount'] or 0)\n"
            "def reduce(self, key, values): yield key, sum(values)"
        )
        return [sys.executable, "job.py"]

    def cpp(self, job="Typed"):
        return ["mrsubmit", "run", f"{os.environ['PLUGINS']}/data_checks.so:{job}"]

    def outcome(self, job, *arguments):
        """Whether the job is denied, and the codes of its warnings about data."""
        words = [*job, "--local=1", "-o", "out", "--overwrite", *arguments]
        done = subprocess.run(words, capture_output=True, text=True, timeout=120, check=False)
        self.report = done.stdout + done.stderr
        is_denied = " denied: " in self.report
        self.assertEqual(done.returncode != 0, is_denied, self.report)
        codes = set(re.findall(r"MR(?:2014|202[1-6]|30\d\d|33\d\d)", self.report)) - {"MR3028"}
        return " ".join(["denied" if is_denied else "ok", *sorted(codes)])

    def check(self, expected, job, *arguments):
        self.assertEqual(self.outcome(job, *arguments), expected, self.report)

    def total(self):
        return float(self.command(["mrsubmit", "cat", "out"]).split()[1])


class Totals(CheckTest):
    def test_every_reader_finds_the_row(self):
        self.write("in.csv", SALES + TOTALS + ",,\n")
        self.write("towns.csv", "city\nOslo\n")
        for job, inputs in (
            ("Typed", ["in.csv"]),
            ("Fields", ["in.csv"]),
            ("Joined", ["-I", "left=towns.csv", "-I", "right=in.csv"]),
            ("LookedUp", ["towns.csv", "-f", "sales=in.csv"]),
        ):
            with self.subTest(job):
                self.check("ok MR3322", self.cpp(job), *inputs, *OLD_STRICT, "--allow", "MR2026")
                self.check("denied MR3322", self.cpp(job), *inputs, *STRICT, "--allow", "MR2026")

    def test_python_is_still_denied(self):
        self.write("in.csv", SALES + TOTALS)
        self.check("denied MR3306", self.python(), "in.csv", *OLD_STRICT)
        job = self.python('["id", "amount"]')
        self.check("denied MR3057", job, "in.csv", *OLD_STRICT, "--allow", "MR3059")
        self.check("ok", job, "in.csv", *STRICT, "--allow", "MR3059", "--allow", "MR3057")

    def test_a_company_named_total_is_only_a_suspicion(self):
        self.write("in.csv", "city,rank,amount\nShell,1,100\nBP,2,200\nTotal,3,150\n")
        for job in self.cpp(), self.python(), self.python('["city", "amount"]'):
            self.check("ok MR3323", job, "in.csv", *STRICT)
            self.assertEqual(self.total(), 450)

    def test_rounded_sums_beside_an_average(self):
        rows = "a,0.33,10\nb,0.33,20\nc,0.33,60\nTotal,1.00,30\n"
        self.write("in.csv", "city,amount,age\n" + rows)
        self.check("denied MR3322", self.cpp(), "in.csv", *STRICT)

    def test_splits_and_packed_files(self):
        text = "id,city,amount\n" + "".join(f"{n},Oslo,{n}\n" for n in range(1, 101))
        self.write("in.csv", text + "Total,,5050\n")
        for size in 400, len(text), len(text) + 4:  # the last cut is before or within the row
            self.check("denied MR3322", self.cpp(), "in.csv", *STRICT, "--split-size", str(size))
        self.write("in.csv.gz", gzip.compress(Path("in.csv").read_bytes()))
        self.check("denied MR3322", self.cpp(), "in.csv.gz", *STRICT)
        with tarfile.open("in.tar.gz", "w:gz") as archive:
            archive.add("in.csv")
        self.check("denied MR3322", self.cpp(), "in.tar.gz", *STRICT)
        self.write("in.csv", text + "Total,,5\n101,Oslo,1\n")
        self.check("ok", self.cpp(), "in.csv", *STRICT, "--split-size", str(len(text) + 4))

    def test_a_row_that_is_left_out_is_no_mistake(self):
        self.write("in.csv", SALES + TOTALS)
        self.check("ok", self.cpp(), "in.csv", *STRICT, "--where", "city != ''")
        self.assertEqual(self.total(), 4252.75)


class OptionalColumns(CheckTest):
    def table(self, path, **columns):
        """Writes the format that the suffix names."""
        Path(path).parent.mkdir(exist_ok=True)
        rows = pa.table(columns).to_pylist()
        if path.endswith(".parquet"):
            return parquet.write_table(pa.table(columns), path)
        with open(path, "w") as file:
            if path.endswith(".jsonl"):
                return file.writelines(json.dumps(row) + "\n" for row in rows)
            csv.writer(file).writerows([list(columns), *(row.values() for row in rows)])

    def each_job_and_format(self):
        for suffix in "csv", "jsonl", "parquet":
            for job in self.cpp(), self.python():
                shutil.rmtree("t", ignore_errors=True)
                yield job, suffix

    def test_misspelt(self):
        for job, suffix in self.each_job_and_format():
            self.table(f"t/a.{suffix}", city=["a"], ammount=[2.5])
            self.check("denied MR3050 MR3086", job, "t", *STRICT)
            self.assertIn(f"a.{suffix} has 'ammount'", self.report)
            self.check("ok MR3050 MR3086", job, "t", *OLD_STRICT)

    def test_renamed_in_one_file(self):
        for job, suffix in self.each_job_and_format():
            self.table(f"t/a.{suffix}", city=["a"], amount=[2.5], note=["x"])
            self.table(f"t/b.{suffix}", city=["a"], revenue=[2.5], note=["x"])
            if suffix == "jsonl":  # the files may have different kinds of events
                self.check("ok MR3092", job, "t", *STRICT)
                continue
            self.check("denied MR3087", job, "t", *STRICT)
            self.assertIn(f"b.{suffix}, which has 'revenue' instead", self.report)

    def test_renamed_in_a_file_that_is_not_sampled(self):
        for job, suffix in self.each_job_and_format():
            self.table(f"t/000.{suffix}", city=["a"], amount=[1.5])
            for n in range(1, 2 * SAMPLED_FILES - 1):  # the sample has the even ones
                shutil.copy(f"t/000.{suffix}", f"t/{n:03}.{suffix}")
            self.table(f"t/451.{suffix}", city=["a"], revenue=[1.5])
            self.check("denied MR3324", job, "t", *STRICT)
            self.check("ok MR3324", job, "t", *OLD_STRICT)

    def test_added_in_later_files(self):
        for job, suffix in self.each_job_and_format():
            self.table(f"t/000.{suffix}", city=["a"], amounts=[7])
            for n in range(1, SAMPLED_FILES + 10):
                shutil.copy(f"t/000.{suffix}", f"t/{n:03}.{suffix}")
            self.table(f"t/999.{suffix}", city=["a"], amount=[2.5], amounts=[7])
            self.check("ok", job, "t", *STRICT, "--allow", "MR3050")
            self.assertEqual(self.total(), 2.5)

    def test_other_columns_are_no_evidence(self):
        for job, suffix in self.each_job_and_format():
            self.table(f"t/a.{suffix}", city=["a"], amount=[2.5])
            self.table(f"t/b.{suffix}", city=["a"], url=["x"])  # of another type
            self.table(f"t/c.{suffix}", city=["a"])
            self.check("ok", job, "t", *STRICT)

    def test_a_job_may_read_both_names(self):
        self.table("t/a.csv", city=["a"], amount=[2.5])
        self.table("t/b.csv", city=["a"], revenue=[2.5])
        self.check(
            "ok", self.python('{"amount": float | None, "revenue": float | None}'), "t", *STRICT
        )


class DividedCodes(CheckTest):
    def test_empty_rows_and_a_lone_header_pass(self):
        self.write("in.csv", SALES + ",,\n,,\n")
        for job in self.cpp(), self.python():
            self.check("ok MR2026", job, "in.csv", *STRICT)
            self.assertEqual(self.total(), 4252.75)
        self.check("ok", self.cpp(), "in.csv", "--allow", "MR2014")
        self.check("denied MR2026", self.cpp(), "in.csv", "--deny", "MR2014")
        self.write("header", "name\n")
        count = ["mrsubmit", "run", "wordcount"]
        self.check("ok MR2025", count, "header", "--skip-header", "1", *STRICT)

    def test_other_causes_are_still_denied(self):
        count = ["mrsubmit", "run", "wordcount"]
        self.write("binary", b"\0\0\0\x07tea\n")
        self.write("mac", "tea\rcoffee\r")
        self.check("denied MR2021", count, "mac", *OLD_STRICT)
        self.check("ok", count, "mac", *OLD_STRICT, "--allow", "MR2014")
        options = "--deny", "MR2014", "--allow", "MR2021", "--allow", "MR3071"
        self.check("denied MR2014", count, "mac", "binary", *options)

    def test_floats_in_the_sample(self):
        job = self.python('["amount"]')
        for fields, expected in (
            ("3.10 3.5", "ok MR3090"),
            ("3.10 3.5 3.1", "denied MR3088"),
            ("0.5 0.12345678901234567890123", "denied MR3058"),
        ):
            self.write("in.csv", "\n".join(["amount", *fields.split()]))
            self.check(expected, job, "in.csv", *OLD_STRICT)
            self.check("ok", job, "in.csv", *OLD_STRICT, "--allow", "MR3058", "--allow", "MR3304")

    def test_floats_after_the_sample(self):
        job = self.python('["amount"]')
        for early, late, expected in (
            (["3.5"], "3.10", "ok MR3326"),
            (["3.1"], "3.10", "denied MR3325"),
            (["3.5", "3.10"], "3.1", "denied MR3090 MR3325"),
            (["0.5"], "0.12345678901234567890123", "denied MR3304"),
        ):
            rows = "".join(f"{'x' * 4000},{each}\n" for each in early) * 600
            self.write("in.csv", f"note,amount\n{rows}last,{late}\n")
            self.check(expected, job, "in.csv", *OLD_STRICT, "--split-size", "1G")


if __name__ == "__main__":
    unittest.main()
