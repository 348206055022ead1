"""Runs jobs in the engine and with --inline, for the tests in this folder."""

import json
import os
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path


class JobTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(directory.name)
        os.environ["XDG_STATE_HOME"] = directory.name + "/state"  # the first job is L1

    def write(self, name, content):
        path = Path(name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())

    def job(self, body, before=""):
        """Writes job.py. The body of its class begins in line 3, unless there is code before it."""
        self.write(
            "job.py",
            "import json, os, millrace\n"
            + textwrap.dedent(before)
            + "class J(millrace.Job):\n"
            + textwrap.indent(textwrap.dedent(body).strip("\n"), "    ")
            + "\nJ.main()\n",
        )

    def command(self, words, code=0, **options):
        """Returns the standard output. self.errors gets the standard error."""
        done = subprocess.run(words, capture_output=True, timeout=120, check=False, **options)
        self.errors = done.stderr.decode(errors="replace")
        output = done.stdout.decode(errors="surrogateescape")
        self.assertEqual(done.returncode, code, output[-2000:] + self.errors[-4000:])
        return output

    def submit(self, *arguments, attempts=1, slots=1, code=0):
        options = [f"--local={slots}", f"--max-attempts={attempts}", "-o", "out", "--overwrite"]
        output = self.command([sys.executable, "job.py", *options, *arguments], code)
        self.report = output + self.errors

    def engine(self, *arguments, **options):
        """The lines of the output."""
        self.submit(*arguments, **options)
        return self.command(["mrsubmit", "cat", "out"]).split("\n")[:-1]

    def inline(self, *arguments, **options):
        words = [sys.executable, "job.py", "--inline", *arguments]
        return self.command(words, **options).split("\n")[:-1]

    def both(self, *arguments):
        """The lines on which the engine and --inline agree."""
        lines = self.engine(*arguments)
        self.assertEqual(sorted(self.inline(*arguments)), sorted(lines))
        return lines

    def both_rows(self, *arguments):
        rows = [json.loads(line) for line in self.engine(*arguments)]
        self.assertCountEqual([json.loads(line) for line in self.inline(*arguments)], rows)
        return rows

    def fails(self, *arguments, **options):
        """Returns the report without the lines about progress."""
        self.submit(*arguments, code=1, **options)
        return self.report[self.report.rindex(" failed in ") :]

    def line(self, report, label):
        lines = [line for line in report.split("\n") if line.startswith(f"  {label} ")]
        return lines[0] if lines else ""
