"""Daft's normalize and minhash as a peer of scripts/bench: daft_peer.py WORK INPUT OUTPUT

INPUT is a directory of JSON lines. OUTPUT/seconds gets the wall time and the CPU time of the two
functions alone, on documents that are already in memory.
"""

import os
import sys
import time
from pathlib import Path

os.environ.update(DO_NOT_TRACK="1", DAFT_ANALYTICS_ENABLED="0", DAFT_PROGRESS_BAR="0")

import daft  # noqa: E402  # it reads the environment
from daft.functions import minhash, normalize  # noqa: E402

_, path, output = sys.argv[1:]
documents = daft.read_json(f"{path}/*.jsonl").collect()
words = normalize(
    daft.col("text"), remove_punct=True, lowercase=True, nfd_unicode=True, white_space=True
)
signatures = minhash(words, num_hashes=112, ngram_size=5, hash_function="xxhash")
wall, cpu = time.monotonic(), time.process_time()
documents.select(signatures).collect()
seconds = f"{time.monotonic() - wall} {time.process_time() - cpu}\n"
Path(output).mkdir()
Path(output, "seconds").write_text(seconds)
