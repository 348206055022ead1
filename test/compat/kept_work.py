"""What interrupted jobs leave: finished tasks, and map outputs in copies and merged runs.

The job Stamped writes each line with the build that has mapped it. So its output shows whether a
later build has used the release's work, or has silently repeated it.
"""

import json
import re
import signal
import sys

import python_jobs
from datasets import PLUGIN
from notes import checksums
from tables import rows_of
from world import ROOT, RUN, Refused, until, write

KEPT, STATE, HISTORY = "stored/kept", "stored/copy-state", "stored/merged-history"
MAPS = 6  # besides the one that waits or fails; enough for a merged run


def stamped(name, inputs):
    return f"{PLUGIN}:Stamped {inputs} -P upgraded=@/run/upgraded-{name} --backup off"


def upgrade(name):
    (RUN / f"upgraded-{name}").touch()


def local_job(output):
    pipeline = "plugins/datasets/kept.toml in/lines in/last/wait.txt"
    return f"mrsubmit make --local=2 {pipeline} -o {KEPT}/{output}"


PYTHON_JOB = [sys.executable, "plugins/python-stored/interrupted.py"]
COPIED = {
    "beside": "--copy-maps on",
    "elsewhere": f"--copy-maps on --copy-dir {STATE}-copies",
    "drained": "--copy-maps auto --skip-damaged-files in/flawed/cut.jsonl.gz",
}


def inputs():
    for number in range(MAPS):
        write(f"in/lines/{number}.txt", f"line {number}\n")
    write("in/last/wait.txt", "WAIT\n")
    write("in/last/fail.txt", "FAIL\n")


def interrupt(sh, line, output):
    client = sh.start(line, output)
    results = ROOT / KEPT / output / ".millrace/kept"
    until(
        "kept tasks", lambda: client.require_alive() and len([*results.glob("*/*.result")]) == MAPS
    )
    client.stop(signal.SIGINT)


def store_tasks(sh):
    for output in ("local", "abandoned"):
        interrupt(sh, local_job(output), output)
    sh.env.update(python_jobs.search(sh))
    interrupt(sh, PYTHON_JOB, "python")


def store_copies(sh):
    (ROOT / f"{STATE}-copies").mkdir()
    coordinator = sh.coordinator(f"--state-dir {STATE} --worker-timeout 60s")
    worker = sh.worker("w1", "--scratch %/scratch", slots=len(COPIED) + 1)
    for name, options in COPIED.items():
        job = f"{stamped('copies', 'in/lines in/last/wait.txt')} --task-per-split -r 2 {options}"
        sh.must(f"mrsubmit run --detach {job} -n {name} -o {STATE}-out/{name}")

    def all_have(count):
        jobs = json.loads(sh.must("mrsubmit ls --json"))["jobs"]
        status = (sh.must(f"mrsubmit status {j['id']} --json") for j in jobs if j["name"] in COPIED)
        return all(count(json.loads(text)) == MAPS for text in status)

    until("the maps", lambda: all_have(lambda job: job["phases"]["map"]["done"]))
    sh.must("mrsubmit drain w1")
    until("their copies", lambda: all_have(lambda job: job["copied_maps"]))
    coordinator.stop()
    worker.stop(signal.SIGKILL)


def store_merged_run(sh):
    """The history keeps the map outputs of a local run whose reduce has failed."""
    sh.env["XDG_STATE_HOME"] = f"{ROOT}/{HISTORY}"
    job = stamped("merged", "in/lines in/last/fail.txt")
    client = sh.start(
        f"mrsubmit run --local=1 {job} -P gate=@/run/merged --task-per-split -r 32 "
        "--max-attempts 1 -o %/unused",
        "merged",
    )

    def is_merged():
        return sum(path.stat().st_nlink > 1 for path in sh.dir.rglob("*.run")) > MAPS

    until("a merged run", lambda: client.require_alive() and is_merged())
    (RUN / "merged").touch()
    client.process.wait()


def store(sh):
    store_tasks(sh)
    store_copies(sh)
    store_merged_run(sh)


def require_reuse(notes, name):
    """freeze must not record a run that has repeated all maps: it would accept any later build."""
    if notes.expected is None and "line 0\trelease" not in notes.seen.get(name, {}).get("same", ()):
        raise Refused(f"{name}: the release does not use its own work")


def tasks(sh, notes):
    # Unpacking has changed the parts after their receipt, which makes them count as touched.
    receipt = ROOT / KEPT / "local/_work/lines/_SUCCESS"
    receipt.chmod(receipt.stat().st_mode)

    def rows_and_remains(output):
        def keep(text):
            out = f"{KEPT}/{output}"
            return {"same": rows_of(sh, out)(text)["same"] + checksums(f"{out}/.millrace")}

        return keep

    name = "stored finished tasks"
    upgrade("local")
    notes.command(sh, f"{name}: are used", local_job("local"), keep=rows_and_remains("local"))
    require_reuse(notes, f"{name}: are used")
    sh.coordinator("--worker-timeout 60s")  # gc asks the one that the shell names
    notes.command(
        sh,
        f"{name}: gc removes them",
        f"mrsubmit gc {KEPT}/abandoned",
        keep=lambda _: {"same": checksums(f"{KEPT}/abandoned/.millrace")},
    )
    # The module is a part of the recipe, so a later build may run these tasks again.
    upgrade("python")
    notes.command(
        sh,
        f"{name}: a Python job continues",
        PYTHON_JOB,
        keep=rows_and_remains("python"),
        env=python_jobs.search(sh),
    )


def copies(sh, notes):
    name = "stored copies of map outputs"

    def start():
        # The tasks that were running start again after one worker timeout.
        return sh.coordinator(f"--state-dir {STATE} --worker-timeout 8s")

    if not notes.step(f"{name}: the state opens", start, name):
        return
    upgrade("copies")
    sh.worker("w2")
    ids = {j["name"]: j["id"] for j in json.loads(sh.must("mrsubmit ls --json"))["jobs"]}
    for job in COPIED:
        line = f"mrsubmit wait {ids[job]} --timeout 5m"
        notes.command(sh, f"{name}: {job}", line, keep=rows_of(sh, f"{STATE}-out/{job}"))
        require_reuse(notes, f"{name}: {job}")
    left = checksums(f"{STATE}-copies") + [
        line for line in checksums(f"{STATE}-out") if ".millrace" in line
    ]
    notes.note(f"{name}: are removed", same=left)
    receipt = json.loads((ROOT / f"{STATE}-out/drained/_SUCCESS").read_text())
    notes.note(
        f"{name}: a damaged input",
        has=re.findall(r"cut\.jsonl\.gz", json.dumps(receipt["damaged_files"])),
    )
    notes.command(
        sh,
        f"{name}: events",
        f"mrsubmit events {ids['beside']} --json",
        keep=lambda out: {"has": sorted(set(re.findall("outputs_copied", out)))},
    )


def merged_run(sh, notes):
    sh.env["XDG_STATE_HOME"] = f"{ROOT}/{HISTORY}"
    (RUN / "merged").touch()
    (log,) = (ROOT / HISTORY).rglob("r*.log")  # only the reduce that has failed wrote one
    notes.command(
        sh,
        "stored merged run: replay",
        f"mrsubmit replay L1-{log.stem} --json",
        1,
        lambda out: {"same": [json.loads(out)["verdict"]]},
    )


PROBES = (tasks, copies, merged_run)
