# Passes tables of Delta Lake and Iceberg to make(). The argument is a directory for the outputs.
# Each line that it prints, "NAME: VALUE", is a check.
# imports: pyarrow deltalake pyiceberg
import os
import sys

import deltalake
import millrace
from pyiceberg.table import StaticTable


class Ids(millrace.Job):
    columns = ["id", "lang"]
    reduce = millrace.Sum

    def map(self, row):
        yield row["lang"], row["id"]


def main():
    for name, table in {
        "delta": deltalake.DeltaTable("in/lakes/delta", version=0),
        "iceberg": StaticTable.from_metadata(os.path.realpath("in/lakes/iceberg.metadata.json")),
    }.items():
        output = os.path.join(sys.argv[1], name)
        result = millrace.make(Ids, table, output, local=2, reducers=1, progress=False)
        print(f"{name}:", result.to_arrow().to_pylist())


if __name__ == "__main__":
    main()
