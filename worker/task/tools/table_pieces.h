// Hands the rows of an output to another program with their types, for `mrsubmit cat
// --parquet-pieces`.
#pragma once

#include <functional>
#include <string_view>

#include "worker/task/tools/table_inspect.h"

namespace mr::worker {

// Passes pieces to `print` until it returns false. A piece is its size, as a little-endian uint64,
// and a Parquet file of a few MiB. Every table that has columns gives at least one.
//
// Parquet files keep their columns. All text files get the same ones: those of `table`, which is an
// output's entry in its receipt (common/output/receipt_tables.h), and inferred ones for the rest.
// Errors: kInvalidArgument for a row that does not fit; those of TableReader and ParquetWriter.
Status PrintParquetPieces(const TableFiles& tables, const Json& table,
                          const std::function<bool(std::string_view)>& print);

}  // namespace mr::worker
