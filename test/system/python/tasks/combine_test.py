"""The extension module groups pairs for combine(), which must get the same calls as from Python."""

import itertools
import json
import math
import pickle
import random
import unittest
from pathlib import Path

from keys_test import plain_key
from support import JobTest

# combine() reports each of its calls. The counter has the pairs that Python has grouped.
CALLS_JOB = """
    calls = 0
    def map(self, line):
        from millrace._task._shuffle import Collector
        add = Collector._add_all
        def counted(pairs):
            for pair in pairs:
                self.count("pairs", "in_python")
                yield pair
        Collector._add_all = lambda collector, pairs: add(collector, counted(pairs))
        with open(line, "rb") as file:
            return __import__("pickle").load(file)
    def combine(self, key, values):
        self.calls += 1
        yield self.calls, ascii((key, list(values)))
    def reduce(self, key, values):
        yield from values
"""
SCALARS = [None, True, False, 0, 1, -1, 0.0, -0.0, 1.0, 5e-324, math.inf, math.nan]
SCALARS += [sign * (2**bits - less) for sign in (1, -1) for bits in (31, 45) for less in (0, 1)]
SCALARS += [2**60 - 1, 1 - 2**60]


def small_value(rng):
    if rng.random() < 0.5:
        return rng.choice(SCALARS)
    return tuple(rng.choices(SCALARS, k=rng.choice([0, 1, 2, 16])))


def small_pairs(seed, count):
    rng = random.Random(seed)
    return [(plain_key(rng), small_value(rng)) for _ in range(count)]


class Groups(JobTest):
    def counter(self, name):
        return json.loads(Path("out/_SUCCESS").read_text())["counters"].get(name, 0)

    def check(self, pairs, in_python):
        groups = {}
        for key, value in pairs:
            groups.setdefault(key, []).append(list(value) if type(value) is tuple else value)
        self.job(CALLS_JOB)
        self.write("pairs", pickle.dumps(pairs))
        self.write("in", f"{Path('pairs').absolute()}\n")
        lines = self.engine("in", "--split-size", "1M", "-r", "1")
        self.assertTrue(lines == [ascii(group) for group in groups.items()], lines[:3])
        self.assertEqual(self.counter("pairs.in_python"), in_python)

    def test_keys_and_values_keep_their_types_and_order(self):
        pairs = small_pairs(1, 6000)
        keys = ["\udcff", ("\ud83d\ude00",), ("\U0001f600",), "k" * 400_000, (None,) * 300]
        pairs += [(key, 1) for key in keys * 2]
        # This group is larger than the shared memory has been so far.
        pairs += [("hot", (number, 0.5)) for number in range(50_000)]
        self.check(pairs, in_python=2)  # the first pair of each key with a surrogate

    def test_an_unusual_pair_affects_no_other(self):
        before, after = small_pairs(2, 2500), small_pairs(3, 1500)
        unusual = [(1, 2**60), (True, 2), ((0, 1.0), 2), (((0,),), 2), (1, "a"), (1, (7,) * 17)]
        for pair in [*unusual, [1, 2]]:
            with self.subTest(pair=pair):
                self.check([(1, 1), ((0, 1), 1), *before, pair, *after], in_python=pair == [1, 2])

    def test_few_and_many_keys(self):
        self.check([(number % 50, number) for number in range(9000)], in_python=0)
        self.check([(number % 50, (number,)) for number in range(9000)], in_python=0)
        self.check([(number % 2000, number) for number in range(9000)], in_python=0)

    def test_more_pairs_than_the_budget(self):
        """About 170 keys fill the budget."""
        self.write("in", "x\n")
        for last in ("1", "'text'"):
            self.job(f"""
                def map(self, line):
                    for number in range(800):
                        yield f"{{number % 400:100000}}", (number,)
                        if number == 650:
                            yield "last", {last}
                def combine(self, key, values):
                    yield key.strip(), list(values)
                def reduce(self, key, lists):
                    yield key, sorted(value for each in lists for value in each)""")
            lines = self.engine("in", "--split-size", "1M", "-r", "1")
            expected = [f"{number}\t[[{number}], [{number + 400}]]" for number in range(400)]
            self.assertCountEqual(lines[:-1], expected)
            self.assertEqual(self.counter("mr.map_output_records"), 801)

    def test_an_unusual_first_pair_arrives_once(self):
        """If the job calls type(), a task takes its first pair apart from the others."""
        self.write("in", "x\n")
        for combine in "def combine(self, key, values): yield key, sum(values)", "":
            for pair in '__import__("pathlib").Path(line), 1', "[line, 1]", "line * 300_000, 1":
                with self.subTest(combine=combine, pair=pair):
                    self.job(f"""
                        def map(self, line): yield {pair}
                        def reduce(self, key, values): yield type(0).__name__, sum(values)
                        {combine}""")
                    self.assertEqual(self.engine("in"), ["int\t1"])

    def test_an_iterator_that_can_restart_is_read_once(self):
        self.write("in", "x\n")
        combines = "def combine(self, key, values): yield key, sum(values)", ""
        for combine, base in itertools.product(combines, ("object", "list", "tuple")):
            with self.subTest(combine=combine, base=base):
                self.job(f"""
                    class Pairs({base}):
                        def __iter__(self):
                            self.left = 3
                            return self
                        def __next__(self):
                            self.left -= 1
                            if self.left < 0: raise StopIteration
                            return "k", 1
                    pairs = None
                    def map(self, line): self.pairs = self.Pairs()
                    def finish(self): return self.pairs
                    def reduce(self, key, values): yield type(0).__name__, sum(values)
                    {combine}""")
                self.assertEqual(self.engine("in"), ["int\t3"])

    def test_a_bad_pair_amid_waiting_ones_names_its_record(self):
        self.write("in", "".join(f"{number}\n" for number in range(1, 3001)))
        for pair in ('"k", (iter(""),)', '("k", float("nan")), 1', '"k", 1, 2'):
            self.job(f"""
                def map(self, line):
                    yield line, (1,)
                    if line == "2500": yield {pair}
                def combine(self, key, values): yield key, 1
                reduce = millrace.Sum""")
            self.assertIn("line 2,500", self.line(self.fails("in", "--split-size", "1M"), "record"))


if __name__ == "__main__":
    unittest.main()
