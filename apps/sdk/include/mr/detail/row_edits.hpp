// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The host's side of mr_sink.set(): collects the values that a filter sets, and puts them into rows
// of JSON or CSV. The engine and the test host share it. Jobs do not need this header.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include <mr/mr_abi.h>
#include <mr/detail/csv_fields.hpp>
#include <mr/detail/ieee.hpp>
#include <mr/detail/json_column.hpp>

namespace mr::editing {

// A child of mr_job_def.set_schema.
struct Target {
  std::string name;  // in the files; empty if the user has chosen no column
  std::string format;
  bool nullable = false;
};

// The values for the rows of one call of map(). Its functions throw Fatal for a misuse of the ABI.
class Cells {
 public:
  enum class State : std::uint8_t { kUnchanged, kNull, kValue };

  explicit Cells(std::vector<Target> targets) : targets_(std::move(targets)) {
    for (const Target& target : targets_) {
      const std::string column = "the filter sets the column " + detail::Quote(target.name);
      if (target.format.size() != 1 || View("blgu").find(target.format) == View::npos)
        throw Fatal(column + ", whose type is not bool, int64, double or text");
      const auto is_same = [&](const Target& other) { return other.name == target.name; };
      if (!target.name.empty() && std::count_if(targets_.begin(), targets_.end(), is_same) > 1)
        throw Fatal(column + " twice: choose another name");
    }
  }

  void Reset(std::size_t rows) {
    rows_ = rows;
    cells_.clear();
    bytes_.clear();
  }

  void Set(std::size_t row, std::size_t column, mr_bytes value) {
    if (row >= rows_ || column >= targets_.size())
      throw Fatal("the plugin called set() for a row or a column that does not exist");
    const Target& target = targets_[column];
    const bool is_null = value.size == MR_UNSET;
    const bool fits = is_null
                          ? target.nullable
                          : target.format == "u" || value.size == (target.format == "b" ? 1 : 8);
    if (!fits) throw Fatal("the value does not fit the column " + detail::Quote(target.name));
    if (target.name.empty()) return;
    cells_.resize(rows_ * targets_.size());
    const View bytes = is_null ? View() : View(value.data, value.size);
    cells_[row * targets_.size() + column] = {is_null ? State::kNull : State::kValue, bytes_.size(),
                                              bytes.size()};
    bytes_ += bytes;
  }

  const std::vector<Target>& targets() const { return targets_; }
  bool empty() const { return cells_.empty(); }
  State state(std::size_t row, std::size_t column) const {
    return empty() ? State::kUnchanged : cells_[row * targets_.size() + column].state;
  }
  bool changes(std::size_t row) const {
    for (std::size_t column = 0; column < targets_.size(); ++column) {
      if (state(row, column) != State::kUnchanged) return true;
    }
    return false;
  }
  // Requires state(row, column) == State::kValue.
  View value(std::size_t row, std::size_t column) const {
    const Cell& cell = cells_[row * targets_.size() + column];
    return View(bytes_).substr(cell.begin, cell.size);
  }

 private:
  struct Cell {
    State state = State::kUnchanged;
    std::size_t begin = 0, size = 0;  // in bytes_
  };
  std::vector<Target> targets_;
  std::size_t rows_ = 0;
  std::vector<Cell> cells_;  // row by row; empty until a value is set
  std::string bytes_;
};

// Rewrites the rows of one text file, and preserves all bytes outside the changed values. Its
// functions throw Fatal and BadRecord.
class LineEditor {
 public:
  // Appends a JSON string. Returns how often it has replaced invalid UTF-8 with U+FFFD.
  using QuoteJson = std::uint64_t (*)(View text, std::string& to);

  // For JSON lines. `cells` must outlive the editor.
  LineEditor(const Cells& cells, QuoteJson quote) : cells_(cells), quote_(quote) {}

  // Switches the editor to CSV. The arguments are those of reading::ReadHead().
  void BeginCsv(View head, char separator, bool exact_width, const reading::Spelling& spelling) {
    is_csv_ = true;
    has_decimal_comma_ = spelling.decimal_comma;
    const reading::CsvNames header{
        reading::ReadHead(head, separator, exact_width, spelling, "the input", row_)};
    columns_.assign(header.all.size(), names::kNone);
    for (std::size_t column = 0; column < cells_.targets().size() && !header.all.empty();
         ++column) {
      const std::string& name = cells_.targets()[column].name;
      if (name.empty()) continue;
      if (const auto field = names::Find(header, name)) {
        if (std::exchange(columns_[*field], column) != names::kNone) RefuseOverlap();
        continue;
      }
      columns_.push_back(column);
      added_names_ += detail::CsvSelection::Separator(row_);
      AppendQuoted(name, added_names_);
    }
  }

  // The text to append to the CSV header, before its line end.
  const std::string& added_names() const { return added_names_; }
  std::uint64_t replaced() const { return replaced_; }

