"""Map outputs with blocks by column, the values of Python jobs, and the items of Python steps.

As in failed_jobs.py, each row has the run that has mapped it, "first" or "next". So a result shows
whether a later build has read the release's files, or has silently repeated their tasks.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import struct
import sys
from pathlib import Path
from unittest import mock

import python_jobs
import saved_calls
from failed_jobs import FINISHED, Case, require_first_rows, send_signal
from notes import Notes
from strict_jobs import PLUGIN, ZONE
from world import ROOT, Refused, Shell, until

COLUMNS, VALUES = ROOT / "stored/columns", ROOT / "stored/values"
STATE, SCRATCH = COLUMNS / "state", COLUMNS / "scratch"
READINGS = f"run {PLUGIN}:Readings range://6 -P case=CASE -r 1 --shuffle-codec lz4"
COPIES = f"{READINGS} --copy-maps on"

# From worker/run/FORMAT.md: the magic, the codec and the stored bytes of a block.
BLOCK_HEADER = struct.Struct("<4sB15xI16x")
BY_COLUMN, COLUMNS_VERSION = 3, 1


def count_column_blocks(file: Path) -> int:
    """The blocks by column in a run file; 0 for any other file."""
    data, offset, count = file.read_bytes(), 0, 0
    while data.startswith(b"MRB1", offset):
        _, codec, size = BLOCK_HEADER.unpack_from(data, offset)
        offset += BLOCK_HEADER.size
        count += codec == BY_COLUMN and data[offset] == COLUMNS_VERSION
        offset += size
    return count


def require_column_blocks(directory: Path) -> None:
    """A map chooses its own layout, so freeze must prove that the corpus has this one."""
    count = sum(count_column_blocks(path) for path in directory.rglob("*") if path.is_file())
    if count < FINISHED:
        raise Refused(f"{directory} has {count} blocks by column, but each map must write one")


def python_job(case: str) -> list[str]:
    return [sys.executable, "plugins/python-stored/values.py", case]


def count_copied_maps(output: Path) -> int:
    """A copy's note has a result for each map, after a line with the result's length."""
    count = 0
    for folder, _, names in os.walk(output):  # it ignores folders that vanish
        for note in (Path(folder, name) for name in names if name.endswith(".maps")):
            rest = note.read_bytes()
            while rest:
                length, _, rest = rest.partition(b"\n")
                count += len(rest) >= int(length)
                rest = rest[int(length) :]
    return count


def fail_with_copies(sh: Shell, case: str) -> None:
    """Copies are written in the background, so the job must not fail before they exist."""
    client = sh.start(python_job(case), case)
    until(
        f"the copies of {case}",
        lambda: client.require_alive() and count_copied_maps(VALUES / case) == FINISHED,
    )
    send_signal(case, "fail")
    until(f"the end of {case}", lambda: client.process.poll() is not None)
    if client.stop() != 1:
        raise Refused(f"{case} should have failed: {client.said()}")


def store_python_work(sh: Shell) -> None:
    send_signal("finished", "pass")
    sh.must(python_job("finished"))
    fail_with_copies(sh, "unfinished")
    # Only these two keep their plugin in the history, because each plugin adds 0.5 MB to a corpus.
    with mock.patch.dict(sh.env, saved_calls.HISTORY):
        fail_with_copies(sh, "copied")
        send_signal("items", "fail")
        sh.must(python_job("items"), 1)


def store(sh: Shell) -> None:
    sh.env.update(python_jobs.search(sh), **ZONE)
    store_python_work(sh)

    coordinator = sh.coordinator(f"--state-dir {STATE} --worker-timeout 60s")
    worker = sh.worker("w1", f"--scratch {SCRATCH} --map-memory off", slots=3)
    sh.must(f"{Case(sh, COLUMNS / 'column-outputs', READINGS).line} --detach")
    sh.must(python_job("shuffled"))

    def has_finished_maps(job: str) -> bool:
        status = sh.run(f"mrsubmit status {job} --json")
        return status.code == 0 and json.loads(status.out)["phases"]["map"]["done"] == FINISHED

    until("the maps", lambda: has_finished_maps("j1") and has_finished_maps("j2"))
    coordinator.stop()
    worker.stop(signal.SIGKILL)
    require_column_blocks(SCRATCH)
    # These are further copies of the plugins and of their shipped files, which the state has.
    for job_files in SCRATCH.glob("tmp/*"):
        shutil.rmtree(job_files)
    for plugin in SCRATCH.glob("plugins/*"):
        plugin.unlink()

    sh.coordinator("--worker-timeout 60s", "second")
    sh.worker("w2", "--scratch %/scratch")
    Case(sh, COLUMNS / "column-copies", COPIES).fail()
    require_column_blocks(COLUMNS / "column-copies")


def copies(sh: Shell, notes: Notes) -> None:
    sh.coordinator("--worker-timeout 60s")
    sh.worker("w1")
    Case(sh, COLUMNS / "column-copies", COPIES).run_next(notes, "stored blocks by column: copies")


def running_jobs(sh: Shell, notes: Notes) -> None:
    """The worker serves the map outputs in its scratch directory again."""
    name = "stored map outputs"

    def start() -> None:
        sh.coordinator(f"--state-dir {STATE} --worker-timeout 8s")
        sh.worker("w1", f"--scratch {SCRATCH}")

    def wait(label: str, job: str, output: Path) -> None:
        notes.command(
            sh,
            f"{name}: {label}",
            f"mrsubmit wait {job} --timeout 5m",
            keep=lambda _: {"same": sorted(sh.must(f"mrsubmit cat {output}").splitlines())},
        )
        require_first_rows(notes, f"{name}: {label}")

    for case in ("column-outputs", "shuffled"):
        send_signal(case, "next")
    if not notes.step(f"{name}: the state and the scratch directory open", start, name):
        return
    wait("blocks by column", "j1", COLUMNS / "column-outputs/out")
    if saved_calls.has_stored_python(sh, notes, f"{name}: Python values"):
        wait("Python values", "j2", VALUES / "shuffled")


def python_work(sh: Shell, notes: Notes) -> None:
    sh.env.update(python_jobs.search(sh), **ZONE, **saved_calls.HISTORY)

    # The module is a part of the recipe, so a later build may run the steps again.
    name = "stored Python steps"
    notes.command(sh, f"{name}: cat", f"mrsubmit cat {VALUES}/finished", keep="has")
    notes.command(sh, f"{name}: verify", f"mrsubmit verify {VALUES}/finished")
    send_signal("finished", "pass")
    line = python_job("finished")
    notes.command(
        sh, f"{name}: make() accepts them", line, keep=lambda out: {"same": out.splitlines()[1:]}
    )
    notes.command(sh, f"{name}: make() again", line, keep="same")

    # A build with another encoding may repeat the maps, but must not misread their copies.
    for case, name in (
        ("unfinished", "stored Python steps: unfinished ones continue"),
        ("copied", "stored Python values: a job with copies continues"),
    ):
        send_signal(case, "next")
        if notes.command(sh, name, python_job(case), keep="same"):
            require_first_rows(notes, name)
            rows = [re.sub("'(first|next)'", "RUN", row) for row in notes.seen[name]["same"]]
            notes.note(name, code=0, same=rows)

    name = "stored Python items: finished parts are used"
    if saved_calls.has_same_interpreter(notes, name):
        send_signal("items", "next")
        notes.command(sh, name, python_job("items"), keep="same")
        require_first_rows(notes, name)


WORK = [(running_jobs,), (copies,), (python_work,)]
