// Converts a job's TSV, or its JSON lines without recorded columns, to Arrow batches, for
// `mrsubmit cat --text-pieces`. docs/reference/python-types.md has the rules for the types.
#pragma once

#include <functional>
#include <string_view>

#include "common/base/result.h"
#include "common/json/json.h"

namespace mr::table {

using TextSink = std::function<bool(std::string_view)>;  // returns false to stop
// Each call passes all of the text to the sink, in blocks of any size.
using TextSource = std::function<Status(const TextSink&)>;

// Passes pieces to `print`, each after its size as a little-endian 64-bit integer. The first is a
// JSON object: "quoted" lists the columns whose strings keep their quotes, and "rounded" is a
// number that has lost digits, or is empty. The others are batches as in apps/python/batch.hpp, of
// which the first has no rows. `table` is the output's entry in its receipt.
//
// Reads `source` twice, because the last line may still widen a column.
Status PrintTextPieces(const TextSource& source, const Json& table, const TextSink& print);

}  // namespace mr::table
