#include "worker/table/convert.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <limits>
#include <map>
#include <utility>

#include "common/base/strings.h"
#include "worker/table/arrays.h"
#include "worker/table/column_builder.h"
#include "worker/table/json_rows.h"
#include "worker/table/struct_text.h"

namespace mr::table {
namespace {

// The loops over values work on the positions [begin, end), and also on those that are null.
using CastLoop = void (*)(const void* from, int64_t begin, int64_t end, char* to);
// Returns the first position whose value is outside [min, max]; otherwise `end`.
using RangeLoop = int64_t (*)(const void* values, int64_t begin, int64_t end, Int128 min,
                              Int128 max);

// Sources that C++ has no type for.
struct HalfValue {
  uint16_t bits;
};
struct Decimal256Value {
  Int128 low, high;
};
template <int64_t kMicros>
struct CoarseTimestamp {
  uint64_t ticks;  // unsigned, so that a value that does not fit may wrap
};
struct NanoTimestamp {
  int64_t ticks;
};

template <class T>
T NumberOf(T value) {
  return value;
}
float NumberOf(HalfValue value) { return HalfToFloat(value.bits); }
Int128 NumberOf(Decimal256Value value) { return value.low; }
template <int64_t kMicros>
uint64_t NumberOf(CoarseTimestamp<kMicros> value) {
  return value.ticks * kMicros;
}
int64_t NumberOf(NanoTimestamp value) { return value.ticks / 1000 - (value.ticks % 1000 < 0); }

template <class From, class To>
void CastValues(const void* from, int64_t begin, int64_t end, char* to) {
  for (int64_t i = begin; i < end; ++i) {
    // NOLINTNEXTLINE(bugprone-signed-char-misuse): an int8 is a number.
    const auto value = static_cast<To>(NumberOf(LoadValue<From>(from, i)));
    std::memcpy(to + i * sizeof value, &value, sizeof value);
  }
}

// T can hold `min` and `max`.
template <class T>
int64_t FindOutOfRange(const void* values, int64_t begin, int64_t end, Int128 min, Int128 max) {
  for (; begin < end; ++begin) {
    const T value = LoadValue<T>(values, begin);
    if (value < static_cast<T>(min) || value > static_cast<T>(max)) break;
  }
  return begin;
}

int64_t FindOutOfRange256(const void* values, int64_t begin, int64_t end, Int128 min, Int128 max) {
  for (; begin < end; ++begin) {
    const auto value = LoadValue<Decimal256Value>(values, begin);
    if (value.high != value.low >> 127 || value.low < min || value.low > max) break;
  }
  return begin;
}

// How the values of a column with a width get their declared type.
struct ValueConversion {
  CastLoop cast = nullptr;    // null: the bytes stay as they are
  RangeLoop check = nullptr;  // null: every value fits
  Int128 min = 0, max = 0;    // of the file's values
};

template <class From>
ValueConversion IntegerConversion(const Column& declared) {
  if (declared.kind == Kind::kFloat) return {.cast = CastValues<From, double>};
  ValueConversion conversion;
  if (declared.width != sizeof(From)) {
    conversion.cast = declared.width == 1   ? CastValues<From, uint8_t>
                      : declared.width == 2 ? CastValues<From, uint16_t>
                      : declared.width == 4 ? CastValues<From, uint32_t>
                                            : CastValues<From, uint64_t>;
  }
  const bool is_signed = declared.kind == Kind::kInt;
  const Int128 limit = Int128{1} << (8 * declared.width - is_signed);
  using Limits = std::numeric_limits<From>;
  conversion.min = std::max<Int128>(is_signed ? -limit : 0, Limits::min());
  conversion.max = std::min<Int128>(limit - 1, Limits::max());
  if (conversion.min != Limits::min() || conversion.max != Limits::max())
    conversion.check = FindOutOfRange<From>;
  return conversion;
}

template <int64_t kMicros>
ValueConversion CoarseTimestampConversion() {
  return {CastValues<CoarseTimestamp<kMicros>, int64_t>, FindOutOfRange<int64_t>,
          INT64_MIN / kMicros, INT64_MAX / kMicros};
}

ValueConversion DecimalConversion(const Column& declared, const Column& found) {
  const Int128 max = LargestDecimal(declared.precision);
  ValueConversion conversion{nullptr, FindOutOfRange<Int128>, -max, max};
  if (found.width == 4)
    conversion = {CastValues<int32_t, Int128>, FindOutOfRange<int32_t>, -max, max};
  if (found.width == 8)
    conversion = {CastValues<int64_t, Int128>, FindOutOfRange<int64_t>, -max, max};
  if (found.width == 32)
    conversion = {CastValues<Decimal256Value, Int128>, FindOutOfRange256, -max, max};
  if (found.precision <= declared.precision) conversion.check = nullptr;
  return conversion;
}

// The types match.
ValueConversion ConversionOf(const Column& declared, const Column& found) {
  switch (found.kind) {
    case Kind::kInt:
      return found.width == 1   ? IntegerConversion<int8_t>(declared)
             : found.width == 2 ? IntegerConversion<int16_t>(declared)
             : found.width == 4 ? IntegerConversion<int32_t>(declared)
                                : IntegerConversion<int64_t>(declared);
    case Kind::kUint:
      return found.width == 1   ? IntegerConversion<uint8_t>(declared)
             : found.width == 2 ? IntegerConversion<uint16_t>(declared)
             : found.width == 4 ? IntegerConversion<uint32_t>(declared)
                                : IntegerConversion<uint64_t>(declared);
    case Kind::kFloat:
      if (found.width == declared.width) return {};
      if (found.width == 4) return {.cast = CastValues<float, double>};
      if (declared.width == 4) return {.cast = CastValues<HalfValue, float>};
      return {.cast = CastValues<HalfValue, double>};
    case Kind::kTimestamp:
      if (found.format[2] == 's') return CoarseTimestampConversion<1'000'000>();
      if (found.format[2] == 'm') return CoarseTimestampConversion<1000>();
      if (found.format[2] == 'n') return {.cast = CastValues<NanoTimestamp, int64_t>};
      return {};
    case Kind::kDecimal:
      return DecimalConversion(declared, found);
    default:
      return {};
  }
}

// Without regard to children.
bool TypesMatch(const Column& declared, const Column& found) {
  const bool is_integer = found.kind == Kind::kInt || found.kind == Kind::kUint;
  switch (declared.kind) {
    case Kind::kInt:
    case Kind::kUint:
      return is_integer;
    case Kind::kFloat:
      return is_integer ? declared.width == 8
                        : found.kind == Kind::kFloat && found.width <= declared.width;
    case Kind::kText:
      return found.kind == Kind::kText || (is_integer && declared.takes_integers);
    case Kind::kFixed:
      return found.kind == Kind::kFixed && found.width == declared.width;
    case Kind::kDecimal:
      return found.kind == Kind::kDecimal && found.scale == declared.scale;
    default:
      return found.kind == declared.kind;
  }
}

// What to do for one declared column.
struct ConversionStep {
  const Column* declared = nullptr;
  std::string path;
  size_t source = 0;  // the index among the children of the file's parent column
  bool is_missing = false;
  ValueConversion values;
  std::vector<ConversionStep> children;

