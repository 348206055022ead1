"""--csv-escape and --csv-formulas, on each path that reads or writes CSV."""

import csv
import gzip
import io
import json
import os
import random
import sys
import unittest
from pathlib import Path

from schema_support import REFUSED
from support import JobTest

FORMATS = os.path.join(os.environ["PLUGINS"], "formats.so")
ESCAPE = ("--csv-escape", "\\")
# Values, and the fields that Spark 4 writes for them.
SPARK = {
    'a"b': r'"a\"b"',
    '"': r'"\""',
    'x",y': r'"x\",y"',
    "a,\\": r'"a,\\"',
    "a\\": "a\\",
    "a\\\\b": r"a\\b",
    '\\"': r'"\\\""',
    "a\r\nb": '"a\r\nb"',
    "": '""',
    None: "",
}


def parts(pattern="part-*", **dialect):
    """The rows of each part of the output, read as standard CSV."""
    texts = [path.read_bytes().decode() for path in sorted(Path("out").glob(pattern))]
    return [list(csv.reader(io.StringIO(text, newline=""), **dialect)) for text in texts]


class CsvTest(JobTest):
    def mrsubmit(self, verb, *arguments, code=0):
        options = ["--local=1", "--max-attempts=1", "-o", "out", "--overwrite", "--json"]
        self.report = self.command(["mrsubmit", verb, *arguments, *options], code) + self.errors

    def cat(self, *arguments, code=0):
        lines = self.command(["mrsubmit", "cat", *arguments], code).split("\n")[:-1]
        return [list(json.loads(line).values()) for line in lines]

    def warns(self, option):
        return option in self.command(["mrsubmit", "counters", "last", "--json"])


class Escapes(CsvTest):
    def test_what_spark_writes(self):
        lines = [f"{index};{field}\n" for index, field in enumerate(SPARK.values())]
        self.write("in.csv", 'id;"a\\"b\\\\"\n' + "".join(lines))
        rows = [list(row) for row in enumerate(SPARK)]
        self.assertEqual(self.cat("in.csv", *ESCAPE, "--where", "id>=0"), rows)
        self.assertEqual(self.cat("in.csv", *ESCAPE, "--columns", 'id,a"b\\'), rows)
        self.command(["mrsubmit", "test", FORMATS + ":CopiedCells", "in.csv", *ESCAPE])
        self.mrsubmit("make", "shuffle", "in.csv", *ESCAPE)
        self.assertCountEqual(self.cat("out"), rows)

    def test_the_command_test_names_the_line_of_the_file(self):
        self.write("in.csv", 'id,text\n1,"\\\\"\nshort\n')
        report = self.command(["mrsubmit", "test", FORMATS + ":CopiedCells", "in.csv", *ESCAPE], 1)
        self.assertIn("in.csv line 3, byte 15", report)

    def test_random_rows_of_the_csv_module(self):
        draw = random.Random(1)
        rows = [
            [f"r{index}", "".join(draw.choices('a,;""\\\\\n\r ', k=draw.randrange(12)))]
            for index in range(20000)
        ]
        text = io.StringIO()
        writer = csv.writer(text, escapechar="\\", doublequote=False, quoting=csv.QUOTE_ALL)
        # Before Python 3.10, the module does not escape its escape character.
        backslash = "\\" if sys.version_info >= (3, 10) else "\\\\"
        writer.writerow(["id", "text"])
        writer.writerows([name, value.replace("\\", backslash)] for name, value in rows)
        self.write("in.csv", text.getvalue())
        self.write("in.csv.gz", gzip.compress(text.getvalue()[:-2].encode()))
        self.job('columns = "all"\ndef map(self, row): yield dict(row)')
        self.submit("in.csv", "in.csv.gz", *ESCAPE, "--split-size", "30011")
        self.assertCountEqual(map(tuple, self.cat("out")), map(tuple, rows * 2))
        # The second filter must not remove escapes again.
        marks = FORMATS + ":Marks"
        self.mrsubmit("run", marks, "in.csv.gz", *ESCAPE, "--then", marks)
        self.assertTrue(parts()[0][1:] == [[*row, row[1]] for row in rows])

    def test_errors_and_warnings_name_the_option(self):
        for field in (r'"a\"b"', r'"\""', r'"x\",y"', '"a\\"\nb"', '"\n\\"b"', r'"a,\\"'):
            with self.subTest(field):
                self.write("in.csv", f"id,text\n1,{field}\n")
                is_silent = field == r'"a,\\"'
                self.cat("in.csv", "--columns", "text", code=0 if is_silent else REFUSED)
                self.assertIn("--csv-escape", self.errors)
        self.write("standard.csv", 'id,text\n1,"\\\\host\\dir\\"\n')
        for arguments in (["in.csv"], ["in.csv", "--csv-escape", '"'], ["standard.csv"]):
            self.mrsubmit("run", FORMATS + ":CopiedCells", *arguments)
            self.assertEqual(self.warns("--csv-escape"), arguments == ["in.csv"])


