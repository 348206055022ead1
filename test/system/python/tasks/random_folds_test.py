"""Named reduces on random batches: python.so, plain Python and a reference must agree.

MR_SEED=N chooses other batches.
"""

import datetime
import decimal
import math
import os
import random
import re
import sys
import unittest
from collections import defaultdict
from fractions import Fraction
from pathlib import Path
from unittest import mock

import millrace
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq
from millrace._api import _aggregates, _sorted_runs
from random_seeds import is_fixed_seed, seed_for_turn
from support import JobTest

SEED = int(os.environ.get("MR_SEED") or seed_for_turn(1, 1))
decimal.getcontext().prec = 100
TEXTS = ["", "a", "a\0", 'é"\n', "😀", "x" * 16, "x" * 16 + "a", "x" * 16 + "b"]
REALS = [0.0, -0.0, 0.1, 1e-30, -1e30, 1e30, 1 / 3, 2.0**53]
TIMES = [datetime.datetime(year, 7, 1, tzinfo=datetime.timezone.utc) for year in (1960, 2026)]
DECIMALS = [decimal.Decimal(each) for each in ("0.00", "-1.10", "9" * 36 + ".99")]
# A type, and the values that its columns have.
NUMBERS = [
    (pa.bool_(), [False, True]),
    (pa.int8(), [-128, 0, 1, 127]),
    (pa.uint16(), [1, 65535]),
    (pa.int32(), range(-500, 500)),
    (pa.int64(), [-(2**63), 2**63 - 1, 2**53 + 1]),
    (pa.uint64(), [0, 2**64 - 1]),
    (pa.float32(), [0.1, -2.5, 1.0]),
    (pa.float64(), REALS),
    (pa.float64(), [*REALS, 5e-324, 1.7e308, -1.7e308]),
    (pa.float64(), [*REALS, math.inf, -math.inf, math.nan]),
    (pa.decimal128(38, 2), DECIMALS),
]
OTHERS = [
    (pa.string(), TEXTS),
    (pa.large_string(), TEXTS),
    (pa.binary(), [b"", b"\0", b"\xff"]),
    (pa.binary(2), [b"ab", b"\xff\0"]),
    (pa.date32(), [each.date() for each in TIMES]),
    (pa.timestamp("ms", "+02:00"), TIMES),
    (pa.duration("ns"), [datetime.timedelta(-1), datetime.timedelta(0, 5)]),
]
KEYS = [*OTHERS, *NUMBERS[:6], NUMBERS[-1], (pa.float64(), [0.5, math.inf])]


