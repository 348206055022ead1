"""Writes the figures of the performance report: report.py RESULTS PAGE

RESULTS has the JSON of each row that scripts/bench --report has measured. In PAGE, the text between
`<!-- bench: NAME -->` and `<!-- end -->` is replaced. The chart goes beside PAGE.
"""

import json
import re
import sys
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median

# The rows of each table that compares Millrace with peers.
TABLES = {
    "everyday": "csv_groups json_lines json_gzip many_keys long_keys hot_key_join",
    "tables": "table_groups write_numbers table_join pagerank pagerank_shuffle",
    "engines": "word_count sort",
    "corpus": "dedup dedup_short quality paragraphs lines",
    "training": "mix_json mix_parquet embed",
    "python": "python_words python_json python_batches python_join",
    "shuffle": "shuffle",
}
BEST_PEER_ONLY = ("everyday", "tables")
# These peers have one thread, so a ratio of wall times would flatter Millrace.
CPU_ONLY = ("dedup", "dedup_short", "quality", "paragraphs", "lines", "write_numbers")
# The figures without a peer: the row, the start of its name in the JSON, and its name in the page.
LATENCIES = (
    ("tiny_job", "tiny job, run", "a job with one byte of input, `run --local`"),
    ("tiny_job", "tiny job, warm", "the same on a running cluster"),
    ("tiny_job", "tiny job, millrace", "the same from Python, with `millrace.make()`"),
    ("tiny_tasks", r"\d+ maps of one line, 2", "10,000 one-line maps on 2 slots, log on disk"),
    ("control_plane", "no-op", "80,000 no-op tasks on 1,000 simulated workers"),
    ("control_plane", "assignment", "99th percentile of assignment latency, at half load"),
    ("failover", "leader", "from SIGKILL of the leader of three to the next assignment"),
)
# Names for the lines that the script's own table abbreviates.
TITLES = {
    "CPU time of the example": "word count in Python",
    "CPU time with Sum": "word count in Python, with Sum",
    "CPU time with json.loads()": "JSON lines, with json.loads()",
    "CPU time with columns and Sum": "JSON lines, with columns and Sum",
    "CPU time of map_batch()": "adding a Parquet column with map_batch()",
    "CPU time of TPC-H query 3": "TPC-H query 3 with millrace.Join",
    "shuffle over TCP, 8 segments": "shuffle over TCP",
    "the same, encrypted": "shuffle over TLS",
}


@dataclass
class Comparison:
    """The samples of Millrace and of one peer, by measure: wall, processor or memory."""

    row: str
    work: str
    peer: str
    ours: dict[str, list[float]] = field(default_factory=dict)
    theirs: dict[str, list[float]] = field(default_factory=dict)
    ratios: dict[str, float] = field(default_factory=dict)  # as scripts/bench has computed them


def read_comparisons(results: Path, row: str) -> list[Comparison]:
    path = results / f"{row}.json"
    found: dict[tuple[str, str], Comparison] = {}
    for line in json.loads(path.read_text())["rows"] if path.exists() else []:
        if "peer_name" not in line or "thrown away" in line["peer_name"]:
            continue
        work, _, measure = line["work"].rpartition(": ")
        if not work:
            work = TITLES[measure]
            measure = "processor" if measure.startswith("CPU") else "wall"
        if row in CPU_ONLY and measure != "processor":
            continue
        peer = line["peer_name"]
        comparison = found.setdefault((work, peer), Comparison(row, work, peer))
        comparison.ours[measure] = line["ours_samples"]
        comparison.theirs[measure] = line["peer_samples"]
        comparison.ratios[measure] = line["ratio"]
    return list(found.values())


def comparisons_of(results: Path, table: str) -> list[Comparison]:
    chosen = []
    for row in TABLES[table].split():
        found = read_comparisons(results, row)
        if table in BEST_PEER_ONLY and found:
            times = [measure for measure in found[0].ours if measure != "memory"]
            best = [max(found, key=lambda one: one.ratios[measure]) for measure in times]
            found = [one for one in found if one in best]
        chosen += found
    return chosen


def format_value(value: float, unit: str) -> str:
    if unit != "s":
        return f"{value:,.0f} {unit}"
    if value < 0.1:
        return f"{value * 1000:.0f} ms"
    return f"{value:,.{2 if value < 10 else 1 if value < 100 else 0}f} s"


def format_ratio(ratio: float) -> str:
    return f"1/{1 / ratio:.0f}" if ratio < 0.1 else f"{ratio:.2f}"


def markdown(lines: list[list[str]]) -> str:
    heading, *body = ("| " + " | ".join(line) + " |\n" for line in lines)
    return heading + "|---" * len(lines[0]) + "|\n" + "".join(body)


