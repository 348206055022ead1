"""Makes a smaller or a larger corpus with the same share of duplicates as that of linux-docs.

usage: resize.py sample|copies N INPUT_DIR OUTPUT_DIR

sample: one page in N, with all its versions.
copies: N copies, at most 26. Each has its letters and ideographs shifted by another distance, so
that no document is similar to one in another copy.
"""

import json
import sys
import zlib
from pathlib import Path

ALPHABETS = (range(0x41, 0x5B), range(0x61, 0x7B), range(0x4E00, 0xA000))

mode, count, source, target = sys.argv[1], int(sys.argv[2]), Path(sys.argv[3]), Path(sys.argv[4])
target.mkdir()
for path in sorted(source.glob("*.jsonl")):
    documents = [json.loads(line) for line in path.read_bytes().splitlines()]
    if mode == "sample":
        documents = [
            d for d in documents if zlib.crc32(d["id"].partition("/")[2].encode()) % count == 0
        ]
    for copy in range(count if mode == "copies" else 1):
        shift = {a[i]: a[(i + copy) % len(a)] for a in ALPHABETS for i in range(len(a))}
        with open(target / f"{copy:02}-{path.name}", "w", encoding="utf-8") as file:
            for document in documents:
                text = document["text"].translate(shift) if copy else document["text"]
                print(json.dumps({**document, "text": text}, ensure_ascii=False), file=file)