  std::unique_ptr<ColumnBuilder> nulls;   // if the file has no values for it
  std::unique_ptr<ColumnBuilder> digits;  // if the file has integers for this text
  ColumnBuffer buffer;
  BorrowedArray result;
};

std::string ColumnListText(const Column& parent, std::string_view parent_path,
                           std::string_view wanted) {
  constexpr size_t kListBytesMax = 600;
  if (parent.children.empty()) return "none";
  std::vector<std::string> paths;
  paths.reserve(parent.children.size());
  for (size_t i = 0; i < parent.children.size(); ++i)
    paths.push_back(ChildPath(parent, parent_path, i));
  std::string text = paths[0];
  size_t shown = 1;
  for (; shown < paths.size() && text.size() < kListBytesMax; ++shown)
    text += StrCat(", ", paths[shown]);
  if (shown == paths.size()) return text;
  text += StrCat(" and ", FormatCount(paths.size() - shown), " more");
  std::string_view similar = Nearest(wanted, paths);
  for (const std::string& path : paths)
    if (Lowercase(path) == Lowercase(wanted)) similar = path;
  return similar.empty() ? text : StrCat(text, "; did you mean '", similar, "'?");
}

// Pairs the declared columns with those of a file.
class ConversionPlanner {
 public:
  explicit ConversionPlanner(std::string_view file) : file_(file) {}