def comparison_table(comparisons: list[Comparison]) -> str:
    names = {"wall": "wall", "processor": "CPU", "memory": "memory"}
    measures = [name for name in names if any(name in one.ours for one in comparisons)]
    times = [measure for measure in measures if measure != "memory"]

    def figures(samples: dict[str, list[float]]) -> list[str]:
        return [
            format_value(median(samples[name]), "MB" if name == "memory" else "s")
            if name in samples
            else "–"
            for name in measures
        ]

    def ratio(one: Comparison, measure: str) -> str:
        if measure not in one.ours:
            return "–"
        text = format_ratio(one.ratios[measure])
        return f"**{text}**" if round(one.ratios[measure], 2) > 1 else text

    heading = ["work", *(f"Millrace's {names[name]}" for name in measures), "peer"]
    heading += [f"its {names[name]}" for name in measures]
    lines = [[*heading, *(f"{names[name]} ratio" for name in times), "runs"]]
    previous = None
    for one in comparisons:
        ours = [f"{one.work} (`{one.row}`)", *figures(one.ours)]
        if one.work == previous:
            ours = [""] * len(ours)
        previous = one.work
        runs = ", ".join(str(len(next(iter(side.values())))) for side in (one.ours, one.theirs))
        lines.append([*ours, one.peer, *figures(one.theirs), *(ratio(one, t) for t in times), runs])
    return markdown(lines)


def latency_table(results: Path) -> str:
    lines = [["work", "median", "range", "runs"]]
    for row, pattern, title in LATENCIES:
        path = results / f"{row}.json"
        if not path.exists():
            continue
        rows = json.loads(path.read_text())["rows"]
        line = next(line for line in rows if re.match(pattern, line["work"]))
        samples = line["ours_samples"]
        figures = median(samples), min(samples), max(samples)
        middle, low, high = (format_value(figure, line["unit"]) for figure in figures)
        spread = f"{low} to {high}" if len(samples) > 1 else "–"
        lines.append([f"{title} (`{row}`)", middle, spread, str(len(samples))])
    return markdown(lines)


def rewrite(page: str, results: Path) -> str:
    def block(match: re.Match[str]) -> str:
        name = match[1]
        if name == "machine":
            text = (results / "machine").read_text()
        elif name == "latency":
            text = latency_table(results)
        else:
            text = comparison_table(comparisons_of(results, name))
        return f"<!-- bench: {name} -->\n\n{text}\n<!-- end -->"

    return re.sub(r"<!-- bench: (\w+) -->.*?<!-- end -->", block, page, flags=re.DOTALL)


def draw_chart(results: Path, path: Path) -> None:
    """Draws one bar for each CPU ratio, on its own white background so that any theme suits it."""
    # Imported here, so that the tables can be tested without it.
    import matplotlib.figure  # type: ignore[import]

    found = [one for table in TABLES for one in comparisons_of(results, table)]
    found = [one for one in found if "processor" in one.ours]
    found.sort(key=lambda one: one.ratios["processor"])
    ratios = [one.ratios["processor"] for one in found]
    labels = [
        f"{re.sub(r', [0-9]+ MB$', '', one.work)}  vs  {re.sub(r' [0-9.]+$', '', one.peer)}"
        for one in found
    ]
    matplotlib.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "", "font.size": 9})
    figure = matplotlib.figure.Figure(figsize=(9, 1 + 0.22 * len(found)), layout="constrained")
    axes = figure.subplots()
    colors = ["#d55e00" if ratio > 1 else "#0072b2" for ratio in ratios]
    bars = axes.barh(labels, [ratio - 1 for ratio in ratios], left=1, color=colors)
    axes.bar_label(bars, [format_ratio(ratio) for ratio in ratios], padding=3)
    axes.set_xscale("log")
    axes.set_xticks([0.001, 0.01, 0.1, 1, 10], ["1/1000", "1/100", "1/10", "1", "10"])
    axes.set_xlim(min([1, *ratios]) / 3, max([1, *ratios]) * 3)
    axes.set_ylim(len(found), -1)
    axes.axvline(1, color="black", linewidth=0.8)
    axes.set_xlabel("Millrace's CPU time divided by the peer's (log scale)")
    axes.spines[["top", "right"]].set_visible(False)
    figure.savefig(path, facecolor="white", metadata={"Date": None, "Creator": None})


if __name__ == "__main__":
    results_directory, page_path = map(Path, sys.argv[1:])
    page_path.write_text(rewrite(page_path.read_text(), results_directory))
    draw_chart(results_directory, page_path.with_name("performance.svg"))
