#!/usr/bin/env python3
"""The TF-IDF weights of each document, from lines of NAME<TAB>TEXT: python3 tf_idf.py INPUT OUTPUT

Words, smoothing and scaling are the defaults of scikit-learn's TfidfVectorizer. Its words end at
combining marks, so Hindi or Thai needs another pattern.
"""

import math
import re
import sys
from typing import Iterator

import millrace

Weight = tuple[str, float]


class Counts(millrace.Job):
    reduce = millrace.Sum

    def map(self, line: str) -> Iterator[tuple[tuple[str, str], int]]:
        document, _, text = line.partition("\t")
        self.count("input", "documents")
        for word in re.findall(r"\w\w+", text.lower()):
            yield (word, document), 1


class Weights(millrace.Job):
    documents: int = 0

    def map(self, pair: tuple[tuple[str, str], int]) -> Iterator[tuple[str, tuple[str, int]]]:
        (word, document), count = pair
        yield word, (document, count)

    def reduce(self, word: str, uses: Iterator[tuple[str, int]]) -> Iterator[tuple[str, Weight]]:
        counts = list(uses)
        rarity = math.log((1 + self.documents) / (1 + len(counts))) + 1
        for document, count in counts:
            yield document, (word, count * rarity)


class Normalize(millrace.Job):
    def reduce(self, document: str, values: Iterator[Weight]) -> Iterator[tuple[str, str, float]]:
        weights = sorted(values)
        length = math.hypot(*(weight for _, weight in weights))
        for word, weight in weights:
            yield document, word, weight / length


if __name__ == "__main__":
    source, output = sys.argv[1:]
    counts = millrace.make(Counts, source, local=True)
    documents = int(counts.counters.get("input.documents", 0))
    millrace.make([Weights(documents=documents), Normalize], counts, output, local=True)
