"""The rows in which workers are replaced in turn: churn and churn_peers.

The tasks sleep, so the figures hardly depend on the machine, and several clusters can run at once.
"""

import shlex
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from clusters import Cluster, Millrace, Stream, running
from jobs import Bench, Outcome, check_lines, figure, measure
from peer_clusters import Dask, Spark
from processes import BenchError, kill_group
from settings import Settings

MAPS_PER_WORKER = 10
REDUCES_PER_WORKER = 5
KEYS = 300
# After its notice period, a worker has this long to exit before it is killed.
EXIT_TIME_S = 0.5


@dataclass(frozen=True)
class Churned:
    outcome: Outcome
    runs_per_map: float
    life_s: float  # measured, because a busy machine starts workers late


MEASURES: list[tuple[str, str, Callable[[Churned], float]]] = [
    ("runs for each map", "runs", lambda one: one.runs_per_map),
    ("wall time", "s", lambda one: one.outcome.wall_s),
    ("life of a worker", "s", lambda one: one.life_s),
]


class Replacer:
    """Replaces the oldest worker at intervals, from the start of the first map on.

    The old worker gets its signal when the new one is ready. The new one is started as much earlier
    as the last one has needed, so the time that an engine takes to start a worker costs it nothing.
    """

    def __init__(self, cluster: Cluster, settings: Settings, kill: bool) -> None:
        self._cluster, self._settings, self._kill = cluster, settings, kill
        self._stopped = threading.Event()
        self._replaced = 0
        self._elapsed_s = 0.0

    def run(self, runs: Path, start_up_s: float) -> None:
        while runs.stat().st_size == 0:
            if self._stopped.wait(0.01):
                return
        interval_s = self._settings.life_s / self._settings.workers
        began = time.monotonic()
        due = began + interval_s
        while not self._stopped.wait(due - start_up_s - time.monotonic()):
            before = time.monotonic()
            self._cluster.add_workers(1)
            start_up_s = time.monotonic() - before
            # A worker that was quicker than the last one must not shorten the life of another.
            if self._stopped.wait(due - time.monotonic()):
                return
            self._remove_oldest()
            self._elapsed_s = time.monotonic() - began
            due = time.monotonic() + interval_s

    def _remove_oldest(self) -> None:
        worker = self._cluster.workers[self._replaced]
        self._replaced += 1
        if self._kill:
            kill_group(worker)
        else:
            worker.send_signal(self._cluster.notice_signal)
            threading.Timer(self._settings.notice_s + EXIT_TIME_S, kill_group, [worker]).start()

    def stop(self) -> None:
        self._stopped.set()

    @property
    def life_s(self) -> float:
        return self._elapsed_s / self._replaced * self._settings.workers if self._replaced else 0


def make_job(directory: Path, runs: Path, settings: Settings) -> tuple[Stream, list[str]]:
    """Returns a job whose maps each add a byte to `runs`, and the lines of its result."""
    directory.mkdir()
    runs.touch()
    lines = []
    for number in range(MAPS_PER_WORKER * settings.workers):
        lines += [f"{key}\t{number}" for key in range(KEYS)]
        (directory / str(number)).write_text("\n".join([*lines[-KEYS:], ""]))
    job = Stream(
        directory,
        f"echo >>{shlex.quote(str(runs))}; sleep {settings.phase_s / MAPS_PER_WORKER}; cat",
        f"sleep {settings.phase_s / REDUCES_PER_WORKER}; cat",
        REDUCES_PER_WORKER * settings.workers,
    )
    return job, lines


def run_with_churn(cluster: Cluster, settings: Settings, kill: bool) -> Churned:
    runs, output = cluster.directory / "runs", cluster.directory / "out"
    job, expected = make_job(cluster.directory / "in", runs, settings)
    replacer = Replacer(cluster, settings, kill)
    with running(cluster, workers=0), ThreadPoolExecutor() as background:
        for _ in range(settings.workers):
            before = time.monotonic()
            cluster.add_workers(1)
            start_up_s = time.monotonic() - before
        replacing = background.submit(replacer.run, runs, start_up_s)
        try:
            outcome = measure(cluster, lambda: cluster.stream(output, job), settings.limit_s)
        except BenchError as error:
            raise BenchError(f"{error}; its maps ran {runs.stat().st_size} times") from None
        finally:
            replacer.stop()
        runs_per_map = runs.stat().st_size / (MAPS_PER_WORKER * settings.workers)
        replacing.result()
    if not outcome.trouble:
        check_lines(output, expected)
    if isinstance(cluster, Spark) and not kill:
        print(f"Spark has migrated {cluster.migrated_outputs()} map outputs", file=sys.stderr)
    return Churned(outcome, runs_per_map, replacer.life_s)


def run_together(settings: Settings, clusters: list[tuple[Cluster, bool]]) -> list[Churned]:
    """Runs the clusters concurrently. A cluster's flag says to kill its workers without notice."""
    with ThreadPoolExecutor(len(clusters)) as threads:
        results = [threads.submit(run_with_churn, one, settings, kill) for one, kill in clusters]
        return [result.result() for result in results]


def our_cluster(directory: Path, settings: Settings) -> Millrace:
    return Millrace(
        directory,
        coordinator_options=["--worker-timeout=2s"],
        worker_options=[f"--drain-timeout={settings.notice_s}s"],
    )


def churn(bench: Bench) -> None:
    signals = {"SIGTERM": False, "SIGKILL": True}
    clusters: list[tuple[Cluster, bool]] = [
        (our_cluster(bench.work / name, bench.settings), kill) for name, kill in signals.items()
    ]
    for name, result in zip(signals, run_together(bench.settings, clusters)):
        figure(f"{name}: runs for each map", "runs", result.runs_per_map)
        figure(f"{name}: wall time", "s", result.outcome.wall_s)


def churn_peers(bench: Bench) -> None:
    settings = bench.settings
    for name, kill in (("with notice", False), ("killed", True)):
        work = bench.work / name.split()[-1]
        work.mkdir()
        clusters: list[Cluster] = [our_cluster(work / "millrace", settings)]
        if "spark" in bench.given:
            clusters.append(Spark(work / "spark", bench.given["spark"], notice_s=settings.notice_s))
        if "dask" in bench.given:
            clusters += [Dask(work / way, bench.given["dask"], way) for way in ("p2p", "tasks")]
        ours, *peers = run_together(settings, [(cluster, kill) for cluster in clusters])
        for title, unit, value in MEASURES:
            # A job that has ended at once has run no map, or has lost no worker.
            for peer in filter(value, peers):
                figure(f"{name}: {title}", unit, value(ours), peer.outcome.label, value(peer))
