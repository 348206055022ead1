#include "test/api/api_document.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <regex>
#include <set>
#include <string_view>

#include "common/base/strings.h"

namespace mr::test {
namespace {

Json ScalarOf(const YAML::Node& node) {
  const std::string& text = node.Scalar();
  if (node.Tag() == "!") return text;                    // quoted
  const Json value = Json::parse(text, nullptr, false);  // true, 12, 0.5
  return value.is_discarded() || value.is_string() ? Json(text) : value;
}

Json JsonOf(const YAML::Node& node) {
  if (node.IsSequence()) {
    Json list = Json::array();
    for (const YAML::Node& item : node) list.push_back(JsonOf(item));
    return list;
  }
  if (node.IsMap()) {
    Json object = Json::object();
    for (const auto& field : node) object[field.first.Scalar()] = JsonOf(field.second);
    return object;
  }
  return node.IsScalar() ? ScalarOf(node) : Json();
}

bool HasType(const Json& value, std::string_view type) {
  if (type == "object") return value.is_object();
  if (type == "array") return value.is_array();
  if (type == "string") return value.is_string();
  if (type == "boolean") return value.is_boolean();
  if (type == "integer") return value.is_number_integer();
  return type == "number" && value.is_number();
}

bool IsTime(const std::string& text) {
  static const std::regex pattern(R"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z)");
  return std::regex_match(text, pattern);
}

// One comparison of a value with a schema. `place`: the path of the value, for messages.
class Comparison {
 public:
  explicit Comparison(const ApiDocument& document) : document_(document) {}

  void Compare(const Json& given, const Json& value, const std::string& place) {
    const Json& schema = document_.Resolve(given);
    CheckKeywords(schema, place);
    if (value.is_null() && schema.value("nullable", false)) return;
    if (schema.contains("allOf"))
      for (const Json& part : schema["allOf"]) Compare(part, value, place);
    if (schema.contains("oneOf")) CompareOne(schema["oneOf"], value, place);
    if (schema.contains("type") && !HasType(value, schema["type"].get<std::string>()))
      return Report(place, StrCat("is not of type ", schema["type"].get<std::string>(), ": ",
                                  DumpJson(value).substr(0, 100)));
    if (schema.contains("enum") && !Contains(schema["enum"], value))
      Report(place, StrCat("has an unknown value: ", DumpJson(value)));
    if (schema.value("format", "") == "date-time" && !IsTime(value.get<std::string>()))
      Report(place, StrCat("is not a time in UTC: ", DumpJson(value)));
    if (value.is_object()) CompareFields(schema, value, place);
    if (value.is_array() && schema.contains("items"))
      for (size_t i = 0; i < value.size(); ++i)
        Compare(schema["items"], value[i], StrCat(place, "[", i, "]"));
  }

  std::vector<std::string> Take() { return std::move(problems_); }

 private:
  static bool Contains(const Json& list, const Json& value) {
    return std::find(list.begin(), list.end(), value) != list.end();
  }

  void Report(const std::string& place, const std::string& text) {
    problems_.push_back(StrCat(place.empty() ? "the answer" : place, ": ", text));
  }

  void CheckKeywords(const Json& schema, const std::string& place) {
    static const std::set<std::string> known = {"nullable",    "allOf",    "oneOf",
                                                "type",        "format",   "enum",
                                                "items",       "required", "additionalProperties",
                                                "description", "example",  "properties",
                                                "deprecated"};
    for (const auto& [keyword, _] : schema.items())
      if (!known.contains(keyword))
        Report(place, StrCat("the check does not know the keyword ", keyword));
  }

  void CompareOne(const Json& choices, const Json& value, const std::string& place) {
    const auto fits = std::count_if(choices.begin(), choices.end(), [&](const Json& choice) {
      return document_.Problems(choice, value).empty();
    });
    if (fits != 1)
      Report(place,
             StrCat("fits ", fits, " of its alternatives: ", DumpJson(value).substr(0, 100)));
  }

  void CompareFields(const Json& schema, const Json& value, const std::string& place) {
    const std::string prefix = place.empty() ? "" : place + ".";
    for (const Json& name : schema.value("required", Json::array()))
      if (!value.contains(name.get<std::string>()))
        Report(place, StrCat("lacks ", name.get<std::string>()));
    const Json fields = schema.value("properties", Json::object());
    const bool is_open = fields.empty() && !schema.contains("additionalProperties");
    const Json others = schema.value("additionalProperties", Json(is_open));
    for (const auto& [name, field] : value.items()) {
      if (fields.contains(name))
        Compare(fields[name], field, prefix + name);
      else if (others.is_object())
        Compare(others, field, prefix + name);
      else if (others == false)
        Report(place, StrCat("has the undocumented field ", name));
    }
  }

  const ApiDocument& document_;
  std::vector<std::string> problems_;
};

}  // namespace

Result<Json> ParseYaml(const std::string& text) {
  try {
    return JsonOf(YAML::Load(text));
  } catch (const YAML::Exception& error) {
    return Fail(ErrorCode::kInvalidArgument, error.what());
  }
}

const Json& ApiDocument::Resolve(const Json& node) const {
  const Json* target = &node;
  while (target->is_object() && target->contains("$ref"))
    target = &root_.at(Json::json_pointer((*target)["$ref"].get<std::string>().substr(1)));
  return *target;
}

std::vector<std::string> ApiDocument::Problems(const Json& schema, const Json& value) const {
  Comparison comparison(*this);
  comparison.Compare(schema, value, "");
  return comparison.Take();
}

}  // namespace mr::test
