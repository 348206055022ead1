#include "worker/table/text/result_column.h"

#include <utility>

#include "worker/table/text/field_kinds.h"

namespace mr::table {
namespace {

// The bits of ResultColumn::seen_.
constexpr uint32_t kHasBool = 1 << 0;
constexpr uint32_t kHasInteger = 1 << 1;
constexpr uint32_t kHasFloat = 1 << 2;
constexpr uint32_t kHasString = 1 << 3;
constexpr uint32_t kHasList = 1 << 4;
constexpr uint32_t kHasObject = 1 << 5;
constexpr uint32_t kHasBinary = 1 << 6;  // a string or a name that is not UTF-8
constexpr uint32_t kValueKinds = (1 << 7) - 1;
constexpr uint32_t kExceedsInt64 = 1 << 7;
constexpr uint32_t kExceedsUint64 = 1 << 8;
constexpr uint32_t kExceeds53Bits = 1 << 9;
constexpr uint32_t kExceedsDouble = 1 << 10;

std::vector<std::string> FormatsOfStringType(const std::string& name) {
  if (name == "bytes") return {"z"};
  if (name == "decimal") return {"d:38,18"};
  if (name == "date") return {"tdD"};
  if (name == "datetime") return {"tsu:UTC", "tsu:", "tsn:UTC", "tsn:"};
  if (name == "time") return {"ttu", "ttn"};
  if (name == "timedelta") return {"tDu", "tDn"};
  return {"u"};
}

// Whether a string may be the JSON of a value of another type.
bool LooksLikeJson(std::string_view text) {
  if (text.starts_with('[') || text.starts_with('{')) return true;
  if (text == "true" || text == "false" || text == "NaN") return true;
  if (text.starts_with('-')) text.remove_prefix(1);
  return text == "Infinity" || (!text.empty() && text[0] >= '0' && text[0] <= '9' &&
                                text.find_first_not_of("-+.e0123456789") == text.npos);
}

// Arrow's names are C strings, so a NUL travels as in modified UTF-8. _task/_arrow.py restores it.
std::string ArrowName(std::string_view name) { return ReplaceAll(name, {"\0", 1}, "\xc0\x80"); }

// A decimal as digits / 10^scale.
struct ScaledDigits {
  static std::optional<ScaledDigits> Of(std::string_view text) {
    const std::optional<NumberText> number = NumberText::Of(text);
    int16_t exponent = 0;
    if (!number ||
        (!number->exponent.empty() && !text_internal::ReadInteger(number->exponent, exponent)))
      return std::nullopt;
    std::string digits = StrCat(number->whole, number->fraction);
    digits.erase(0, std::min(digits.find_first_not_of('0'), digits.size() - 1));
    return ScaledDigits{std::move(digits), std::ssize(number->fraction) - exponent};
  }

