"""The row local_plan: what mrsubmit needs to plan a job for very many local files."""

import os
import subprocess
from pathlib import Path

from clusters import Millrace, running
from jobs import Bench, expect, figure
from processes import Word

FILES_PER_DIRECTORY = 1000


def write_partitions(root: Path, files: int) -> Path:
    for number in range(files):
        directory = root / f"day={number // FILES_PER_DIRECTORY:04}"
        if number % FILES_PER_DIRECTORY == 0:
            directory.mkdir(parents=True)
        (directory / f"part-{number:07}.txt").write_text(f"{number}\n")
    return root


def usage_of(output: Path, *command: Word) -> tuple[float, float]:
    """Runs a command that must succeed. Returns its CPU seconds and its peak memory in MB."""
    with output.open("wb") as file:
        process = subprocess.Popen([str(word) for word in command], stdout=file)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    expect(process.returncode == 0, f"the exit code of {command[0]}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6


def local_plan(bench: Bench) -> None:
    """`--given files=DIRECTORY` reuses a tree that has `local_files` files."""
    count = bench.settings.local_files
    files = bench.given.get("files") or write_partitions(bench.work / "files", count)
    listing, plan = bench.work / "list", bench.work / "plan"
    # -size makes find look up each file, as any planner must. Its first run fills the caches.
    for _ in range(2):
        find_s, _ = usage_of(listing, "find", files, "-type", "f", "-size", "+0")
    variants: dict[str, list[Word]] = {
        "a directory": [files],
        "--input-list": ["--input-list", listing],
        "--reuse": [files, "--reuse"],
    }
    with running(Millrace(bench.work / "cluster"), workers=0) as cluster:
        submit = "mrsubmit", "--no-config", "-c", cluster.endpoint, "run", "wordcount"
        options = "-o", bench.work / "out", "--overwrite", "--dry-run", "--expect-slots=100"
        for name, inputs in variants.items():
            cpu_s, peak_mb = usage_of(plan, *submit, *inputs, *options)
            expect(f" in {count} file" in plan.read_text(), f"the number of files, with {name}")
            figure(f"CPU time, {count} files, {name}", "s", cpu_s, "find", find_s)
            figure(f"peak memory, {count} files, {name}", "MB", peak_mb)
