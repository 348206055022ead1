#include "worker/table/schema_text.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/json/json.h"
#include "worker/table/recorded_types.h"

namespace mr::table {
namespace {

constexpr int kTextDepthMax = 100;  // as in ImportSchema()

void PutBytes(const std::string& key, const std::string& bytes, Json& entry) {
  if (IsValidUtf8(bytes)) {
    entry[key] = bytes;
  } else {
    entry[key + "_hex"] = ToHex(bytes);
  }
}

Json ChildrenToJson(const Column& parent, bool is_table) {
  Json columns = Json::array();
  for (const Column& column : parent.children) {
    Json& entry = columns.emplace_back(Json::object());
    PutBytes("name", column.name, entry);
    if (is_table) entry["type"] = TypeText(column);
    entry["format"] = column.format;
    entry["nullable"] = column.nullable;
    if (column.takes_integers) entry["takes_integers"] = true;
    if (column.takes_nested) entry["takes_nested"] = true;
    if (!column.extension.empty()) PutBytes("extension", column.extension, entry);
    if (!column.extension_metadata.empty())
      PutBytes("extension_metadata", column.extension_metadata, entry);
    if (!column.children.empty()) entry["children"] = ChildrenToJson(column, false);
  }
  return columns;
}

// Throws Json::exception if a member has the wrong type.
std::string BytesFromJson(const Json& entry, const std::string& key) {
  const std::string hex = entry.value(key + "_hex", "");
  std::string bytes = entry.value(key, "");
  for (size_t i = 0; i < hex.size(); i += 2)
    bytes +=
        static_cast<char>(ParseAs<uint8_t>(std::string_view(hex).substr(i, 2), 16).value_or(0));
  return bytes;
}

// Throws Json::exception if a member is missing or has the wrong type.
std::optional<std::vector<Column>> ChildrenFromJson(const Json& entries, int depth) {
  if (!entries.is_array() || depth > kTextDepthMax) return std::nullopt;
  std::vector<Column> columns;
  for (const Json& entry : entries) {
    std::optional<std::vector<Column>> children =
        entry.contains("children") ? ChildrenFromJson(entry.at("children"), depth + 1)
                                   : std::vector<Column>();
    if (!children) return std::nullopt;
    columns.push_back(Column::Of(BytesFromJson(entry, "name"),
                                 entry.at("format").get<std::string>(),
                                 entry.at("nullable").get<bool>(), std::move(*children)));
    columns.back().takes_integers = entry.value("takes_integers", false);
    columns.back().takes_nested = entry.value("takes_nested", false);
    columns.back().extension = BytesFromJson(entry, "extension");
    columns.back().extension_metadata = BytesFromJson(entry, "extension_metadata");
  }
  return columns;
}

// These functions return an empty format if no type holds the values of both columns.
std::string UnitedIntegerFormat(const Column& a, const Column& b, bool is_inferred) {
  if (a.kind == b.kind) return a.width < b.width ? b.format : a.format;
  const auto signed_width = [](const Column& each) {
    return each.kind == Kind::kUint ? 2 * each.width : each.width;
  };
  const uint32_t width = std::max(signed_width(a), signed_width(b));
  return width == 2 ? "s" : width == 4 ? "i" : width == 8 ? "l" : is_inferred ? "L" : "";
}

std::string UnitedDecimalFormat(const Column& a, const Column& b, bool is_inferred) {
  const auto whole_digits = [](const Column& each) {
    if (each.kind == Kind::kDecimal) return each.precision - each.scale;
    return each.width == 8 ? 20 : 10;
  };
  const int scale = std::max(a.scale, b.scale);
  const bool is_wide = a.width == 32 || b.width == 32;
  int precision = std::max(whole_digits(a), whole_digits(b)) + scale;
  if (is_inferred) precision = std::min(precision, is_wide ? 76 : 38);
  if (precision <= 38) return StrCat("d:", precision, ",", scale);
  return is_wide && precision <= 76 ? StrCat("d:", precision, ",", scale, ",256") : "";
}

// The format is "tsU:ZONE". A local time is not an instant, so it cannot unite with a zoned time.
std::string UnitedTimestampFormat(const Column& a, const Column& b) {
  if (HasTimeZone(a) != HasTimeZone(b)) return "";
  const std::string& finer = TicksPerSecond(a) < TicksPerSecond(b) ? b.format : a.format;
  return a.format.substr(4) == b.format.substr(4) ? finer : finer.substr(0, 4) + "UTC";
}

std::string UnitedFormat(const Column& a, const Column& b, bool is_inferred) {
  const auto both_are = [&](std::initializer_list<Kind> kinds) {
    return std::ranges::count(kinds, a.kind) > 0 && std::ranges::count(kinds, b.kind) > 0;
  };
  if (a.format == b.format)
    return a.kind != Kind::kOther || a.children == b.children ? a.format : "";
  if (IsInteger(a) && IsInteger(b)) return UnitedIntegerFormat(a, b, is_inferred);
  if (both_are({Kind::kFloat})) return a.width < b.width ? b.format : a.format;
  if (both_are({Kind::kFloat, Kind::kInt, Kind::kUint})) return "g";
  if (both_are({Kind::kDecimal, Kind::kInt, Kind::kUint}))
    return UnitedDecimalFormat(a, b, is_inferred);
  if (both_are({Kind::kTimestamp})) return UnitedTimestampFormat(a, b);
  if (both_are({Kind::kTime}) || both_are({Kind::kDuration}))
    return TicksPerSecond(a) < TicksPerSecond(b) ? b.format : a.format;
  const bool is_long = a.has_long_offsets || b.has_long_offsets;
  if (both_are({Kind::kText})) return "U";
  if (both_are({Kind::kBinary})) return "Z";
  return !both_are({Kind::kList}) ? "" : is_long ? "+L" : "+l";
}

class SchemaUnion {
 public:
  SchemaUnion(std::string_view first_name, std::string_view second_name, bool is_inferred)
      : first_name_(first_name), second_name_(second_name), is_inferred_(is_inferred) {}