  // `step` has its declared column and its path.
  Status Plan(ConversionStep& step, const Column& found, bool is_map_entry = false) {
    const Column& declared = *step.declared;
    if (found.kind == Kind::kNull) {
      step.nulls = std::make_unique<ColumnBuilder>(declared);
      return {};
    }
    if (!TypesMatch(declared, found)) return RefuseType(step, found);
    if (declared.kind == Kind::kText && found.kind != Kind::kText) {
      step.digits = std::make_unique<ColumnBuilder>(declared);
      return {};
    }
    step.values = ConversionOf(declared, found);

    // Writers give the parts of lists and maps various names.
    const bool by_name = declared.kind == Kind::kStruct && !is_map_entry;
    std::multimap<std::string_view, size_t> sources;
    for (size_t i = 0; by_name && i < found.children.size(); ++i)
      sources.emplace(found.children[i].name, i);
    step.children.resize(declared.children.size());
    for (size_t i = 0; i < step.children.size(); ++i) {
      ConversionStep& child = step.children[i];
      child.declared = &declared.children[i];
      child.path = ChildPath(declared, step.path, i);
      const size_t count = by_name ? sources.count(child.declared->name) : 1;
      if (count == 1) {
        child.source = by_name ? sources.find(child.declared->name)->second : i;
        MR_RETURN_IF_ERROR(Plan(child, found.children[child.source], declared.kind == Kind::kMap));
      } else if (count > 1) {
        return Refuse(StrCat(" has ", count, " columns named '", child.path,
                             "'; give them different names, or do not read them"));
      } else if (child.declared->nullable) {
        child.is_missing = true;
        child.nulls = std::make_unique<ColumnBuilder>(*child.declared);
        missing_.push_back(child.path);
      } else {
        return Refuse(StrCat(" has no column '", child.path, "'; it has ",
                             ColumnListText(found, step.path, child.path)));
      }
    }
    return {};
  }

  const std::vector<std::string>& missing() const { return missing_; }

 private:
  Status Refuse(std::string_view why) const {
    return Fail(ErrorCode::kInvalidArgument, StrCat(file_, why));
  }

  Status RefuseType(const ConversionStep& step, const Column& found) const {
    const std::string member = MemberTypeText(found);
    return Refuse(StrCat(" has column '", step.path, "' of type ", Printable(TypeText(found)),
                         ", but the job reads it as ", Printable(TypeText(*step.declared)), "; ",
                         member.empty() ? "no job can read this type, so leave the column out"
                                        : StrCat("declare it as ", member)));
  }

  std::string_view file_;
  std::vector<std::string> missing_;
};

class PlannedConverter final : public BatchConverter {
 public:
  PlannedConverter(Column declared, Column found)
      : declared_(std::move(declared)), found_(std::move(found)) {
    root_.declared = &declared_;
  }

  Status Plan(std::string_view path) { return ConversionPlanner(path).Plan(root_, found_); }

  const ArrowArray& Convert(const ArrowArray& batch, std::vector<BadRow>& bad) override {
    bad.clear();
    bad_ = &bad;
    is_bad_.assign(batch.length, false);
    const ArrowArray& result = *Run(root_, ArraySlice::OfBatch(found_, batch));
    std::ranges::sort(bad, {}, &BadRow::index);
    return result;
  }

 private:
  ArrowArray* Run(ConversionStep& step, const ArraySlice& slice) {
    const Column& declared = *step.declared;
    if (!declared.nullable && slice.parent != nullptr) {
      for (int64_t at = slice.NextNull(slice.begin); at < slice.end; at = slice.NextNull(at + 1))
        if (BadRow* row = NewBadRow(slice, at)) row->why = StrCat("column ", step.path, ": null");
    }
    if (step.nulls) return Nulls(step, slice.end - slice.array.offset);
    if (step.digits) return Digits(step, slice);

    const int32_t list_size = slice.column.list_size;
    step.result.Reset(slice, declared, list_size >= 0 ? 1 : BufferCount(declared.kind));
    if (step.values.check != nullptr) CheckRange(step, slice);
    if (step.values.cast != nullptr) {
      char* const values = step.buffer.Reset<char>(slice.end * declared.width);
      std::memset(values, 0, slice.begin * declared.width);
      step.values.cast(slice.array.buffers[1], slice.begin, slice.end, values);
      step.result.buffers[1] = values;
    } else if (list_size >= 0) {
      auto* const offsets = step.buffer.Reset<int32_t>(slice.end + 1);
      for (int64_t i = 0; i <= slice.end; ++i) offsets[i] = static_cast<int32_t>(i * list_size);
      step.result.buffers[1] = offsets;
    }
    for (size_t i = 0; i < step.children.size(); ++i) {
      ConversionStep& child = step.children[i];
      step.result.children[i] =
          child.is_missing ? Nulls(child, slice.end) : Run(child, slice.Child(child.source));
    }
    return &step.result.array;
  }

