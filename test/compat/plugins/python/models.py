# Uses exact batches, and reads results piece by piece. The argument is a directory for the outputs.
# Each line that it prints, "NAME: VALUE", is a check.
# imports: pyarrow numpy
import os
import subprocess
import sys

import millrace
import numpy
import pyarrow
import pyarrow.parquet

ORDERS = "in/tables/orders.parquet"


class Embed(millrace.Job):
    columns = ["product"]
    batch_size = 2

    def map_batch(self, batch):
        products = batch["product"].to_pylist()
        if 9 in products:
            raise ValueError("unreadable")
        vectors = numpy.array([[product, len(batch)] for product in products], numpy.float32)
        yield {"product": products, "vector": vectors}


class Lengths(millrace.Job):
    batch_size = 3

    def map_batch(self, batch):
        return {"length": [len(line) for line in batch["line"].to_pylist()]}


class Totals(millrace.Job):
    columns = ["product", "price"]
    reduce = millrace.Sum

    def map(self, row):
        yield row["product"], row["price"]


def make(job, inputs, name, **options):
    output = os.path.join(sys.argv[1], name)
    return millrace.make(job, inputs, output, local=1, progress=False, **options)


def described(table):
    # pyarrow chooses the name of a list's child.
    types = [f"{field.name} {field.type}".replace("element:", "item:") for field in table.schema]
    return types, table.to_pylist()


def pieces_of(path):
    printed = subprocess.check_output(["mrsubmit", "cat", "--parquet-pieces", path])
    while size := int.from_bytes(printed[:8], "little"):
        yield pyarrow.parquet.read_table(pyarrow.BufferReader(printed[8 : 8 + size]))
        printed = printed[8 + size :]


def main():
    result = make(Embed, ORDERS, "vectors", skip_bad_records="50%", per_file=True)
    print("exact batches with a bad row:", described(result.to_arrow()))
    print("batches():", described(pyarrow.Table.from_batches(result.batches())))
    result = make(Lengths, "in/stop.txt", "lengths", input_format="lines", output_format="parquet")
    print("batches of lines:", described(result.to_arrow()))
    for form in ("tsv", "jsonl"):
        result = make(Totals, ORDERS, form, output_format=form, reducers=1)
        print(f"the types of {form}:", described(result.to_arrow()))
    table = pyarrow.table({"product": [1, 2, 3]})
    print("run() on a table:", described(millrace.run(Embed, table, as_table=True)))
    print("cat --parquet-pieces:", described(pyarrow.concat_tables(pieces_of(ORDERS))))


if __name__ == "__main__":
    main()
