#!/usr/bin/env python3
"""Counts the words between white space: python3 words.py --local books/*.txt -o out"""
import millrace


class Words(millrace.Job):
    def map(self, line):
        for word in line.split():
            yield word.lower(), 1

    def combine(self, word, counts):
        yield word, sum(counts)

    def reduce(self, word, counts):
        yield word, sum(counts)


if __name__ == "__main__":
    Words.main()
