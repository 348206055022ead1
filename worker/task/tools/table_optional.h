// Checks a job's optional columns in a sample of its files, for `mrtask table`.
#pragma once

#include <string_view>

#include "worker/task/tools/table_inspect.h"

namespace mr::worker {

// `columns`: "input_columns" of DescribeJson(), or a table::InputSchema. Returns {"warnings",
// "names": for PlanResults::sampled_names, "is_all": no member of an archive was left out}.
// Ignores files that cannot be read.
Result<Json> CheckOptionalColumns(const TableFiles& tables, std::string_view columns);

}  // namespace mr::worker