  bool Changes(std::size_t row) const {
    return !added_names_.empty() || (!cells_.empty() && cells_.changes(row));
  }
  // `line` has no line end. The result is valid until the next call.
  View Edit(std::size_t row, View line) {
    result_.clear();
    if (is_csv_) {
      EditCsv(row, line);
    } else {
      EditJson(row, line);
    }
    return result_;
  }

 private:
  using State = Cells::State;
  struct Change {
    View old;  // empty for a new member
    std::size_t column;
  };

  void EditJson(std::size_t row, View line) {
    document_.Parse(line);
    detail::JsonMembers members(document_, document_.root());
    changes_.clear();
    for (std::size_t column = 0; column < cells_.targets().size(); ++column) {
      if (cells_.state(row, column) == State::kUnchanged) continue;
      const std::size_t entry = members.Column(cells_.targets()[column].name);
      const View old =
          entry == names::kNone ? line.substr(line.rfind('}'), 0) : document_[entry].raw;
      const auto is_later = [&](const Change& other) { return other.old.data() > old.data(); };
      changes_.insert(std::find_if(changes_.begin(), changes_.end(), is_later), {old, column});
    }
    const char* copied = line.data();
    bool has_members = document_.root().count > 0;
    for (const auto& [old, column] : changes_) {
      if (old.data() < copied) RefuseOverlap();
      result_.append(copied, old.data());
      copied = old.data() + old.size();
      if (old.empty()) {
        if (std::exchange(has_members, true)) result_ += ',';
        quote_(cells_.targets()[column].name, result_);
        result_ += ':';
      }
      AppendValue(row, column);
    }
    result_.append(copied, line.data() + line.size());
  }

  void EditCsv(std::size_t row, View line) {
    row_.parse(line);
    std::size_t begin = 0;
    for (std::size_t field = 0; field < columns_.size(); ++field) {
      View old;
      if (field < row_.size()) {
        old = detail::CsvSelection::Written(row_, field, begin);
        if (field > 0) result_ += line[begin - 1];
        begin += old.size() + 1;
      } else {
        result_ += detail::CsvSelection::Separator(row_);
      }
      const std::size_t column = columns_[field];
      if (column == names::kNone || cells_.state(row, column) == State::kUnchanged) {
        result_ += old;
      } else {
        AppendValue(row, column);
      }
    }
    if (result_.empty())
      throw Fatal("the filter sets the only column of CSV to null, which would be an empty line");
  }

  void AppendValue(std::size_t row, std::size_t column) {
    if (cells_.state(row, column) == State::kNull) {
      result_ += is_csv_ ? "" : "null";
      return;
    }
    const View value = cells_.value(row, column);
    const char format = cells_.targets()[column].format[0];
    if (format == 'b') {
      result_ += value[0] != 0 ? "true" : "false";
    } else if (format == 'l') {
      result_ += std::to_string(As<std::int64_t>(value));
    } else if (format == 'g') {
      AppendReal(As<double>(value));
    } else if (is_csv_) {
      AppendQuoted(value, result_);
    } else {
      replaced_ += quote_(value, result_);
    }
  }

  void AppendReal(double real) {
    if (!detail::IsFinite(real)) {
      return AppendQuoted(detail::IsNan(real) ? "NaN"
                          : real > 0          ? "Infinity"
                                              : "-Infinity",
                          result_);
    }
    char digits[32];
    char* const end = std::to_chars(digits, digits + sizeof digits, real).ptr;
    if (has_decimal_comma_) {
      std::replace(digits, end, '.', ',');
      return AppendQuoted(View(digits, end - digits), result_);
    }
    result_.append(digits, end);
    // Readers that infer types would take a whole number for an integer.
    if (View(digits, end - digits).find_first_of(".e") == View::npos) result_ += ".0";
  }

  static void AppendQuoted(View field, std::string& to) {
    to += '"';
    for (std::size_t at; (at = field.find('"')) != View::npos; field.remove_prefix(at + 1))
      to.append(field.substr(0, at + 1)) += '"';
    to.append(field) += '"';
  }

  template <class T>
  static T As(View bytes) {
    T value;
    std::memcpy(&value, bytes.data(), sizeof value);
    return value;
  }

  [[noreturn]] static void RefuseOverlap() {
    throw Fatal("two columns that the filter sets are the same in the file: choose another name");
  }

  const Cells& cells_;
  const QuoteJson quote_;
  std::string result_;
  std::uint64_t replaced_ = 0;

  detail::JsonDocument document_;
  std::vector<Change> changes_;  // in the order of the line

  bool is_csv_ = false, has_decimal_comma_ = false;
  CsvRow row_;
  std::vector<std::size_t> columns_;  // for each field of the output: its target, or names::kNone
  std::string added_names_;
};

}  // namespace mr::editing
