// The member "tables" of a receipt. It has an object for each output whose tasks have described
// their files, under the output's name ("part" for the main one):
//
//   "format"        "parquet", "jsonl", "csv" (with a header row) or "tsv" (without one)
//   "columns"       of every part, as in worker/table/schema_text.h
//   "partition_by"  the names of the partition columns among "columns", outermost first
//   "fields"        tsv: for each field, the sorted names of the types that it has had
//   "members"       tsv, and jsonl without "columns": for each path at which JSON has strings, the
//                   sorted names of the types that these stand for. A path is a JSON pointer that
//                   begins with the column, and has "~" for the items of a list
//   "filter"        true if the parts hold input rows in their original format
//   "input_schema"  filter on text: its "columns" are those that the job has read
//   "kept_columns"  filter without "columns": the partition columns kept from its input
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

// Returns the members "tables" and "layout" of the receipt in `directory`, if present. Errors: the
// receipt exists but cannot be read.
Result<Json> ReadOutputFormats(Env& env, const std::string& directory);

// The object for one output in the result of ReadOutputFormats(); empty if there is none.
Json TableOfOutput(const Json& formats, std::string_view output);

// Fails with kInvalidArgument if one of `files` is a key/value part named *.tsv. It has no header,
// so a table reader would mistake its first record for one.
Status CheckTablesHaveHeaders(Env& env, const std::vector<wire::InputFile>& files);

}  // namespace mr
