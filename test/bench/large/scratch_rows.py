"""The row scratch_peak, which checks the calculation's formula for scratch space."""

import contextlib
import os
from pathlib import Path

from clusters import Job, Millrace, running
from jobs import Bench, check_sorted, figure, generate_records, measure
from page import reduce_scratch

# With this little memory, a reduce keeps its segments on disk and merges them in several passes.
OPTIONS = "--task-memory=8Mi", "--backup=off"
MAPS = 100


def used_bytes(directory: Path) -> int:
    """Counts a file with several hard links once."""
    sizes = {}
    for parent, _, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                stat = os.lstat(os.path.join(parent, name))
                sizes[stat.st_ino] = stat.st_size
    return sum(sizes.values())


def scratch_peak(bench: Bench) -> None:
    size_mb, workers = bench.settings.sort_mb, bench.settings.workers
    records, output = bench.work / "in", bench.work / "out"
    generate_records(records, size_mb * 10**6)
    reduces = 3 * workers  # as in the calculation, about three for each slot
    shape = f"--reducers={reduces}", f"--split-size={size_mb * 10**6 // MAPS}"
    cluster = Millrace(bench.work / "cluster", tls=False, worker_options=["--map-memory=0"])
    peaks = [0] * workers

    def start() -> Job:
        has_succeeded = cluster.submit("run", "terasort", records, "-o", output, *shape, *OPTIONS)

        def sample() -> bool:
            for number, peak in enumerate(peaks):
                peaks[number] = max(peak, used_bytes(cluster.directory / f"worker{number}"))
            return has_succeeded()

        return sample

    with running(cluster, workers):
        measure(cluster, start, bench.settings.limit_s)
    check_sorted(output, records)
    calculated_mb = size_mb / workers + reduce_scratch(size_mb / reduces, workers)
    work = f"mean peak of {workers} workers, sort of {size_mb} MB"
    figure(work, "MB", sum(peaks) / workers / 10**6, "calculated bound", calculated_mb)
