// Prepares the SDK's scanner for the rows of one CSV file.
#pragma once

#include <mr/csv_row.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "worker/table/text/text_columns.h"

namespace mr::table {

// Returns the names of the columns. Errors: kInvalidArgument if the head is malformed.
Result<std::vector<std::string>> ReadCsvHead(const CsvLayout& layout, std::string_view path,
                                             CsvRow& row);

// The number of fields that each row must have: a head may end with a separator that rows lack.
size_t RequiredCsvFields(const std::vector<std::string>& names);

}  // namespace mr::table
