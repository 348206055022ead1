// Infers the type of a column of a job's result from all of its values, and converts them. Unlike
// infer_columns.cc, it guesses nothing: a string has another type only if the receipt says so.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "worker/table/text/result_json.h"
#include "worker/table/text/text_values.h"

namespace mr::table {

// The type that the strings at a path stand for. See "members" in common/output/receipt_tables.h.
using StringTypes = std::map<std::string, std::string>;
// Whether strings can stand for the type with this name in a receipt.
bool IsStringType(const std::string& name);

// A table, a column or a part of one. Observe all values, call Decide(), and then append them.
class ResultColumn {
 public:
  // `types` must outlive the column. Without further arguments, this is a table.
  explicit ResultColumn(const StringTypes& types, std::string name = "", std::string path = "");

  // Adds the member if it is new. `hint` is its probable index.
  ResultColumn& Member(std::string_view name, size_t hint);
  std::vector<ResultColumn>& members() { return members_; }
  void ObserveObject(ResultJson& json, ResultJson::Children object);
  void Observe(ResultJson& json, size_t entry);
  void ObserveString(std::string_view text);

  // For a top-level column. It becomes text or binary if its values have no common type.
  // `is_decimal_field`: a decimal gets the least precision that holds its values.
  const Column& Decide(bool is_decimal_field);
  bool is_mixed() const { return is_mixed_; }
  // Whether strings keep their quotes, because 1 and "1" could otherwise be confused.
  bool is_quoted() const;

  // These return false if a value does not fit. `entry` is kNone for a missing member.
  bool AppendObject(ResultJson& json, ResultJson::Children object, ColumnBuilder& out) const;
  bool Append(ResultJson& json, size_t entry, ColumnBuilder& out) const;
  bool AppendString(std::string_view text, ColumnBuilder& out) const;

 private:
  void ObserveInteger(std::string_view raw);
  bool HasBinary() const;
  // `is_typed`: the top-level column has StringTypes, so it gets the types that Parquet would have.
  bool DecideType(bool is_typed, bool is_nested, bool is_decimal_field);
  std::string DecimalFormat(bool is_narrowest) const;

  const StringTypes* types_;
  std::string name_, path_;
  uint32_t seen_ = 0;  // the kinds of its values
  bool has_lookalike_ = false;
  bool is_mixed_ = false;
  std::vector<Column> candidates_;  // the types that hold all strings so far, the best first
  int64_t whole_digits_ = 0, scale_ = 0, integer_digits_ = 0;
  std::vector<ResultColumn> members_;
  std::map<std::string, size_t, std::less<>> indices_;  // in members_
  std::vector<ResultColumn> item_;                      // none or one
  Column type_;
  ValueAppender append_ = nullptr;
};

}  // namespace mr::table