  std::string digits;
  int64_t scale = 0;
};

// AppendExactText() accepts no exponent.
bool AppendWideDecimal(const Column& column, std::string_view text, ColumnBuilder& out) {
  const std::optional<ScaledDigits> number = ScaledDigits::Of(text);
  if (!number || number->scale > column.scale) return false;
  std::string plain = StrCat(text[0] == '-' ? "-" : "", std::string(column.scale, '0'),
                             number->digits, std::string(column.scale - number->scale, '0'));
  return AppendExactText(column, plain.insert(plain.size() - column.scale, "."), out);
}

}  // namespace

bool IsStringType(const std::string& name) { return FormatsOfStringType(name)[0] != "u"; }

ResultColumn::ResultColumn(const StringTypes& types, std::string name, std::string path)
    : types_(&types), name_(std::move(name)), path_(std::move(path)) {
  for (const std::string& format :
       FormatsOfStringType(types.contains(path_) ? types.at(path_) : ""))
    candidates_.push_back(WithExactInstants(Column::Of("", format, true)));
}

ResultColumn& ResultColumn::Member(std::string_view name, size_t hint) {
  if (hint < members_.size() && members_[hint].name_ == name) return members_[hint];
  if (const auto found = indices_.find(name); found != indices_.end())
    return members_[found->second];
  if (!IsValidUtf8(name)) seen_ |= kHasBinary;
  std::string path = path_ + "/";
  for (const char c : name) path += c == '~' ? "~0" : c == '/' ? "~1" : std::string(1, c);
  indices_.emplace(name, members_.size());
  return members_.emplace_back(*types_, std::string(name), std::move(path));
}

void ResultColumn::ObserveObject(ResultJson& json, ResultJson::Children object) {
  seen_ |= kHasObject;
  for (size_t i = 0; i < object.count; ++i) {
    const std::string_view name = json[object.first + i].name;
    Member(name, i).Observe(json, json.Find(object, name));  // the last duplicate wins
  }
}

void ResultColumn::Observe(ResultJson& json, size_t entry) {
  const std::string_view raw = json[entry].raw;
  if (raw[0] == '"') {
    ObserveString(json.Text(entry));
  } else if (raw[0] == '{') {
    ObserveObject(json, json.ChildrenOf(entry));
  } else if (raw[0] == '[') {
    seen_ |= kHasList;
    if (item_.empty()) item_.emplace_back(*types_, "item", path_ + "/~");
    const ResultJson::Children items = json.ChildrenOf(entry);
    for (size_t i = 0; i < items.count; ++i) item_[0].Observe(json, items.first + i);
  } else if (IsJsonInteger(raw)) {
    ObserveInteger(raw);
  } else if (raw != "null") {
    seen_ |= raw == "true" || raw == "false" ? kHasBool : kHasFloat;
  }
}

void ResultColumn::ObserveInteger(std::string_view raw) {
  constexpr int64_t kExactMax = int64_t{1} << 53;
  seen_ |= kHasInteger;
  integer_digits_ = std::max<int64_t>(integer_digits_, std::ssize(raw) - (raw[0] == '-' ? 1 : 0));
  int64_t value = 0;
  if (!ReadIntegerText(raw, value))
    seen_ |= kExceedsInt64 | kExceeds53Bits | (ParseAs<uint64_t>(raw) ? 0 : kExceedsUint64);
  if (value < 0) seen_ |= kExceedsUint64;
  if (value < -kExactMax || value > kExactMax) seen_ |= kExceeds53Bits;
  if (double real = 0; !ReadDoubleText(raw, real)) seen_ |= kExceedsDouble;
}

void ResultColumn::ObserveString(std::string_view text) {
  seen_ |= kHasString | (IsValidUtf8(text) ? 0 : kHasBinary);
  has_lookalike_ = has_lookalike_ || LooksLikeJson(text);
  if (candidates_.empty() || candidates_[0].kind == Kind::kText) return;
  if (candidates_[0].kind != Kind::kDecimal) {
    std::erase_if(candidates_, [text](const Column& type) {
      // A time of day would lose the zone UTC, which the converter accepts.
      return !IsValueOf(type, text) ||
             (type.kind == Kind::kTime && text.find_first_of("+-Z") != text.npos);
    });
  } else if (const std::optional<ScaledDigits> number = ScaledDigits::Of(text)) {
    whole_digits_ = std::max(whole_digits_, std::ssize(number->digits) - number->scale);
    scale_ = std::max(scale_, number->scale);
  } else {
    candidates_.clear();
  }
}

bool ResultColumn::HasBinary() const {
  return (seen_ & kHasBinary) != 0 || std::ranges::any_of(members_, &ResultColumn::HasBinary) ||
         std::ranges::any_of(item_, &ResultColumn::HasBinary);
}

bool ResultColumn::is_quoted() const {
  return is_mixed_ && has_lookalike_ && (seen_ & ~(kHasString | kHasBinary)) != 0;
}

const Column& ResultColumn::Decide(bool is_decimal_field) {
  const auto below = types_->lower_bound(path_ + "/");
  const bool is_typed =
      types_->contains(path_) || (below != types_->end() && below->first.starts_with(path_ + "/"));
  is_mixed_ = !DecideType(is_typed, false, is_decimal_field);
  if (is_mixed_) {
    type_ = Column::Of(ArrowName(name_), HasBinary() ? "z" : "u", true);
    append_ = AppendPlainText;
  }
  return type_;
}

// Empty if no decimal holds the values. The defaults are those of _task/_types.py.
std::string ResultColumn::DecimalFormat(bool is_narrowest) const {
  const int64_t scale = !is_narrowest && whole_digits_ <= 20 && scale_ <= 18 ? 18 : scale_;
  const int64_t digits = whole_digits_ + scale;
  const int64_t precision = is_narrowest ? digits : digits <= 38 ? 38 : 76;
  if (digits > 76 || integer_digits_ + scale > precision) return "";
  return StrCat("d:", precision, ",", scale, precision > 38 ? ",256" : "");
}

bool ResultColumn::DecideType(bool is_typed, bool is_nested, bool is_decimal_field) {
  const uint32_t kinds = seen_ & kValueKinds;
  const auto fits = [this](uint32_t limit) { return (seen_ & limit) == 0; };
  if (candidates_.empty()) return false;
  std::string format;
  std::vector<Column> children;
  if (kinds == 0 || kinds == kHasBool) {
    format = kinds == 0 ? "n" : "b";
  } else if (kinds == kHasInteger) {
    format = fits(kExceedsInt64)                                ? "l"
             : fits(kExceedsUint64) && (is_typed || !is_nested) ? "L"
                                                                : "";
  } else if ((kinds & ~kHasInteger) == kHasFloat) {
    format = fits(is_typed ? kExceedsDouble : kExceeds53Bits) ? "g" : "";
  } else if ((kinds & ~kHasInteger) == kHasString && candidates_[0].kind == Kind::kDecimal) {
    format = DecimalFormat(is_decimal_field);
  } else if (kinds == kHasString) {
    format = candidates_[0].format;
  } else if (kinds == kHasList || kinds == kHasObject) {
    format = kinds == kHasList ? "+l" : "+s";
    for (ResultColumn& child : kinds == kHasList ? item_ : members_) {
      if (!child.DecideType(is_typed, true, false)) return false;
      children.push_back(child.type_);
    }
  }
  if (format.empty()) return false;
  type_ = Column::Of(ArrowName(name_), format, true, std::move(children));
  if (kinds != 0 && format[0] != '+')
    append_ = type_.width == 32 ? AppendWideDecimal : AppenderOf(type_);
  return true;
}

bool ResultColumn::AppendObject(ResultJson& json, ResultJson::Children object,
                                ColumnBuilder& out) const {
  for (size_t i = 0; i < members_.size(); ++i) {
    if (!members_[i].Append(json, json.Find(object, members_[i].name_), out.child(i))) return false;
  }
  out.EndStruct();
  return true;
}

bool ResultColumn::Append(ResultJson& json, size_t entry, ColumnBuilder& out) const {
  const std::string_view raw = entry == ResultJson::kNone ? "null" : json[entry].raw;
  if (raw == "null") {
    out.AppendNull();
  } else if (is_mixed_ && (raw[0] != '"' || is_quoted())) {
    std::string text;
    json.Print(entry, text);
    return AppendString(text, out);
  } else if (type_.kind == Kind::kStruct && raw[0] == '{') {
    return AppendObject(json, json.ChildrenOf(entry), out);
  } else if (type_.kind == Kind::kList && raw[0] == '[') {
    const ResultJson::Children items = json.ChildrenOf(entry);
    for (size_t i = 0; i < items.count; ++i) {
      if (!item_[0].Append(json, items.first + i, out.child(0))) return false;
    }
    out.EndList();
  } else if (type_.kind == Kind::kFloat) {
    out.Append(DoubleOfJson(raw));
  } else {
    return AppendString(json.Text(entry), out);
  }
  return true;
}

bool ResultColumn::AppendString(std::string_view text, ColumnBuilder& out) const {
  return append_ != nullptr && append_(type_, text, out) && out.value_bytes() <= INT32_MAX;
}

}  // namespace mr::table
