"""usage: count_tokens.py plain FILE…       trains tokenizer.json, and counts with a plain loop
count_tokens.py SPLIT_SIZE FILE…  counts on a cluster; a late task waits for the file "gate"
"""

import json
import os
import sys
import time
from collections import Counter

import millrace
from tokenizers import Tokenizer, models, pre_tokenizers, trainers

mode, *files = sys.argv[1:]
rows = [json.loads(line) for path in files for line in open(path, "rb")]
if mode == "plain":
    tokenizer = Tokenizer(models.BPE())
    tokenizer.pre_tokenizer = pre_tokenizers.ByteLevel()
    trainer = trainers.BpeTrainer(vocab_size=2000, show_progress=False)
    tokenizer.train_from_iterator((row["text"] for row in rows[::10]), trainer)
    tokenizer.save("tokenizer.json")
    counts = Counter(token for row in rows for token in tokenizer.encode(row["text"]).ids)
    print(*(f"{token}\t{count}" for token, count in counts.items()), sep="\n")
    sys.exit()

late_id, here = rows[len(rows) * 2 // 3]["id"], os.getcwd()


class Tokens(millrace.Job):
    columns = ["id", "text"]
    reduce = millrace.Sum

    @millrace.once
    def load(self):
        self.tokenizer = Tokenizer.from_file(self.side("tokenizer"))

    def map(self, row):
        while row["id"] == late_id and not os.path.exists(f"{here}/gate"):
            open(f"{here}/held", "w").close()
            time.sleep(0.05)
        self.count(None, "documents")
        yield from Counter(self.tokenizer.encode(row["text"]).ids).items()


side = {"tokenizer": "tokenizer.json"}
result = millrace.make(Tokens, files, "there", files=side, split_size=mode, reducers=2)
assert result.counters["Tokens.documents"] == len(rows), result.counters