def column(rng, kind, rows, null_share):
    """Sliced, chunked, and sometimes a dictionary."""
    arrow_type, pool = kind
    values = [None if rng.random() < null_share else rng.choice(pool) for _ in range(rows + 3)]
    array = pa.array(values, arrow_type)
    if rng.random() < 0.2:
        array = pa.DictionaryArray.from_arrays(pa.array(range(len(array))), array)
    cut = 3 + rng.choice([0, rows // 2])
    return pa.chunked_array([array[3:cut], array[cut:]])


def tables(case, line):
    """The results of map_batch() for a line. The first key column tells the types of the others."""
    _, pools, _, has_nulls = CASES[case]
    rng = random.Random(f"{SEED} {case} {line}")
    for family in range(len(NUMBERS + OTHERS)):
        rows = rng.choice([0, 1, 5, 40])
        # python.so cannot fold a decimal256, so these rows meet the others only in the reduce.
        family_type = pa.decimal256(5) if rng.random() < 0.25 else pa.int16()
        columns = [pa.array([family] * rows, family_type)]
        columns.append(column(rng, KEYS[(family + SEED) % len(KEYS)], rows, 0.1))
        for index, pool in enumerate(pools):
            null_share = rng.choice([0, 0.3, 1]) if has_nulls else 0
            columns.append(column(rng, pool[(family + index) % len(pool)], rows, null_share))
        yield pa.table(columns, ["family", "key", *map(str, range(len(pools)))])


def rows_of(table):
    for family, key, *parts in zip(*table.to_pydict().values()):
        yield (int(family), key), parts[0] if len(parts) == 1 else tuple(parts)


def shown(key, *results):
    """With the types, but without the sign of a zero, which Min and Max take from its first row."""

    def plain(value):
        if isinstance(value, (list, tuple)):
            return [plain(each) for each in value]
        if isinstance(value, datetime.datetime):
            return value.isoformat()
        return value + 0.0 if type(value) is float else value

    return ascii(plain([int(key[0]), key[1], *results]))


# ---- the reference


def order(value):
    if isinstance(value, tuple):
        return [order(each) for each in value]
    return (0, 0) if value is None else (2, 0) if value != value else (1, value)


def mean(values):
    result = total(values)
    if isinstance(result, decimal.Decimal):
        return float(Fraction(result) / len(values))
    return float(result) / len(values)


def total(values):
    if type(values[0]) is not float:
        return sum(values)
    if special := [each for each in values if not math.isfinite(each)]:
        return sum(special)
    exact = sum(map(Fraction, values))
    return float(exact) if abs(exact) <= sys.float_info.max else math.inf * (1 if exact > 0 else -1)


def variance(values, lost):
    if len(values) == lost:
        return None
    if not all(abs(each) < 1e150 for each in values):
        return math.nan
    exact = [Fraction(float(each)) for each in values]
    count, mean = len(exact), sum(exact) / len(exact)
    return float(count * sum((each - mean) ** 2 for each in exact)) / (count * (count - lost))


def quantile(values, fraction):
    numbers, at = sorted(map(float, values), key=order), (len(values) - 1) * fraction
    low, high = numbers[math.floor(at)], numbers[math.ceil(at)]
    if not (math.isfinite(low) and math.isfinite(high)):
        return low + high
    return float(Fraction(low) + (Fraction(high) - Fraction(low)) * (at % 1))


ANY = NUMBERS + OTHERS
# An aggregate, its types, its result, and its result without values.
AGGREGATES = [
    (millrace.CountValues, ANY, len, 0),
    (millrace.CountDistinct, ANY, lambda values: len(set(map(order, values))), 0),
    (millrace.Sum, NUMBERS, total, None),
    (millrace.Mean, NUMBERS, mean, None),
    (millrace.Min, ANY, lambda values: min(values, key=order), None),
    (millrace.Max, ANY, lambda values: max(values, key=order), None),
    (millrace.Variance, NUMBERS, lambda values: variance(values, 1), None),
    (millrace.PopulationStdDev, NUMBERS, lambda values: math.sqrt(variance(values, 0)), None),
    (millrace.Median, NUMBERS, lambda values: quantile(values, Fraction(1, 2)), None),
    (millrace.Quantile(0.9), NUMBERS, lambda values: quantile(values, Fraction(9, 10)), None),
]


def aggregates(rows):
    results = [len(rows)]
    for (_, _, result, of_none), part in zip(AGGREGATES, zip(*rows)):
        values = [each for each in part if each is not None]
        results.append(result(values) if values else of_none)
    return [results]


def top_three(rows):
    return [[each] for each in sorted(rows, key=order, reverse=True)[:3]]


ALL = millrace.Aggregates(millrace.Count, *(each[0] for each in AGGREGATES))
# A reduce, the types of each value column, a group's results, and whether values may be null.
CASES = {
    "aggregates": (ALL, [each[1] for each in AGGREGATES], aggregates, True),
    "sum": (millrace.Sum, [NUMBERS] * 2, lambda rows: [[list(map(total, zip(*rows)))]], False),
    "min": (millrace.Min, [ANY], lambda rows: [[min(rows, key=order)]], True),
    "top": (millrace.Top(3), [ANY] * 2, top_three, True),
}


class RandomFolds(JobTest):
    def check(self, case):
        fold, _, reference, _ = CASES[case]
        lines = list("abcd")
        pairs = [pair for line in lines for each in tables(case, line) for pair in rows_of(each)]
        groups = defaultdict(list)
        for key, value in pairs:
            groups[key].append(value)
        expected = [shown(key, *each) for key, rows in groups.items() for each in reference(rows)]
        self.assertGreater(len(expected), 40 if is_fixed_seed(SEED) else 0)

        class Plain(millrace.Job):
            reduce = fold.then(lambda self, *results: [shown(*results)])

            def map(self, index):
                yield pairs[index]

        self.assertCountEqual(millrace.run(Plain, range(len(pairs)), tasks=3), expected)
        for name in Path(__file__).name, "support.py":
            self.write(name, Path(__file__).with_name(name).read_text())
        self.write("in", "\n".join(lines))
        self.job(
            f"""
            key = ["family", "key"]
            reduce = t.CASES[{case!r}][0].then(lambda self, *results: [t.shown(*results)])
            def map_batch(self, batch):
                return [t.tables({case!r}, line) for line in batch["line"].to_pylist()]
            """,
            "import random_folds_test as t\n",
        )
        found = self.engine("in", "--input-format=lines", "--split-lines=2")
        self.assertCountEqual(found, expected)

    def test_spilled_groups(self):
        rng = random.Random(SEED)
        for family in range(2 * len(ANY)):
            kinds = [each[1][family % len(each[1])] for each in AGGREGATES]
            count = rng.choice([1, 50, 300])
            columns = [column(rng, kind, count, rng.choice([0, 0, 0.3, 1])) for kind in kinds]
            rows = list(zip(*(each.to_pylist() for each in columns)))
            shuffled = [term for row in rows for term in ALL.start([ALL.prepare(row)])]
            progress = mock.Mock()
            with mock.patch.object(_aggregates, "_GROUP_BYTES", rng.choice([1, 5000])):
                with mock.patch.object(_sorted_runs, "_FAN_IN", rng.choice([2, 3, 64])):
                    found = ALL.result(ALL.shorten_all(shuffled, progress))
            self.assertEqual(shown((0, 0), found), shown((0, 0), *aggregates(rows)))
            if count == 300 and found[-1] is not None:
                progress.assert_called()

    def test_cases(self):
        for case in CASES:
            with self.subTest(case=case, seed=SEED):
                self.check(case)


# ---- keys from Parquet, which python.so finds by their indices in a dictionary or by their bits


def parquet_rows(rng, count, groups):
    """Stretches of rows with few keys, with runs, with nulls, and with up to `groups` keys."""
    rows = []
    while len(rows) < count:
        pool = [rng.randrange(groups) for _ in range(rng.choice([3, 200, groups]))]
        run, null_share = rng.choice([1, 1, 1, 50]), rng.choice([0, 0, 0, 0.1])
        for _ in range(rng.randrange(12_000) // run):
            n = rng.choice(pool)
            a = None if rng.random() < null_share else TEXTS[n % 8] * (n % 7) + str(n // 56 or "")
            key = {"a": a, "b": TEXTS[n % 5], "i": n - 2}
            rows += [{**key, "v": rng.randrange(-99, 99)} for _ in range(run)]
    return rows


def variants(batch, key):
    """Results whose rows do not depend on the limits of the batches."""

    def result(*columns, v=batch["v"]):
        return pa.RecordBatch.from_arrays([*columns, v], [*key, "v"])

    whole = batch.select([*key, "v"])
    yield whole
    yield from (whole.slice(0, 1000), whole.slice(1000))
    yield whole.filter(pc.less(whole["v"], 0))
    yield whole.take(pa.array(range(len(whole) - 1, -1, -1)))
    # In another column or type, the same indices or bits are other keys.
    others = {"a": batch["b"], "b": batch["a"], "i": batch["i"].view(pa.uint64())}
    yield result(*(others[name] for name in key))


class ParquetKeys(JobTest):
    def check(self, rng, key, groups, *options, result_count=None):
        text = rng.choice([pa.string(), pa.large_string()])
        schema = pa.schema({"a": text, "b": pa.string(), "i": pa.int64(), "v": pa.int64()})
        table = pa.Table.from_pylist(parquet_rows(rng, 40_000, groups), schema)
        # A full dictionary is followed by plain pages.
        limits = {"dictionary_pagesize_limit": 200_000, "data_page_size": 2000}
        pq.write_table(table, "in.parquet", row_group_size=rng.randrange(5000, 20_000), **limits)
        found_values = defaultdict(list)
        for batch in list(variants(table.to_batches()[0], key))[:result_count]:
            for *parts, value in zip(*batch.to_pydict().values()):
                found_values[tuple(parts) if len(parts) > 1 else parts[0]].append(value)
        expected = [
            ascii([each, [len(v), sum(v), quantile(v, Fraction(1, 2))]])
            for each, v in found_values.items()
        ]
        for name in Path(__file__).name, "support.py":
            self.write(name, Path(__file__).with_name(name).read_text())
        self.job(
            f"""
            key = {key}
            reduce = millrace.Aggregates(millrace.Count, millrace.Sum, millrace.Median).then(
                lambda self, key, *results: [ascii([key, list(results)])]
            )
            def map_batch(self, batch):
                batch.validate(full=True)
                assert batch["b"].type == "string" and not hasattr(batch["a"], "indices")
                return list(t.variants(batch, self.key))[:{result_count}]
            """,
            "import random_folds_test as t\n",
        )
        found = self.engine("in.parquet", "--json", *options)
        self.assertEqual(set(found) ^ set(expected), set())
        self.assertEqual(len(found), len(expected))
        return int(re.findall(r'map_output_records": ?(\d+)', self.report)[-1]) / len(expected)

    def test_keys(self):
        rng = random.Random(SEED)
        for key in ["a"], ["i"], ["b", "i", "a"]:
            with self.subTest(key=key, seed=SEED):
                self.check(rng, key, 3000)

    def test_each_row_group_has_its_own_dictionary(self):
        self.check(random.Random(SEED), ["a", "b"], 3000, "--split-size=1Gi", result_count=1)

    def test_evictions(self):
        options = "--task-memory=4Mi", "--split-size=1Gi"
        records_per_key = self.check(random.Random(SEED), ["a", "i"], 20_000, *options)
        self.assertGreater(records_per_key, 1.1 if is_fixed_seed(SEED) else 0)

    def test_long_entries_of_a_dictionary_make_short_batches(self):
        entries = pa.array(["a" * 20_000, "b" * 20_000]).take([0, 1, 1] * 1000)
        pq.write_table(pa.table({"k": entries, "v": range(3000)}), "in.parquet")
        self.job("""
            key = ["k"]
            reduce = millrace.Sum.then(lambda self, key, total: [(key[0], total)])
            def map_batch(self, batch):
                assert batch["k"].nbytes < 5 << 20
                if 2000 in batch["v"].to_pylist():
                    raise ValueError
                return batch
        """)
        of_a = sum(range(0, 3000, 3))
        self.assertCountEqual(
            self.engine("in.parquet", "--skip-bad-records=1"),
            [f"a\t{of_a}", f"b\t{sum(range(3000)) - of_a - 2000}"],
        )

    def test_long_batches_reach_the_job_in_slices(self):
        rows = 50_000
        values = [None if n % 7 == 0 else n for n in range(rows)]
        table = pa.table({"k": [f"key {n % 3}" for n in range(rows)], "v": values})
        pq.write_table(table, "in.parquet")
        self.job(
            """
            key = ["k"]
            reduce = millrace.Aggregates(millrace.Sum, millrace.Sum)
            def setup(self):
                self.reused = memoryview(bytearray(8 * 4096)).cast("q")
            def map_batch(self, batch):
                self.count("batches", "later", int(batch["k"].offset > 0))
                self.reused[:] = array.array("q", [len(batch)] * 4096)
                buffers = [None, pa.py_buffer(self.reused)]
                size = pa.Array.from_buffers(pa.int64(), len(batch), buffers)
                return {"k": batch["k"], "v": batch["v"], "size": size}
            """,
            "import array, pyarrow as pa\n",
        )
        sizes = [min(4096, rows - n // 4096 * 4096) for n in range(rows)]
        expected = [
            f"key {k}\t{sum(filter(None, values[k::3]))}\t{sum(sizes[k::3])}" for k in range(3)
        ]
        self.assertCountEqual(self.engine("in.parquet", "--split-size=1Gi", "--json"), expected)
        self.assertRegex(self.report, r'batches.later": ?9\b')

    def test_invalid_row_of_a_long_batch_is_reported(self):
        keys = [math.nan if n == 9000 else 1.5 for n in range(20_000)]
        pq.write_table(pa.table({"k": keys, "v": range(20_000)}), "in.parquet")
        self.job("""
            key = ["k"]
            reduce = millrace.Sum
            def map_batch(self, batch):
                return batch
        """)
        self.assertRegex(self.fails("in.parquet", "--split-size=1Gi"), r'"v": ?9000\b')
        self.job("""
            key = ["k"]
            reduce = millrace.Count
            def map_batch(self, batch):
                assert len(batch) == 1 or batch["v"][0].as_py() != 8192
        """)
        self.assertIn("in.parquet row 8,193", self.fails("in.parquet", "--split-size=1Gi"))

    def test_row_that_waits_for_its_call_is_reported_with_its_text(self):
        keys = [f"key {n % 3}" for n in range(9000)]
        pq.write_table(pa.table({"k": keys, "v": range(9000)}), "in.parquet", row_group_size=3000)
        self.job("""
            key = ["k"]
            reduce = millrace.Count
            async def map_batch(self, batch):
                if 1000 in batch["v"].to_pylist():
                    raise ValueError
                return batch
        """)
        self.assertIn('{"k":"key 1","v":1000}', self.fails("in.parquet"))


if __name__ == "__main__":
    unittest.main()
