"""The random jobs of shapes.py in Python, and the plain loop that is the peer of those with map().

python_shapes.py JOB OUTPUT X [Y]   runs the loop
"""

import gc
import os
import runpy
import sys
from collections import defaultdict
from pathlib import Path
from typing import Any

import startup
from shapes import FUNCTIONS, SPREAD_FUNCTIONS, Shape

TYPES = {
    **dict.fromkeys(("int", "id", "long"), "int"),
    **dict.fromkeys(("code", "digest", "url"), "str"),
    "real": "float",
    "real?": "float | None",
    "money": "pa.decimal128(15, 2)",
}
SOURCE = """import heapq, statistics, millrace{imports}
def variance(column):
    mean = statistics.fmean(column)
    return statistics.fmean([(float(value) - mean) ** 2 for value in column])
def apply(name, column):
    column = [value for value in column if value is not None]
    functions = {{"sum": sum, "min": min, "max": max, "mean": statistics.fmean,
                 "var_pop": variance, "stddev_pop": lambda column: variance(column) ** 0.5}}
    return functions[name](column) if column else None
class Shape(millrace.{base}):
    columns = {columns}
    schema = {schema}{body}
if __name__ == "__main__":
    Shape.main()
"""
JOIN = """
    on = "k0"
    def join(self, y, row):
        yield {**row, "label": y["label"]}"""
SELECT_ROWS = """
    def map(self, row):
        if row.pop("share") < 30:
            yield row"""
SELECT_BATCHES = """
    def map_batch(self, batch):
        import pyarrow.compute as pc
        return batch.filter(pc.less(batch["share"], 30)).select(list(self.schema))"""


def shown(types: dict[str, str]) -> str:
    return "{" + ", ".join(f"{name!r}: {kind}" for name, kind in types.items()) + "}"


def grouping_body(shape: Shape, result: list[str], by_rows: bool) -> str:
    functions = shape.functions if shape.kind == "aggregates" else ["sum"] * len(shape.values)
    named = ", ".join(f"millrace.{FUNCTIONS[each]}" for each in functions)
    plain = f"*map(apply, {functions}, zip(*values))"
    reduce, rows = {
        "aggregates": (f"Aggregates(millrace.Count, {named})", f"[(len(values), {plain})]"),
        "fold": (f"Aggregates({named})", f"[({plain},)]"),
        "median": ("Median", "[(float(statistics.median(v for v, in values)),)]"),
        "top": ("Top(3)", "heapq.nlargest(3, values)"),
        "unique": ("Unique", "[()]"),
    }[shape.kind]
    if not by_rows:
        return f"""
    key = {list(shape.keys)}
    reduce = millrace.{reduce}
    def map_batch(self, batch):
        return batch"""
    key, value = ("".join(f"row[{n!r}], " for n in names) for names in (shape.keys, shape.values))
    return f"""
    def map(self, row):
        yield ({key}), ({value})
    def reduce(self, key, values):
        values = list(values)
        for rest in {rows}:
            yield dict(zip({result}, (*key, *rest)))"""


def source_of(shape: Shape, by_rows: bool) -> str:
    keys = {name: TYPES[key] for name, key in shape.keys.items()}
    values = {name: TYPES[value] for name, value in shape.values.items()}
    columns, result = keys | values, keys | values
    if shape.kind == "aggregates":
        result = keys | {"n": "int"}
        for function, (name, kind) in zip(shape.functions, values.items()):
            is_real = function == "mean" or function in SPREAD_FUNCTIONS
            result[name] = "float" if is_real else kind.replace("(15", "(38")
    elif shape.kind == "median":
        result["v0"] = "float"
    if shape.kind == "join":
        columns = {"left": shown(keys | {"label": "str"}), "right": shown(columns)}
        result["label"], body = "str", JOIN
    elif shape.kind == "select":
        columns["share"], body = "int", SELECT_ROWS if by_rows else SELECT_BATCHES
    else:
        body = grouping_body(shape, list(result), by_rows)
    return SOURCE.format(
        imports=", pyarrow as pa" if "money" in shape.values.values() else "",
        base="Join" if shape.kind == "join" else "Job",
        columns=shown(columns),
        schema=shown(result),
        body=body,
    )


def run_loop(source: str, output: str, x: str, y: str = "") -> None:
    """Calls the methods of the job in this process, with Polars to read and write."""
    os.environ["POLARS_MAX_THREADS"] = "1"
    import polars as pl

    job = runpy.run_path(source)["Shape"]()
    gc.disable()
    startup.done()

    def read(path: str, columns: dict[str, object]) -> Any:
        scan = getattr(pl, "scan_" + Path(path).suffix[1:].replace("jsonl", "ndjson"))
        return scan(path).select(*columns).collect().iter_rows(named=True)

    if y:
        small = {row["k0"]: row for row in read(y, job.columns["left"])}
        large = read(x, job.columns["right"])
        rows = [out for r in large if r["k0"] in small for out in job.join(small[r["k0"]], r)]
    elif hasattr(job, "reduce"):
        groups = defaultdict(list)
        for row in read(x, job.columns):
            for key, value in job.map(row):
                groups[key].append(value)
        rows = [out for key, values in groups.items() for out in job.reduce(key, values)]
    else:
        rows = [out for row in read(x, job.columns) for out in job.map(row)]
    pl.DataFrame(rows).write_parquet(output, compression_level=1)


if __name__ == "__main__":
    run_loop(*sys.argv[1:])
    os._exit(0)  # ending Python is no part of the work
