"""Compares the verdicts of `quality` with those of datatrove's two Gopher filters.

usage: gopher_agreement.py MRSUBMIT PAGES_DIR BOOK

The documents are the English pages of PAGES_DIR, and pieces of BOOK as examples of plain prose.
"""

import functools
import json
import subprocess
import sys
from pathlib import Path

from datatrove.data import Document
from datatrove.pipeline.filters import gopher_quality_filter, gopher_repetition_filter

mrsubmit, pages, book = sys.argv[1:]
texts = [
    page["text"]
    for path in sorted(Path(pages).glob("*.jsonl"))
    for page in map(json.loads, path.read_bytes().splitlines())
    if "/translations/" not in page["id"]
]
lines = Path(book).read_text().splitlines(keepends=True)
texts += ["".join(lines[at : at + 20]) for at in range(0, len(lines), 20)]
Path("documents.jsonl").write_text(
    "".join(json.dumps({"id": number, "text": text}) + "\n" for number, text in enumerate(texts))
)

# Splitting takes nearly all of datatrove's time, so all comparisons share it.
split = functools.cache(gopher_quality_filter.split_into_words)
gopher_quality_filter.split_into_words = gopher_repetition_filter.split_into_words = split
quality = gopher_quality_filter.GopherQualityFilter
repetition = gopher_repetition_filter.GopherRepetitionFilter()


def compare(title, least, filters, parameters):
    theirs = {
        number
        for number, text in enumerate(texts)
        if all(step.filter(Document(text, "")) is True for step in filters)
    }
    options = [word for parameter in parameters for word in ("-P", parameter)]
    command = [mrsubmit, "run", "-q", "--local=1", "quality", "documents.jsonl", "-o", title]
    subprocess.run(command + options, check=True)
    parts = Path(title).glob("part-*")
    ours = {json.loads(line)["id"] for part in parts for line in part.read_bytes().splitlines()}
    agreement = 1 - len(ours ^ theirs) / len(texts)
    print(
        f"{title}: {agreement:.1%} of {len(texts)} verdicts agree; both keep {len(ours & theirs)},"
        f" only quality {len(ours - theirs)}, only datatrove {len(theirs - ours)}"
    )
    return agreement >= least


results = [
    compare("all rules", 0.97, [quality(), repetition], []),
    # This rule removes most pages of a manual, which would hide differences in the later rules.
    compare(
        "without min_alphabetic",
        0.95,
        [quality(max_non_alpha_words_ratio=None), repetition],
        ["min_alphabetic=0"],
    ),
]
sys.exit(not all(results))
