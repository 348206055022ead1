// The member "tables" of a receipt. It has an object for each output whose tasks have described
// their files, under the output's name ("part" for the main one):
//
//   "format"        "parquet", "jsonl", "csv" (with a header row) or "tsv" (without one)
//   "columns"       of every part, as in worker/table/schema_text.h
//   "partition_by"  the names of those among them that directories give, outermost first
//   "fields"        tsv: for each field, the sorted names of the types that it has had
//   "members"       tsv, and jsonl without "columns": for each path at which JSON has strings, the
//                   sorted names of the types that these stand for. A path is a JSON pointer that
//                   begins with the column, and has "~" for the items of a list
//   "filter"        true if the parts have rows of the input as the input has them
//   "input_schema"  filter on text: its "columns" are those that the job has read
//   "kept_columns"  filter without "columns": those that the directories of its parts give
//   "header"        csv: the header row, without quotes
//   "csv"           filter on text: "separator", "null", "decimal_comma" and "date_format"
//   "parts_differ"  true, instead of "format", "columns" and "header", if the parts do not agree
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/io/env.h"
#include "common/json/json.h"
#include "common/json/spec.h"
#include "common/wire/job.h"

namespace mr {

// The members "tables" and "layout" of the receipt in `directory`, as far as it has them. Errors:
// the receipt exists but cannot be read.
Result<Json> ReadOutputFormats(Env& env, const std::string& directory);

// The object for one output in the result of ReadOutputFormats(); empty if there is none.
Json TableOfOutput(const Json& formats, std::string_view output);

// Fails with kInvalidArgument if one of `files` is a part with keys and values whose suffix .tsv
// would make a reader of tables take its first line for a header.
Status CheckTablesHaveHeaders(Env& env, const std::vector<wire::InputFile>& files);

}  // namespace mr
