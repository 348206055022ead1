// Recognises the row of totals at the end of a spreadsheet's CSV file.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "worker/table/text/text_columns.h"

namespace mr::table {

class TotalsRow {
 public:
  // `line` may be the last row of the file. Both arguments must outlive the object.
  TotalsRow(std::string_view line, const CsvLayout& layout);

  // Unset unless the row begins with a label such as "Total". Empty if the column has no name.
  const std::optional<std::string>& label_column() const { return label_column_; }
  const std::string& label() const { return label_; }

  // Takes the next rows of the file. Pass all of them, including `line`.
  void Add(std::span<const mr_bytes> lines);
  bool is_last() const { return is_last_; }
  // Whether the row's numbers are the sums of the other rows, and too many for a coincidence.
  bool HasSums() const;

 private:
  struct Total {
    size_t field = 0;
    double value = 0;
    double unit = 1;  // of its last digit
    long double sum = 0;
    uint64_t terms = 0;  // of `sum`, except zeros
  };

  std::string_view line_;
  const CsvLayout& layout_;
  std::optional<std::string> label_column_;
  std::string label_;
  std::vector<Total> totals_;
  bool is_last_ = false;
};

}  // namespace mr::table
