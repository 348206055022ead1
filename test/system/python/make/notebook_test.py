"""A real notebook in a real kernel, twice: only a class that has changed runs a new job."""

import ast
from pathlib import Path

import nbclient
import nbformat

JOBS = """
import millrace, helper
SKIPPED = {"a", "an", "the", "of", "and"}

class Words(millrace.Job):
    def map(self, line):%s
        for word in helper.words(line):
            if word not in SKIPPED and word not in {"or", "nor", "but"}:
                yield word, 1
    reduce = millrace.Sum

class Lengths(millrace.Job):
    def map(self, line):
        yield len(line), 1
    reduce = millrace.Sum
"""
FIRST, CHANGED = JOBS % "", JOBS % "\n        line = line.lower()"
RUN = """
results = [millrace.make(job, "in.txt", job.__name__, local=1) for job in (Words, Lengths)]
[(not each.up_to_date, dict(each.to_pandas().values.tolist())) for each in results]
"""
FAIL = """
class Broken(millrace.Job):
    def map(self, line):
        yield int(line), 1
millrace.make(Broken, "in.txt", "broken", local=1, max_attempts=1)
"""


def run(*sources):
    """Returns the outputs of each cell."""
    notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(s) for s in sources])
    client = nbclient.NotebookClient(notebook, timeout=100, allow_error_names=["JobFailed"])
    return [cell.outputs for cell in client.execute().cells]


def check(outputs, expected):
    assert ast.literal_eval(outputs[-1].data["text/plain"]) == expected, outputs


Path("in.txt").write_text("Tea and tea\nthe milk\n")
Path("helper.py").write_text("def words(line): return line.split()\n")
mixed, lower, lengths = {"Tea": 1, "tea": 1, "milk": 1}, {"tea": 2, "milk": 1}, {11: 1, 8: 1}

cells = run(FIRST, RUN, FIRST, RUN, CHANGED, RUN, FAIL)
check(cells[1], [(True, mixed), (True, lengths)])
check(cells[3], [(False, mixed), (False, lengths)])
check(cells[5], [(True, lower), (False, lengths)])
# Each make() call has one display output, in which the report has replaced the progress.
assert [each.output_type for each in cells[1]] == ["display_data"] * 2 + ["execute_result"], cells[
    1
]
assert "Words succeeded" in cells[1][0].data["text/html"], cells[1]
assert "is up to date" in cells[3][0].data["text/plain"], cells[3]
report = cells[6][-1].evalue
assert "ValueError" in report and "yield int(line), 1" in report and "Tea and tea" in report, report

# Another kernel, with other cells before. Then a module of the notebook's directory changes, which
# has no effect on the notebook, and so none on its jobs, until it is reloaded.
edit = 'open("helper.py", "w").write("def words(line): return line.split()[:1]")'
reload = "import importlib; importlib.reload(helper);"
cells = run("import pandas", CHANGED, RUN, edit, RUN, reload, RUN)
check(cells[2], [(False, lower), (False, lengths)])
check(cells[4], [(True, lower), (False, lengths)])
check(cells[6], [(True, {"tea": 1}), (False, lengths)])
