#include "worker/table/batch_check.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "worker/table/arrays.h"
#include "worker/table/json_rows.h"
#include "worker/table/utf8_repair.h"

namespace mr::table {
namespace {

// One column, with the space for its repaired copy.
struct CheckedColumn {
  CheckedColumn(const Column& column, std::string column_path) : path(std::move(column_path)) {
    children.reserve(column.children.size());
    for (size_t i = 0; i < column.children.size(); ++i)
      children.emplace_back(column.children[i], ChildPath(column, path, i));
  }

  Status Refuse(std::string_view why) const {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(path.empty() ? "a batch of rows" : "column ", path, ": ", why));
  }

  std::string path;
  std::vector<CheckedColumn> children;
  BorrowedArray result;
  std::vector<int32_t> offsets;
  std::vector<int64_t> long_offsets;
  std::string text;
};

int64_t CountNulls(const ArrowArray& array) {
  const void* const validity = array.buffers[0];
  if (validity == nullptr) return 0;
  int64_t valid = 0, at = array.offset;
  const int64_t end = at + array.length;
  for (; at < end && at % 64 != 0; ++at) valid += LoadBit(validity, at);
  for (; end - at >= 64; at += 64) valid += std::popcount(LoadValue<uint64_t>(validity, at / 64));
  for (; at < end; ++at) valid += LoadBit(validity, at);
  return array.length - valid;
}

// What is wrong with the struct of an array, whose parent needs `needed` values; empty if nothing.
// The sizes of buffers are not known, so they cannot be checked.
std::string_view ArrayLayoutFault(const Column& column, const ArrowArray* array, int64_t needed) {
  if (array == nullptr) return "its ArrowArray is NULL";
  if (array->length < 0 || array->offset < 0 || array->length > INT32_MAX ||
      array->offset > INT32_MAX)
    return "its length or offset is negative or too large";
  if (array->length < needed) return "it has fewer values than its rows need";
  const bool is_dictionary = column.kind == Kind::kDictionary;
  if (array->dictionary != nullptr && !is_dictionary)
    return "it has a dictionary, unlike its schema";
  if (array->n_children != (is_dictionary ? 0 : std::ssize(column.children)) ||
      (array->n_children > 0 && array->children == nullptr))
    return "its number of children differs from its schema";
  if (column.kind == Kind::kNull) return {};  // its buffers are never read
  if (array->n_buffers != BufferCount(column) || array->buffers == nullptr)
    return "its number of buffers does not fit its type";
  if (array->n_buffers > 1 && array->length > 0 && array->buffers[1] == nullptr)
    return "its buffer of values or offsets is NULL";
  if (array->null_count < -1 || (array->null_count > 0 && array->null_count != CountNulls(*array)))
    return "its null_count differs from its validity bitmap";
  return {};
}

// Checks all offsets, because a writer may also read those that no row refers to.
template <class Offset>
bool OffsetsAscend(const ArrowArray& array) {
  Offset previous = 0;
  bool ascend = true;
  for (int64_t at = array.offset; at <= array.offset + array.length; ++at) {
    const auto offset = LoadValue<Offset>(array.buffers[1], at);
    ascend &= offset >= previous;
    previous = offset;
  }
  return ascend;
}

// The values are contiguous, so they are validated as one string. Each value is then valid UTF-8
// unless it begins inside a character.
template <class Offset>
bool AllValuesAreUtf8(const ArraySlice& slice) {
  const void* const offsets = slice.array.buffers[1];
  const auto* const text = static_cast<const char*>(slice.array.buffers[2]);
  const auto begin = LoadValue<Offset>(offsets, slice.begin);
  const auto end = LoadValue<Offset>(offsets, slice.end);
  if (!IsValidUtf8({text + begin, static_cast<size_t>(end - begin)})) return false;
  for (int64_t at = slice.begin; at < slice.end; ++at) {
    const auto first = LoadValue<Offset>(offsets, at);
    if (first < end && (text[first] & 0xc0) == 0x80) return false;
  }
  return true;
}

bool IsValueOfRow(const ArraySlice& slice, int64_t position) {
  return !IsNullAt(slice.array, position) && slice.RowAt(position) >= 0;
}

// Counts the digits of the unscaled value of a decimal.
int64_t CountDigits(const ArraySlice& slice, int64_t position) {
  const std::string text = JsonValueText(slice.column, slice.array, position);
  return std::ranges::count_if(text.substr(text.find_first_of("123456789")),
                               [](char c) { return c != '.'; });
}

class TableBatchChecker final : public BatchChecker {
 public:
  explicit TableBatchChecker(const Column& table) : table_(table), root_(table, "") {}

  Result<const ArrowArray*> Check(const ArrowArray& batch, uint64_t& replaced) override {
    MR_RETURN_IF_ERROR(CheckLayout(root_, table_, &batch, 0));
    replaced_ = 0;
    is_changed_ = false;
    MR_RETURN_IF_ERROR(CheckValues(root_, ArraySlice::OfBatch(table_, batch)));
    replaced += replaced_;
    return is_changed_ ? &root_.result.array : &batch;
  }

