# Makes the outputs in stored/datasets whose receipts have the types that a Python job has yielded.
import datetime

import millrace


class Days(millrace.Job):
    columns = ["host", "bytes"]

    def map(self, row):
        yield row["host"], row["bytes"]

    def reduce(self, host, sizes):
        yield host, {"day": datetime.date(2026, 1, 31), "bytes": sum(sizes)}


class Uneven(millrace.Job):
    """Its tasks write different columns, which the end of the job unites."""

    columns = "all"

    def map(self, row):
        yield {"host": row["host"], row["lang"] or "other": row["bytes"]}


if __name__ == "__main__":
    for name, job, options in (
        ("python-tsv", Days, {"reducers": 1}),
        ("python-jsonl", Days, {"reducers": 1, "output_format": "jsonl"}),
        ("python-united", Uneven, {"per_file": True}),
    ):
        output = f"stored/datasets/{name}"
        millrace.make(job, "in/visits", output, local=2, python="python3", **options)
