"""Conversions and their warnings, objects and data frames as results, and column metadata."""

import collections
import dataclasses
import datetime as dt
import enum
import itertools
import json
import os
import sys
import threading
import types
import unittest
from pathlib import Path

import millrace
import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pydantic
from millrace._api import _warnings
from support import JobTest

Size = collections.namedtuple("Size", "height width")
Suit = enum.Enum("Suit", {"CLUB": "club"})
Shade = enum.Enum("Shade", {"DARK": "dark"}, type=str)


class Row(pydantic.BaseModel):
    suit: Suit
    tags: set[str]


def job_of(base=millrace.Job, **members):
    """It avoids the name of the built-in metaclass, which would turn off a warning."""
    return types.new_class("J", (base,), {}, lambda body: body.update(members, __module__=__name__))


def run(values, reduce, key="k", **members):
    return millrace.run(job_of(map=lambda _, v: [(key, v)], reduce=reduce, **members), values)


def arrived(value):
    seen = []
    run([value], lambda _, key, values: seen.extend(values))
    return seen[0]


def count_gets(self, key, values):
    yield key, sum(each == (1, 200) for each in values)


def pass_on(self, key, values):
    return [(key, each) for each in values]


class Conversions(JobTest):
    def assert_warns(self, text):
        self.assertRegex("\n".join(_warnings.texts()), text)

    def test_not_a_time_keeps_its_type(self):
        import pandas

        seen = []
        run([pandas.NaT], lambda _, key, values: seen.extend(values), keep_value_types=True)
        self.assertIs(seen[0], pandas.NaT)

    def test_a_comparison_with_a_tuple_warns(self):
        for reduce, combine in ((count_gets, None), (count_gets, pass_on), (pass_on, count_gets)):
            self.assertEqual(run([(1, 200)], reduce, combine=combine), ["k\t0"])
            self.assert_warns("tuple.*keep_value_types")
            for keeps in (False, True):
                lines = run([(1, 200)], reduce, combine=combine, keep_value_types=keeps)
                self.assertEqual((lines, _warnings.texts()), ([f"k\t{keeps:d}"], []))

    def test_unpacking_does_not_warn(self):
        lines = run([("x", 1)] * 2, lambda _, key, values: [sum(n for x, n in values)])
        self.assertEqual((lines, _warnings.texts()), (["2"], []))

    def test_tuples_in_the_engine(self):
        self.write("in", "a\n")
        start = "def map(self, line): yield line, (1, 2)\n"
        self.job(start + "def reduce(self, key, values): yield len(set(values))")
        self.assertIn("keep_value_types", self.fails("in"))
        start += "reduce = millrace.Sum\ndef combine(self, k, values): yield k, test(*values)"
        self.job(start, before="def test(value): return value in [(1, 2)]\n")
        self.assertEqual(self.engine("in"), ["a\t0"])
        self.assertIn("keep_value_types", self.report)
        self.job(start, before="def test(value): return type(value) is list\n")
        self.assertEqual(self.both("in"), ["a\t1"])

    def test_a_named_tuple_is_a_list_with_fields(self):
        def grow(self, key, values):
            for size in values:
                size[0] += size.width
                yield size
                yield key.height

        for combine in None, pass_on:
            self.assertEqual(run([Size(1, 2)], grow, Size(7, 8), combine=combine), ["[3, 2]", "7"])
            self.assert_warns("Size.*keep_value_types")
        self.assertEqual(arrived(collections.namedtuple("Word", "count")(5)).count, 5)

    def test_an_array_warns(self):
        self.assertEqual(arrived({"v": np.ones(1)}), {"v": [1]})
        self.assert_warns("ndarray.*keep_value_types")

    def test_numpy_booleans_and_missing_values_warn(self):
        for value, expected in ((np.True_, True), (pd.NaT, None), (pd.NA, None)):
            self.assertIs(arrived(value), expected)
            self.assert_warns("keep_value_types")
        self.assertEqual((run([np.True_] * 2, millrace.Sum), _warnings.texts()), (["k\t2"], []))

    def test_the_text_of_a_tuple_warns(self):
        self.assertEqual(run([(1, 2)], lambda _, key, values: [f"{next(values)}"]), ["[1, 2]"])
        self.assert_warns("brackets.*keep_value_types")
        self.assertEqual((run([(1, 2)], pass_on), _warnings.texts()), (["k\t[1, 2]"], []))

    def test_periods_and_intervals_are_keys(self):
        keys = [pd.Period("1970-01-01"), pd.Period("1970-01"), pd.Period("2026-01")]
        keys += [pd.Interval(2, 3, "left"), pd.Interval(2, 3), pd.Interval(10, 11)]
        job = job_of(map=lambda _, k: [(k, 1)], reduce=lambda _, k, ones: [(repr(k), sum(ones))])
        self.assertEqual(millrace.run(job, keys[::-1] * 2, tasks=2), [f"{k!r}\t2" for k in keys])
        with self.assertRaisesRegex(millrace.Fatal, "model_dump"):
            millrace.run(job, [Row(suit="club", tags=[])])

    def test_zoned_times(self):
        def days(self, row):
            yield {"day": row["at"][0].day}

        for zone, unit in (("Asia/Tokyo", "us"), ("+09:00", "ns")):
            times = pa.array([[dt.datetime(2026, 1, 1, 20)]], pa.list_(pa.timestamp(unit, zone)))
            for keeps, day in ((True, 2), (None, 1)):
                job = job_of(columns="all", map=days, keep_value_types=keeps)
                self.assertEqual(millrace.run(job, pa.table({"at": times})), [f'{{"day":{day}}}'])
                self.assert_warns("^$" if keeps else "UTC.*keep_value_types")

    def test_a_subclass_that_pickle_cannot_copy_arrives_as_its_base(self):
        class Text(str):
            pass

        class Prefixed(str):
            def __new__(cls, text):
                return super().__new__(cls, "id:" + text)

        locked, large = Text("a"), Text("b")
        locked.lock, large.document = threading.Lock(), "x" * 10_000
        for value in (locked, large, Prefixed("c"), types.MappingProxyType({1: 2})):
            self.assertEqual(arrived(value), value)
            self.assert_warns("base type")
        with self.assertRaisesRegex(millrace.Fatal, "cannot be a lock"):
            arrived([threading.Lock()])

    def test_data_that_looks_like_a_tag_stays_data(self):
        data = {"\0millrace": ["pickle", "x"]}
        for value in (data, (data,), collections.OrderedDict(data), np.array([data])):
            expected = json.dumps(data if isinstance(value, dict) else [data])
            for keeps, combine in itertools.product((None, False, True), (None, pass_on)):
                lines = run([value], pass_on, combine=combine, keep_value_types=keeps)
                self.assertEqual(lines, ["k\t" + expected])
        for columns in (None, {"left": ["id", "data"]}):
            row = {"id": 1, "data": data}
            job = job_of(
                millrace.Join, on="id", columns=columns, left_only=lambda _, r: [{"r": repr(r)}]
            )
            self.assertEqual(json.loads(*millrace.run(job, {"left": [row]})), {"r": repr(row)})

    def test_a_value_may_contain_itself(self):
        for value in ({}, collections.OrderedDict()):
            value["a"] = value["b"] = value
            copy = arrived(value)
            self.assertIs(copy["b"], copy)

    def test_the_bytes_are_the_same_in_each_process(self):
        program = """if True:
            import collections, os, sys, types
            from millrace._api import _codec
            text = "ab" if os.environ["PYTHONHASHSEED"] == "1" else "".join(["a", "b"])
            sets = types.SimpleNamespace(a=set("abcdef"), b={None, frozenset("xyz"), "c"})
            print(_codec.encode([sets, collections.deque([text, "ab"])], _codec.LIST))"""
        first, second = (
            self.command([sys.executable, "-c", program], env={**os.environ, "PYTHONHASHSEED": n})
            for n in "12"
        )
        self.assertEqual(first, second)

    def test_a_key_needs_a_known_equality(self):
        @dataclasses.dataclass(frozen=True)
        class Word:
            text: str

        class AnyCase(Word):
            def __eq__(self, other):
                return self.text.lower() == other.text.lower()

        self.assertEqual(run([1, 1], millrace.Sum, Word("a")), ['{"text": "a"}\t2'])
        with self.assertRaisesRegex(millrace.Fatal, "a key cannot be a AnyCase"):
            run([1], millrace.Sum, AnyCase("a"))


