#include "worker/table/text/totals_row.h"

#include <algorithm>
#include <cmath>
#include <mr/csv_row.hpp>
#include <mr/detail/flat_type.hpp>

#include "worker/table/text/csv_head.h"
#include "worker/table/text/field_kinds.h"
#include "worker/table/text/text_values.h"

namespace mr::table {

TotalsRow::TotalsRow(std::string_view line, const CsvLayout& layout)
    : line_(line), layout_(layout) {
  CsvRow row;
  const Result<std::vector<std::string>> names = ReadCsvHead(layout, "", row);
  if (!names || line == layout.head || !TryParseRow(line, row)) return;
  size_t index = 0;
  while (index < row.size() && row[index].empty()) ++index;
  if (index + 1 >= row.size()) return;
  label_ = reading::Bare(row[index]);
  // A list of words may end with "total".
  if (!reading::IsTotalsLabel(label_) || (label_[0] > 'Z' && !label_.ends_with(':'))) return;
  label_column_ = index < names->size() ? (*names)[index] : "";
  std::string scratch;
  while (++index < row.size()) {
    const std::string_view text = StandardText(reading::Bare(row[index]), layout.spelling, scratch);
    const std::optional<NumberText> number = NumberText::Of(text);
    if (double value = 0; number && ReadDoubleText(text, value) && value != 0)
      totals_.push_back({index, value, std::pow(0.1, number->fraction.size())});
  }
}

void TotalsRow::Add(std::span<const mr_bytes> lines) {
  CsvRow row;
  if (!ReadCsvHead(layout_, "", row)) return;
  std::string scratch;
  for (const mr_bytes& bytes : lines) {
    const std::string_view line = mr::detail::ToView(bytes);
    is_last_ = line == line_;
    if (is_last_ || line == layout_.head || !TryParseRow(line, row)) continue;
    for (Total& total : totals_) {
      const std::string_view field =
          total.field < row.size() ? reading::Bare(row[total.field]) : "";
      double value = 0;
      if (field.empty() || !ReadDoubleText(StandardText(field, layout_.spelling, scratch), value))
        continue;
      total.sum += value;
      total.terms += value != 0 ? 1 : 0;
    }
  }
}

bool TotalsRow::HasSums() const {
  size_t sums = 0;
  for (const Total& total : totals_) {
    // A spreadsheet adds up exact values, but exports rounded ones.
    const double rounding = total.unit * (total.unit < 1 ? 0.5 + std::sqrt(total.terms) / 2 : 0.5);
    const double size = std::abs(total.value);
    if (std::abs(total.sum - total.value) > std::clamp(rounding, size * 1e-12, size / 100))
      continue;
    if (total.terms > 2) return true;  // other columns may have averages
    sums += total.terms == 2 ? 1 : 0;
  }
  // The ranks 1, 2 and 3 are a sum too, so two terms count only if all columns agree.
  return sums > 0 && sums == totals_.size();
}

}  // namespace mr::table
