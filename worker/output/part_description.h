// What a task knows about the columns of one of its files. The finish task combines the
// descriptions of an output's parts into a table of the receipt (common/output/receipt_tables.h),
// which has the same members.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/wire/output_name.h"
#include "worker/table/schema.h"
#include "worker/table/source_rows.h"

namespace mr::worker {

struct PartDescription {
  std::string text;   // one line of JSON; empty if nothing is known
  uint64_t hash = 0;  // wire::OutputFile::schema_hash
};

// `is_inferred`: other tasks may have other columns, and the finish task is to unite them.
PartDescription DescribeBatches(const table::Column& columns, wire::PartFormat format,
                                bool is_inferred);

// For columns of integers, the first value that no float holds exactly. A path has the name of each
// member, and "" for the items of a list or map.
using InexactIntegers = std::map<std::vector<std::string>, std::string>;
void FindInexactIntegers(const table::Column& columns, const ArrowArray& batch,
                         InexactIntegers& found);
// The description's member for inexact integers. It is part of neither the hash nor the receipt.
inline constexpr char kInexactMember[] = "inexact";
PartDescription WithInexactIntegers(PartDescription description, const InexactIntegers& found);

// `declared`: the columns that the filter reads, or null. Errors: those of table::ImportSchema().
Result<PartDescription> DescribeKeptRows(const table::SourceFile& file,
                                         const table::Column* declared);

// A job whose main output is text may leave this file in its scratch directory: a JSON object with
// "members" and, for TSV, "fields", as in common/output/receipt_tables.h. The names of the types
// have a meaning only for the job's own SDK.
inline constexpr char kFieldTypesFile[] = ".field-types";
// `text`: the content of kFieldTypesFile. Errors: kInvalidArgument.
Result<PartDescription> DescribeFields(std::string_view text);

}  // namespace mr::worker
