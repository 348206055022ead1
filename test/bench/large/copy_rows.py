"""The row store_copies: the requests of a job whose map outputs exist only as copies in S3."""

import os
import shlex

from clusters import Millrace, running
from jobs import Bench, expect, figure, generate_records, measure, parts_of
from processes import wait_until
from store import slow_store

RECORD_BYTES = 100


def store_copies(bench: Bench) -> None:
    settings, work = bench.settings, bench.work
    tasks, size = settings.tasks, settings.wide_mb * 10**6
    generate_records(work / "in", size, files=tasks)
    here = shlex.quote(str(work))
    options = (
        f"--reducers={tasks}",
        "--task-per-split",
        "--backup=off",
        "--copy-maps=on",
        "--copy-dir=s3://box/copies",
        f"--map=cat; echo >>{here}/maps",
        f"--reduce=touch {here}/reducing; until [ -e {here}/go ]; do sleep 0.1; done; wc -l",
    )
    with slow_store(work / "store", 0) as store:
        os.environ["AWS_ENDPOINT_URL"] = store.proxy(0, "log=requests")
        log = work / "store/requests"
        cluster = Millrace(work / "cluster", tls=False, worker_options=["--drain-timeout=1s"])
        with running(cluster, 1):
            job = cluster.submit("stream", work / "in", "-o", work / "out", *options)

            def is_copied() -> bool:
                return bool(cluster.ask("workers")["workers"][0]["outputs_held"] == 0)

            is_ready = wait_until(
                lambda: (work / "reducing").exists() and is_copied(), settings.limit_s
            )
            expect(is_ready, "the maps have not been copied")
            cluster.workers[0].terminate()
            cluster.workers[0].wait()
            writing = len(log.read_text().splitlines())
            (work / "go").touch()
            cluster.add_workers(settings.workers)
            measure(cluster, lambda: job, settings.limit_s)
    records = sum(int(part.read_text()) for part in parts_of(work / "out"))
    expect(records == size // RECORD_BYTES, "the number of records")
    expect(len((work / "maps").read_text()) == tasks, "maps ran again")
    title = f"{tasks} maps x {tasks} reduces of {settings.wide_mb} MB"
    figure(f"{title}, all from copies", "requests", len(log.read_text().splitlines()) - writing)
    figure(f"{title}, writing the copies", "requests", writing)
