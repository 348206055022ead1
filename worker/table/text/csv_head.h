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

// Returns false if the line is malformed. The reader of the job reports such rows.
bool TryParseRow(std::string_view line, CsvRow& row);

}  // namespace mr::table