  void CheckRange(const ConversionStep& step, const ArraySlice& slice) {
    const ValueConversion& values = step.values;
    for (int64_t at = slice.begin;; ++at) {
      at = values.check(slice.array.buffers[1], at, slice.end, values.min, values.max);
      if (at == slice.end) return;
      if (IsNullAt(slice.array, at)) continue;
      if (BadRow* row = NewBadRow(slice, at)) {
        row->why = StrCat("column ", step.path, ": ", JsonValueText(slice.column, slice.array, at),
                          " does not fit ", TypeText(*step.declared));
      }
    }
  }

  static ArrowArray* Nulls(ConversionStep& step, int64_t length) {
    ColumnBuilder& nulls = *step.nulls;
    ArrowArray& result = step.result.array;
    if (result.release != nullptr && result.length == length) return &result;
    nulls.Truncate(std::min(length, nulls.length()));
    while (nulls.length() < length) nulls.AppendNull();
    result = nulls.View();
    return &result;
  }

  static ArrowArray* Digits(ConversionStep& step, const ArraySlice& slice) {
    ColumnBuilder& digits = *step.digits;
    digits.Clear();
    for (int64_t at = slice.array.offset; at < slice.end; ++at) {
      if (at < slice.begin || IsNullAt(slice.array, at)) {
        digits.AppendNull();
      } else {
        digits.AppendBytes(JsonValueText(slice.column, slice.array, at));
      }
    }
    step.result.array = digits.View();
    return &step.result.array;
  }

  // Null if the value at `position` is in no row, or in one that already has a reason.
  BadRow* NewBadRow(const ArraySlice& slice, int64_t position) {
    const int64_t row = slice.RowAt(position);
    if (row < 0 || is_bad_[row]) return nullptr;
    is_bad_[row] = true;
    bad_->push_back({static_cast<uint32_t>(row), ""});
    return &bad_->back();
  }

  const Column declared_;
  const Column found_;
  ConversionStep root_;
  std::vector<BadRow>* bad_ = nullptr;  // during Convert()
  std::vector<bool> is_bad_;
};

// Leaves a column without a declarable format as it is, for CheckDeclarable() to name.
Column NearestDeclarable(const Column& found) {
  const std::string format = DeclarableFormat(found);
  if (format.empty()) return found;
  std::vector<Column> children;
  children.reserve(found.children.size());
  for (const Column& child : found.children) children.push_back(NearestDeclarable(child));
  if (found.kind == Kind::kMap) children[0].nullable = children[0].children[0].nullable = false;
  return Column::Of(found.name, format, found.nullable || found.kind == Kind::kNull,
                    std::move(children));
}

}  // namespace

Result<std::vector<std::string>> MatchColumns(const Column& declared, const Column& found,
                                              std::string_view path) {
  ConversionPlanner planner(path);
  ConversionStep root;
  root.declared = &declared;
  MR_RETURN_IF_ERROR(planner.Plan(root, found));
  return planner.missing();
}

Result<Column> DeclarableFor(const Column& found, std::string_view path) {
  Column table = NearestDeclarable(found);
  if (const Status checked = CheckDeclarable(table); !checked) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(path, ": ", checked.error().text, "; name the columns that the job reads"));
  }
  return table;
}

Result<std::unique_ptr<BatchConverter>> BatchConverter::Create(const Column& declared,
                                                               const Column& found,
                                                               std::string_view path) {
  auto converter = std::make_unique<PlannedConverter>(declared, found);
  MR_RETURN_IF_ERROR(converter->Plan(path));
  return std::unique_ptr<BatchConverter>(std::move(converter));
}

}  // namespace mr::table
