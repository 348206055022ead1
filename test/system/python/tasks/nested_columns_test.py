"""Lists, maps and decimals keep their values and types on the way through a job."""

import unittest
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq

from support import JobTest

MAP = pa.map_(pa.string(), pa.int32())
MAPS = [[("a", 1)], [("b", None)], []]
TABLE = pa.table(
    {
        "id": [1, 2, 3],
        "items": [[], [7], [7, 8]],
        "price": [Decimal("0.10")] * 3,
        "tags": pa.array(MAPS, MAP),
        "nested": pa.array([MAPS, None, []], pa.list_(MAP)),
    }
)


class Nested(JobTest):
    def result(self, body, *options):
        pq.write_table(TABLE, "a.parquet")
        self.job(body)
        self.submit("a.parquet", "--output-format", "parquet", *options)
        return pq.read_table("out")

    def test_list_as_key(self):
        body = "columns = ['items', 'id']; key = ['items']; reduce = millrace.Sum\n"
        body += "def map_batch(self, batch): return batch\n"
        rows = self.result(body + "schema = {'items': [int], 'id': int}").to_pylist()
        self.assertCountEqual(rows, TABLE.select(["items", "id"]).to_pylist())
        self.job(body)
        self.submit("a.parquet")
        self.assertIn("each item of the key", self.report)
        pq.write_table(pa.table({"items": [[7, 8], [7, 9], [7, 8]], "id": [1, 2, 3]}), "b.parquet")
        self.assertCountEqual(self.engine("b.parquet", "--strict=0.4"), ["7\t8\t4", "7\t9\t2"])

    def test_maps_in_a_frame(self):
        table = self.result("columns = 'all'\ndef map_batch(self, b): return b.to_pandas()")
        for name in "tags", "nested":
            self.assertEqual(table[name].to_pylist(), TABLE[name].to_pylist())

    def test_empty_lists_in_a_frame_fit_maps_and_lists(self):
        pq.write_table(TABLE.slice(2), "empty.parquet")
        body = (
            "columns = ['tags']\n"
            "def map_batch(self, batch):\n"
            "    for at in range(len(batch)):\n"
            "        frame = batch.slice(at, 1).to_pandas()\n"
            "        yield frame.assign(tags=[%s for tags in frame.tags])"
        )
        for value, expected in ("tags", MAPS), ("list(dict(tags))", [["a"], ["b"], []]):
            table = self.result(body % value, "empty.parquet", "--task-per-split")
            self.assertCountEqual(table["tags"].to_pylist(), [*expected, []])

    def test_map_of_a_lookup(self):
        body = "columns = ['id']; side = millrace.Lookup('id')\ndef map(self, row): yield "
        table = self.result(body + "self.side[row['id']]", "-f", "side=a.parquet")
        self.assertEqual(table["tags"].to_pylist(), MAPS)
        self.assertNotIn("become a struct", self.report)
        self.result(body + "{'new': self.side[row['id']]['tags']}", "-f", "side=a.parquet")
        self.assertIn("become a struct", self.report)

    def test_mean_of_decimals(self):
        body = "columns = ['price']; key = []; reduce = millrace.Mean; schema = {'mean': float}\n"
        table = self.result(body + "def map_batch(self, batch): return batch")
        self.assertEqual(table.to_pylist(), [{"mean": 0.1}])


if __name__ == "__main__":
    unittest.main()
