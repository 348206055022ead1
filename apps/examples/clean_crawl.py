"""From web archives to a clean corpus in Parquet: extracts the text, filters it, removes copies.

    pip install trafilatura
    python3 clean_crawl.py crawl/ corpus        # the result is corpus/clean

After a failure or a change, the same command repeats only the steps that are not up to date.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from typing import Any

import millrace
import trafilatura  # type: ignore[import]


class Extract(millrace.Job):
    """The main text of each HTML page, without its menus and comments."""

    columns = ["url", "status", "content_type", "body"]
    schema = {"url": str, "text": str}

    def map(self, record: dict[str, Any]) -> Iterator[dict[str, str]]:
        if record["status"] != 200 or "html" not in (record["content_type"] or "").lower():
            return
        text = trafilatura.extract(record["body"], include_comments=False)
        if text:
            yield {"url": record["url"], "text": text}
        else:
            self.count(None, "without_text")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    crawl, corpus = sys.argv[1:]
    # A real crawl has a few damaged pages. They are listed in pages/_bad.
    pages = millrace.make(
        Extract, crawl, f"{corpus}/pages", per_file=True, skip_bad_records=100, local=True
    )
    good = millrace.make("quality", pages, f"{corpus}/good", local=True)
    millrace.make("dedup", good, f"{corpus}/clean", params={"id": "url"}, local=True)