class Formulas(CsvTest):
    PLAIN = ("tea", "a=b", "a,=b", 'a",=b', "-5", "-1.5e-3", "-")
    FORMULAS = ("=1+1", "+A1", "-1+2", "@SUM(A1,A2)", " \t=1", '="a"', "-1,2+A1")
    ESCAPED = (*PLAIN, *("'" + text for text in FORMULAS))
    OPTION = ("--csv-formulas", "escape")

    def setUp(self):
        super().setUp()
        for name, texts in (("in.csv", self.PLAIN + self.FORMULAS), ("plain.csv", self.PLAIN)):
            with open(name, "w", newline="") as file:
                csv.writer(file).writerows([("n", "text"), *((-1, text) for text in texts)])

    def assert_texts(self, texts, pattern="part-*"):
        cells = [row[-1] for part in parts(pattern) for row in part]
        self.assertCountEqual([cell for cell in cells if cell not in ("text", "mark")], texts)

    def test_each_writer(self):
        for job in (
            ("run", FORMATS + ":Marks"),
            ("run", FORMATS + ":CopiedCells"),
            ("make", "shuffle", "--output-format", "csv"),
        ):
            for arguments, texts in (
                (["plain.csv"], self.PLAIN),
                (["in.csv"], self.PLAIN + self.FORMULAS),
                (["in.csv", "--csv-formulas", "keep"], self.PLAIN + self.FORMULAS),
                (["in.csv", *self.OPTION], self.ESCAPED),
            ):
                with self.subTest(job=job, arguments=arguments):
                    self.mrsubmit(*job, *arguments)
                    self.assert_texts(texts)
                    self.assertEqual(self.warns("--csv-formulas"), arguments == ["in.csv"])

    def test_copied_rows_change_in_no_other_way(self):
        self.write("in.csv", '=n;text\r\n-1,5;=1\r\n5" pipe;"a\n=b;=c"\r\n"@a";a,=b')
        self.job('columns = ["text"]\ndef keep(self, row): return True')
        self.submit("in.csv", *self.OPTION)
        self.assertEqual(
            self.command(["mrsubmit", "cat", "out"]),
            '\'=n;text\r\n-1,5;\'=1\r\n5" pipe;"a\n=b;=c"\r\n"\'@a";a,=b',
        )

    def test_partitions_and_rewritten_parts(self):
        self.write("in.txt", "=a\n=b\n")
        self.job('def map(self, line): yield {"p": 1, line: line}')
        options = ("--output-format=csv", "--partition-by=p", "--split-lines=1")
        self.submit("in.txt", *options, *self.OPTION)
        rows = [dict(zip(*part)) for part in parts("p=1/part-*")]
        self.assertCountEqual(rows, [{"'=a": "'=a", "'=b": ""}, {"'=a": "", "'=b": "'=b"}])
        columns = json.loads(Path("out/_SUCCESS").read_text())["tables"]["part"]["columns"]
        self.assertCountEqual([column["name"] for column in columns], ["p", "'=a", "'=b"])

    def test_later_stages_get_the_original_text(self):
        then = ("--then", FORMATS + ":Marks", "--keep-stages")
        self.mrsubmit("run", FORMATS + ":Marks", "in.csv", *then, *self.OPTION)
        self.assert_texts(self.PLAIN + self.FORMULAS, "_stage1/part-*")
        self.assert_texts(self.ESCAPED)

    def test_a_job_that_cannot_escape_is_refused(self):
        self.mrsubmit("stream", "--map=cat", "--reduce=none", "in.csv", *self.OPTION, code=REFUSED)
        self.assertIn("--csv-formulas escape would have no effect", self.report)


if __name__ == "__main__":
    unittest.main()
