// The conditions of --where, and how they apply to values that are text without a type.
// worker/table/row_selection.h applies them to typed columns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/wire/partition_path.h"

namespace mr::where {

enum class Comparison : uint8_t {
  kEqual,
  kNotEqual,
  kLess,
  kLessOrEqual,
  kGreater,
  kGreaterOrEqual,
};

// The apparent type of a string, and its parsed value.
struct Reading {
  enum Form : uint8_t { kText, kNumber, kTime, kBool };
  static Reading Of(std::string_view text);

  Form form = kText;
  double number = 0;
  // Sort key among values of one form. For a time: nanoseconds since 1970, in UTC if it has a zone.
  __int128_t key = 0;
  bool has_time_of_day = false;
  bool has_zone = false;
  bool has_offset = false;  // a zone other than UTC
};

// Orders doubles as SQL does: both zeros are equal, and NaN equals itself and exceeds all others.
__int128_t KeyOfDouble(double value);

struct Literal {
  std::string text;
  bool is_quoted = false;
  Reading reading = {};
};

struct Condition {
  bool orders() const { return comparison >= Comparison::kLess; }

  std::string text;  // as the user wrote it
  std::string column;
  Comparison comparison = Comparison::kEqual;
  std::vector<Literal> values;  // exactly one if it orders()
};

// Each text is COLUMN, a comparison, and VALUE[,VALUE…]. Errors: kInvalidArgument.
Result<std::vector<Condition>> ParseConditions(std::span<const std::string> texts);
// Quotes a column name or a value so that ParseConditions() reads it back unchanged.
std::string Quoted(std::string_view text);
// An error of kInvalidArgument that names the condition.
tl::unexpected<Error> RefuseCondition(const Condition& condition, std::string_view why);

enum class Source : uint8_t {
  kUntyped,     // the name of a directory, or a field of CSV
  kJsonString,  // without its quotes and escapes
  kJsonScalar,  // a number, true or false
};

// Whether a value that is not null satisfies the condition. `standard`: the same value in the
// standard spelling of numbers and times. Errors: kInvalidArgument if the answer depends on a type
// that neither the value nor the condition shows.
Result<bool> Holds(const Condition& condition, Source source, std::string_view text,
                   std::string_view standard);

// Whether holds(i), a Result<bool>, is true for each i below `count`. An error counts only if no
// other answer is false, so the order of the conditions never matters.
template <class Test>
Result<bool> AllHold(size_t count, const Test& holds) {
  Result<bool> all = true;
  for (size_t i = 0; i < count; ++i) {
    Result<bool> one = holds(i);
    if (one && !*one) return false;
    if (!one && all) all = std::move(one);
  }
  return all;
}

// Finds the outermost partition value for `column`, ignoring case. Returns null if there is none.
const wire::PartitionValue* FindPartitionValue(std::span<const wire::PartitionValue> partition,
                                               std::string_view column);
// Holds() for a file that lacks the column, whose value then comes from `partition` or is null.
Result<bool> HoldsForPartition(const Condition& condition,
                               std::span<const wire::PartitionValue> partition);
// Whether a value in the partition path `partition` makes one of the conditions false.
bool RulesOut(std::span<const Condition> conditions, std::string_view partition);

}  // namespace mr::where
