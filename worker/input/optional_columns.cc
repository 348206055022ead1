#include "worker/input/optional_columns.h"

#include <algorithm>
#include <mr/detail/column_names.hpp>
#include <set>

#include "common/base/strings.h"
#include "worker/input/table_reader.h"
#include "worker/table/arrays.h"

namespace mr::worker {
namespace {

using NameList = std::vector<std::string_view>;

// Whether the names differ only in their separators, or in one letter or one swap of two. Digits
// and short names, as in address2 or lat, distinguish columns.
bool IsMisspelling(std::string a, std::string b) {
  constexpr size_t kLettersMin = 4;
  for (std::string* name : {&a, &b})
    std::erase_if(*name, [](char c) { return c == '_' || c == '-' || c == ' '; });
  if (std::min(a.size(), b.size()) < kLettersMin) return a == b;
  for (int end = 0; end < 2; ++end) {  // removes the common prefix, and then the common suffix
    const auto [rest_of_a, rest_of_b] = std::ranges::mismatch(a, b);
    a = std::string(a.rbegin(), std::make_reverse_iterator(rest_of_a));
    b = std::string(b.rbegin(), std::make_reverse_iterator(rest_of_b));
  }
  if ((a + b).find_first_of("0123456789") != std::string::npos) return false;
  return (a.size() < 2 && b.size() < 2) || (a.size() == 2 && b == std::string{a[1], a[0]});
}

// Whether `other` has `name` at `index`, and mostly agrees with `own` elsewhere.
bool HasInSamePlace(const NameList& other, std::string_view name, const NameList& own,
                    size_t index) {
  if (index >= other.size() || other[index] != name) return false;
  size_t equal = 0;
  for (size_t i = 0; i < std::min(own.size(), other.size()); ++i) equal += own[i] == other[i];
  return 2 * equal + 1 >= std::max(own.size(), other.size());
}

// Whether the file's first rows have values of the optional column's type in `other`, and none in
// the optional column itself. Sets Substitute::is_guess.
bool HasValuesInstead(const FileToProbe& probe, const table::Column& optional,
                      const std::string& other, bool has_similar_name, bool& is_guess) {
  constexpr uint64_t kRowsMax = 10'000;
  table::Column both = table::Column::Of("", "+s", false, {optional, optional});
  both.children[1].name = other;
  wire::JobConfig config = probe.config;
  config.reading.where.clear();
  const auto reader = TableReader::Open(probe.env, {probe.file, 0, probe.file.size_bytes}, config);
  if (!reader || !(*reader)->Select({.declared = &both})) return false;
  uint64_t rows = 0;
  uint64_t values = 0;
  for (RecordReader::Batch batch; rows < kRowsMax && (*reader)->Next(batch).value_or(false);) {
    rows += batch.records->size();
    for (int64_t row = 0; batch.why_bad.empty() && row < std::ssize(*batch.records); ++row) {
      const auto has_value = [&](const ArrowArray* column) {
        return !table::IsNullAt(*column, batch.rows.offset + column->offset + row);
      };
      if (has_value(batch.rows.children[0])) return false;
      values += has_value(batch.rows.children[1]) ? 1 : 0;
    }
  }
  // A member that most rows of JSON lack has no position to judge by.
  is_guess = !has_similar_name && (*reader)->format() == table::FileFormat::kJsonLines;
  return values > (is_guess ? rows / 2 : 0);
}

}  // namespace

std::vector<Substitute> FindSubstitutes(const table::Column& read,
                                        const std::vector<std::string>& names,
                                        std::string_view sampled, const FileToProbe& probe) {
  std::vector<std::string> folded;
  std::ranges::transform(names, std::back_inserter(folded), names::Folded);
  const NameList own(folded.begin(), folded.end());
  std::vector<Substitute> found;
  for (const table::Column& column : read.children) {
    const std::string name = names::Folded(table::SoughtName(column.name));
    // A name with a dot may be that of a nested member, which `names` does not list.
    if (!column.nullable || std::ranges::count(own, name) > 0 || name.find('.') != name.npos)
      continue;
    std::vector<NameList> complete;  // the sampled files that have the column
    std::set<std::string, std::less<>> different;
    for (const std::string_view line : Split(sampled, '\n')) {
      const NameList list = Split(line, '\t');
      if (std::ranges::count(list, name) == 0) continue;
      complete.push_back(list);
      different.insert(list.begin(), list.end());
    }
    for (const table::Column& each : read.children)
      different.insert(names::Folded(table::SoughtName(each.name)));
    for (size_t i = 0; i < own.size(); ++i) {
      if (different.contains(own[i])) continue;
      const bool is_similar = IsMisspelling(name, folded[i]);
      const auto has_here = [&](const NameList& list) {
        return HasInSamePlace(list, name, own, i);
      };
      bool is_guess = false;
      if ((is_similar || std::ranges::any_of(complete, has_here)) &&
          HasValuesInstead(probe, column, names[i], is_similar, is_guess))
        found.push_back(
            {std::string(table::SoughtName(column.name)), names[i], complete.empty(), is_guess});
    }
  }
  return found;
}

std::string NamesLine(const std::vector<std::string>& names) {
  std::vector<std::string> folded;
  std::ranges::transform(names, std::back_inserter(folded), names::Folded);
  return Join(folded, "\t") + "\n";
}

table::Column NamedColumns(const table::InputSchema& schema) {
  table::Column named = schema.takes_all ? table::Column() : schema.table;
  for (size_t i = 0; i < named.children.size(); ++i)
    named.children[i].nullable &= !schema.guesses[i];
  return named;
}

}  // namespace mr::worker