class Results(JobTest):
    def test_objects_are_written_as_their_data(self):
        values = [Size(1, 2), Shade.DARK, collections.Counter("a"), Suit.CLUB, Path("p"), {2, 1}]
        fields = ["[1, 2]", "dark", '{"a": 1}', "club", "p", "[1, 2]"]
        self.assertEqual(run(values, pass_on), ["k\t" + each for each in fields])
        self.assertEqual(run([Size(3, 4)], millrace.Max, Size(1, 2)), ["1\t2\t3\t4"])

    def test_models_and_mappings_are_rows(self):
        row = {"suit": "club", "tags": ["a", "b"]}
        for item in (Row(**row), collections.UserDict(row)):
            for result, expected in ((item, row), ({"in": [item]}, {"in": [row]})):
                job = job_of(map=lambda _, each: [each])
                self.assertEqual(json.loads(*millrace.run(job, [result])), expected)
                self.assertEqual(millrace.run(job, [result], as_table=True).to_pylist(), [expected])
        job = job_of(map_batch=lambda _, batch: collections.UserDict(ids=[[1, 2]]))
        self.assertEqual(millrace.run(job, [{"a": 1}]), ['{"ids":[1,2]}'])

    def test_sums_and_means_of_vectors(self):
        vectors = [np.array([1e16, 1]), np.array([1, 2]), np.array([-1e16, 3])]
        schema = {"k": str, "v": [float]}
        self.assertEqual(run(vectors, millrace.Sum, schema=schema), ['{"k":"k","v":[1.0,6.0]}'])
        self.assertEqual(run(vectors, millrace.Mean), [f"k\t{1 / 3}\t2.0"])
        self.assertEqual(run([np.eye(2, dtype=int)] * 2, millrace.Sum), ["k\t[2, 0]\t[0, 2]"])
        both = millrace.Aggregates(millrace.Sum, millrace.Count)
        for reduce, values in ((millrace.Sum, [(v, 1) for v in vectors]), (both, vectors)):
            job = job_of(map=lambda _, value: [("k", value)], reduce=reduce)
            self.assertEqual(millrace.run(job, values[::-1], tasks=2), ["k\t[1.0, 6.0]\t3"])
        with self.assertRaisesRegex(millrace.Fatal, "different shapes"):
            run([np.ones(2), np.ones(3)], millrace.Mean)

    def test_a_join_needs_only_one_method(self):
        inputs = {"left": [{"id": 1}, {"id": 2}], "right": [{"id": 2}, {"id": 3}]}
        for method, line in (("left_only", '{"id":1}'), ("right_only", '{"id":3}')):
            job = job_of(millrace.Join, on="id", **{method: lambda _, row: [row]})
            self.assertEqual(millrace.run(job, inputs), [line])

    def test_a_reduce_returns_a_frame(self):
        def frame(self, key, values):
            whole = pd.DataFrame({"zip": key, "n": np.int32(list(values)), "day": dt.date.max})
            return whole[whole.n > 1]

        rows = [{"zip": "007", "n": 2, "day": dt.date.max}]
        job = job_of(map=lambda _, line: [(line[:3], int(line[3]))], reduce=frame)
        table = millrace.run(job, ["0011", "0071", "0072"], as_table=True)
        self.assertEqual((table.to_pylist(), table["n"].type), (rows, pa.int32()))
        self.write("in", "0011\n0071\n0072\n")
        result = millrace.make(job, "in", "out", local=1, progress=False)
        self.assertEqual(repr(result.to_pandas().to_dict("records")), repr(rows))
        self.job("columns = ['zip', 'n']\ndef map(self, row): yield row")
        self.assertEqual(self.inline("out"), ['{"zip":"007","n":2}'])

    def test_a_frame_loses_nothing_silently(self):
        noon = dt.datetime(2026, 1, 1, 12)
        zoned = noon.replace(tzinfo=dt.timezone.utc)
        mixed = [noon.date(), noon], [noon, zoned], [zoned, noon], ["a", b"a"]
        for values in ([pd.Period("2026-01")], [pd.Interval(0, 1)], *mixed):
            frame = pd.DataFrame({"x": values})
            with self.assertRaisesRegex(millrace.Fatal, "column 'x'"):
                run([1], lambda _, key, values, frame=frame: frame)
            job = job_of(map_batch=lambda _, batch, frame=frame: frame)
            millrace.run(job, [{"a": 1}], as_table=True)
            self.assertIn("column 'x'", "".join(_warnings.texts()))
        alike = pd.DataFrame({"x": [zoned, pd.Timestamp(zoned), pd.NaT]}, dtype=object)
        self.assertEqual(len(run([1], lambda _, key, values: alike)), 3)

    def test_a_group_with_only_nan_fits_any_type(self):
        def frame(self, key, values):
            return pd.DataFrame({"x": ["text" if key == "b" else np.nan]})

        job = job_of(map=lambda _, key: [(key, 1)], reduce=frame)
        table = millrace.run(job, ["a", "b", "c"], as_table=True)
        self.assertEqual(table.to_pydict(), {"x": [None, "text", None]})

    def test_a_series_with_labels_warns(self):
        for data, warnings in (({"n": 1, "sum": 2}, 1), ([1, 2], 0)):
            lines = run([data], lambda _, key, values: pd.Series(next(values)))
            self.assertEqual((lines, len(_warnings.texts())), (["1", "2"], warnings))

    def test_a_series_in_a_declared_list_does_not_warn(self):
        for schema, warnings in (None, 1), ({"x": [int]}, 0):
            job = job_of(map=lambda _, n: [{"x": pd.Series({"a": n, "b": 2})}], schema=schema)
            table = millrace.run(job, [1], as_table=True)
            self.assertEqual(table.to_pydict(), {"x": [[1, 2]]})
            self.assertEqual(len(_warnings.texts()), warnings)

    def test_metadata_stays_while_it_is_true(self):
        label = {"names": ["no", "yes"], "_type": "ClassLabel"}
        for name in "ab":
            features = {"kept": label, "replaced": label, "differs": {**label, "names": [name]}}
            fields = [pa.field(each, pa.int64(), metadata={"unit": "m"}) for each in features]
            described = {"huggingface": json.dumps({"info": {"features": features}})}
            pq.write_table(pa.table([[0]] * 3, pa.schema(fields, described)), name + ".parquet")
        self.job("def map_batch(self, batch): return batch.set_column(1, 'replaced', batch[0])")
        self.submit("a.parquet", "b.parquet")
        schema = pq.read_table("out").schema
        described = json.loads(schema.metadata[b"huggingface"])
        self.assertEqual(described, {"info": {"features": {"kept": label}}})
        self.assertEqual([each.metadata or None for each in schema], [{b"unit": b"m"}, None, None])


if __name__ == "__main__":
    unittest.main()
