#!/usr/bin/env python3
"""The hosts with the most text, from Parquet or JSON lines with the columns `url` and `text`:
python3 hosts.py crawl/ out. A second run starts no job unless the crawl has changed."""

from __future__ import annotations

import sys
from typing import Any, Iterator
from urllib.parse import urlsplit

import millrace


class Hosts(millrace.Job):
    columns = ["url", "text"]
    reduce = millrace.Sum

    def map(self, row: dict[str, Any]) -> Iterator[tuple[str | None, int]]:
        yield urlsplit(row["url"]).hostname, len(row["text"])


if __name__ == "__main__":
    *crawl, output = sys.argv[1:]
    hosts = millrace.make(Hosts, crawl, output, local=True).to_arrow()
    for host in hosts.sort_by([("value", "descending")]).slice(0, 10).to_pylist():
        print(host["key"], host["value"], sep="\t")