 private:
  static Status CheckLayout(const CheckedColumn& checked, const Column& column,
                            const ArrowArray* array, int64_t needed) {
    if (const std::string_view fault = ArrayLayoutFault(column, array, needed); !fault.empty())
      return checked.Refuse(fault);
    int64_t end = array->offset + array->length;
    if (column.kind == Kind::kDictionary)
      return CheckLayout(checked.children[0], column.children[0], array->dictionary, 0);
    if (column.list_size >= 0) {
      end *= column.list_size;
    } else if (IsListOrMap(column.kind) || IsTextOrBinary(column.kind)) {
      const bool has_offsets = end > 0 && array->buffers[1] != nullptr;
      const auto ascend = column.has_long_offsets ? OffsetsAscend<int64_t> : OffsetsAscend<int32_t>;
      if (end > 0 && !(has_offsets && ascend(*array)))
        return checked.Refuse("its offsets are negative or do not ascend");
      end = has_offsets ? OffsetAt(column, *array, end) : 0;
      if (IsTextOrBinary(column.kind) && end > 0 && array->buffers[2] == nullptr)
        return checked.Refuse("its buffer of bytes is NULL");
    }
    for (size_t i = 0; i < column.children.size(); ++i)
      MR_RETURN_IF_ERROR(
          CheckLayout(checked.children[i], column.children[i], array->children[i], end));
    return {};
  }

  Status CheckValues(CheckedColumn& checked, const ArraySlice& slice) {
    DCHECK_EQ(checked.children.size(), slice.column.children.size());
    const Column& column = slice.column;
    checked.result.Reset(slice, column, BufferCount(column));
    if (!column.nullable || slice.parent == nullptr) {
      for (int64_t at = slice.NextNull(slice.begin); at < slice.end; at = slice.NextNull(at + 1))
        if (slice.RowAt(at) >= 0) return checked.Refuse("null, but it is not declared as optional");
      // Arrow's writer refuses the nulls of such a column even if their parent is null.
      is_changed_ |= ValidityOf(slice.array) != nullptr;
    }
    if (column.kind == Kind::kDecimal) return CheckDigits(checked, slice);
    if (column.kind == Kind::kDictionary) return CheckDictionary(checked, slice);
    const auto are_utf8 =
        column.has_long_offsets ? AllValuesAreUtf8<int64_t> : AllValuesAreUtf8<int32_t>;
    if (column.kind == Kind::kText && slice.begin < slice.end && !are_utf8(slice))
      return RepairText(checked, slice);
    for (size_t i = 0; i < checked.children.size(); ++i) {
      MR_RETURN_IF_ERROR(CheckValues(checked.children[i], slice.Child(i)));
      checked.result.children[i] = &checked.children[i].result.array;
    }
    return {};
  }

  Status CheckDictionary(CheckedColumn& checked, const ArraySlice& slice) {
    DCHECK(slice.array.dictionary != nullptr) << "CheckLayout() must succeed first";
    const ArrowArray& values = *slice.array.dictionary;
    for (int64_t at = slice.begin; at < slice.end; ++at) {
      const uint64_t index = LoadUnsigned(slice.array.buffers[1], slice.column.width, at);
      if (index >= static_cast<uint64_t>(values.length) && IsValueOfRow(slice, at))
        return checked.Refuse("an index is outside its dictionary");
    }
    CheckedColumn& child = checked.children[0];
    checked.result.array.dictionary = &child.result.array;
    return CheckValues(child, ArraySlice::OfBatch(slice.column.children[0], values));
  }

  static Status CheckDigits(const CheckedColumn& checked, const ArraySlice& slice) {
    const Column& column = slice.column;
    const Int128 max = LargestDecimal(std::min(column.precision, 38));
    for (int64_t at = slice.begin; at < slice.end; ++at) {
      const std::optional<Int128> value = LoadUnscaled(column, slice.array.buffers[1], at);
      if ((value && *value >= -max && *value <= max) || !IsValueOfRow(slice, at)) continue;
      if (column.precision <= 38 || CountDigits(slice, at) > column.precision) {
        return checked.Refuse(StrCat(JsonValueText(slice.column, slice.array, at), " does not fit ",
                                     TypeText(slice.column), "; declare more digits"));
      }
    }
    return {};
  }

  Status RepairText(CheckedColumn& checked, const ArraySlice& slice) {
    checked.text.clear();
    checked.offsets.assign(slice.begin + 1, 0);
    for (int64_t at = slice.begin; at < slice.end; ++at) {
      const std::string_view value = BytesAt(slice.column, slice.array, at);
      if (IsValidUtf8(value))
        checked.text.append(value);
      else if (IsValueOfRow(slice, at))
        replaced_ += AppendRepairedUtf8(value, checked.text);
      if (checked.text.size() > INT32_MAX)
        return checked.Refuse("its text has 2 GiB or more as UTF-8; write smaller batches");
      checked.offsets.push_back(static_cast<int32_t>(checked.text.size()));
    }
    checked.result.buffers[1] = checked.offsets.data();
    if (slice.column.has_long_offsets) {
      checked.long_offsets.assign(checked.offsets.begin(), checked.offsets.end());
      checked.result.buffers[1] = checked.long_offsets.data();
    }
    checked.result.buffers[2] = checked.text.data();
    is_changed_ = true;
    return {};
  }

  const Column table_;
  CheckedColumn root_;
  // Of the current batch.
  uint64_t replaced_ = 0;
  bool is_changed_ = false;
};

}  // namespace

std::unique_ptr<BatchChecker> BatchChecker::Create(const Column& table) {
  return std::make_unique<TableBatchChecker>(table);
}

}  // namespace mr::table