  // Writers give the parts of lists and maps various names, so they are paired by position.
  Result<Column> Unite(const Column& a, const Column& b, const std::string& path,
                       bool is_map_entry = false) const {
    if (a == b) return a;
    const auto yields_to = [&](const Column& empty, const Column& other) {
      return empty.kind == Kind::kNull ||
             (is_inferred_ && other.kind == Kind::kMap && IsOfEmptyLists(empty));
    };
    if (yields_to(a, b) || yields_to(b, a)) {
      Column typed = yields_to(a, b) ? b : a;
      typed.name = a.name;
      typed.nullable = true;
      return typed;
    }
    if (is_inferred_ && IsOfEmptyDicts(a) && b.kind == Kind::kStruct)
      return Unite(Column::Of(a.name, "+s", a.nullable), b, path);
    if (is_inferred_ && IsOfEmptyDicts(b) && a.kind == Kind::kStruct)
      return Unite(a, Column::Of(b.name, "+s", b.nullable), path);
    // Released jobs read INT96 together with local times, and with INT96 of any unit or zone.
    const auto may_be_local = [](const Column& c) { return IsInt96Instant(c) || !HasTimeZone(c); };
    if ((IsInt96Instant(a) || IsInt96Instant(b)) && a.kind == b.kind && a.format != b.format &&
        may_be_local(a) && may_be_local(b))
      return Unite(WithoutRecordedTypes(a), WithoutRecordedTypes(b), path);
    std::string format = UnitedFormat(a, b, is_inferred_);
    if (format.empty()) return Conflict(a, b, path);
    std::vector<Column> children;
    if (a.kind == Kind::kStruct && !is_map_entry) {
      MR_ASSIGN_OR_RETURN(children, UniteMembers(a, b, path));
    } else {
      for (size_t i = 0; i < std::min(a.children.size(), b.children.size()); ++i) {
        MR_ASSIGN_OR_RETURN(
            children.emplace_back(),
            Unite(a.children[i], b.children[i], ChildPath(a, path, i), a.kind == Kind::kMap));
      }
    }
    if (format != a.format || a.extension != b.extension ||
        a.extension_metadata != b.extension_metadata)
      return Column::Of(a.name, std::move(format), a.nullable || b.nullable, std::move(children));
    Column united = a;
    united.nullable = a.nullable || b.nullable;
    united.children = std::move(children);
    return united;
  }

 private:
  Result<std::vector<Column>> UniteMembers(const Column& a, const Column& b,
                                           const std::string& path) const {
    std::multimap<std::string_view, size_t> unpaired;  // the members of `b`
    for (size_t i = 0; i < b.children.size(); ++i) unpaired.emplace(b.children[i].name, i);
    std::vector<bool> is_paired(b.children.size());
    std::vector<Column> members = a.children;
    for (size_t i = 0; i < members.size(); ++i) {
      const auto other = unpaired.lower_bound(a.children[i].name);
      if (other == unpaired.end() || other->first != a.children[i].name) {
        members[i].nullable = true;
        continue;
      }
      MR_ASSIGN_OR_RETURN(members[i],
                          Unite(a.children[i], b.children[other->second], ChildPath(a, path, i)));
      is_paired[other->second] = true;
      unpaired.erase(other);
    }
    for (size_t i = 0; i < b.children.size(); ++i) {
      if (!is_paired[i]) members.emplace_back(b.children[i]).nullable = true;
    }
    return members;
  }

  tl::unexpected<Error> Conflict(const Column& a, const Column& b, std::string_view path) const {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("column '", path, "' is ", Printable(TypeText(a)), " in ", first_name_,
                       ", but ", Printable(TypeText(b)), " in ", second_name_));
  }

  std::string_view first_name_;
  std::string_view second_name_;
  bool is_inferred_;
};

}  // namespace

std::string SchemaToText(const Column& table) { return DumpJson(ChildrenToJson(table, true)); }

Result<Column> SchemaFromText(std::string_view text) {
  std::optional<std::vector<Column>> columns;
  try {
    columns = ChildrenFromJson(ParseJsonOrThrow(text), 1);
  } catch (const Json::exception&) {
    columns.reset();
  }
  if (columns) return Column::Of("", "+s", false, std::move(*columns));
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("this is not a list of columns: ", Printable(text, 100)));
}

Result<Column> UniteSchemas(const Column& first, std::string_view first_name, const Column& second,
                            std::string_view second_name) {
  return SchemaUnion(first_name, second_name, false).Unite(first, second, "");
}

Result<Column> UniteInferredSchemas(const Column& first, std::string_view first_name,
                                    const Column& second, std::string_view second_name) {
  return SchemaUnion(first_name, second_name, true).Unite(first, second, "");
}

bool IsOfEmptyDicts(const Column& column) {
  return column.kind == Kind::kMap && column.children[0].children[0].kind == Kind::kText &&
         column.children[0].children[1].kind == Kind::kNull;
}

bool IsOfEmptyLists(const Column& column) {
  return column.format == "+l" && column.children[0].kind == Kind::kNull;
}

}  // namespace mr::table
