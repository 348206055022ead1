"""The rows of test/bench/segment_bench.cc, which checks what it fetches."""

import json
from typing import Any

from jobs import Bench, figure
from processes import Word, run

MB = 1_000_000


def segment_bench(bench: Bench, *arguments: Word) -> Any:
    return json.loads(run("segment_bench", *arguments, env={"TMPDIR": str(bench.work)}))


def segment_cost(bench: Bench) -> None:
    outputs, reduces = bench.settings.segment_outputs, bench.settings.segment_reduces
    cost = segment_bench(bench, "cost", outputs, reduces)
    figure(f"CPU time per segment, {outputs} maps x {reduces} reduces", "s", cost["cpu_us"] / 1e6)
    figure("of which merging", "s", cost["merge_cpu_us"] / 1e6)
    figure("CPU time to merge 1 GB", "s", cost["merge_cpu_s_per_gb"])
    figure("overhead in reads and messages", "B", cost["overhead_bytes"])


def slow_disk(bench: Bench) -> None:
    readers, delay_ms = bench.settings.readers, bench.settings.disk_delay_ms
    rates = segment_bench(bench, "slow-disk", readers, delay_ms)
    together, alone = rates["all_bytes_per_s"] / MB, rates["one_bytes_per_s"] / MB
    figure(f"{readers} readers, {delay_ms} ms for each read", "MB/s", together, "one reader", alone)
