"""Judges a result of `dedup` by exact shingle sets, with no code of the product.

usage: exact_similarity.py INPUT_DIR REMOVALS

REMOVALS has the rows of the stage `decide` as JSON lines, with `id` and `kept_id`.
"""

import json
import re
import sys
import unicodedata
from collections import defaultdict
from pathlib import Path

UNSPACED = "\u0e00-\u0e7f\u3005-\u3007\u3041-\u30fa\u30fc-\u30ff\u3400-\u9fff"
WORD = re.compile(f"[^\\W_{UNSPACED}]+|[{UNSPACED}]")
ACCENTS = re.compile("[\u0300-\u036f\u3099\u309a]")


def shingles(text):
    words = WORD.findall(ACCENTS.sub("", unicodedata.normalize("NFKD", text)).casefold())
    return set(map(hash, zip(*(words[i:] for i in range(5)))))


def similarity(a, b):
    shared = len(a & b)
    return shared / (len(a) + len(b) - shared)


def pairs_above(sets, limit):
    """Yields the pairs whose similarity passes `limit`. Prefix filtering finds the candidates."""
    owners = defaultdict(list)
    for name, own in sets.items():
        candidates = set()
        for shingle in sorted(own)[: len(own) - int(limit * len(own)) + 1]:
            candidates.update(owners[shingle])
            owners[shingle].append(name)
        for other in candidates:
            smaller, larger = sorted((len(own), len(sets[other])))
            if smaller > limit * larger and similarity(own, sets[other]) > limit:
                yield name, other


texts = {}
for path in Path(sys.argv[1]).glob("*.jsonl"):
    texts.update((d["id"], d["text"]) for d in map(json.loads, path.read_bytes().splitlines()))
sets = {name: shingles(text) for name, text in texts.items()}
rows = map(json.loads, Path(sys.argv[2]).read_bytes().splitlines())
kept_for = {row["id"]: row["kept_id"] for row in rows}

lowest, name = min(
    (1 if texts[name] == texts[kept] else similarity(sets[name], sets[kept]), name)
    for name, kept in kept_for.items()
)
pairs = list(pairs_above(sets, 0.9))
missed = [pair for pair in pairs if kept_for.keys().isdisjoint(pair)]
print(f"{len(texts)} documents, {len(kept_for)} removed; lowest similarity {lowest:.3f} ({name})")
print(f"{len(pairs)} pairs above 0.9, of which {len(missed)} are both kept")
assert kept_for.keys().isdisjoint(kept_for.values()), "a kept document is removed"
assert lowest >= 0.55, f"{name} is removed for {kept_for[name]}"
assert len(pairs) > len(texts) / 10, "the input has too few duplicates for this test"
assert len(missed) <= len(pairs) / 100, missed
for language in ("zh_CN", "ja_JP"):
    near = [name for name, kept in kept_for.items() if texts[name] != texts[kept]]
    assert any(language in name for name in near), f"no near duplicate in {language} is removed"
