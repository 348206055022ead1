// The checks that keep deep texts from libraries which recurse: for TOML, JSON and patterns.
#include "apps/pattern/line_pattern.hpp"
#include "common/json/json.h"
#include "common/options/toml_reader.h"
#include "test/fuzz/fuzz.h"

namespace mr::fuzz {

void OneInput(std::string_view bytes) {
  [[maybe_unused]] const Result<TomlTable> table = ParseToml(bytes, "fuzz.toml");
  [[maybe_unused]] const Json value = ParseJson(bytes);
  [[maybe_unused]] const auto excess = PatternLimits::FindExceededLimit(bytes);
}

std::vector<std::string> Seeds() {
  return {"# a.b\n[a.'b.c']\nd = { e.f = [1.5, \"\\\"]\"] }\ng = \"\"\"\n.\"\"\"\"\n",
          R"({"a":[{"b":"\"]"}],"c":1})", "^(a|b{2,}|[]([:alpha:]]+\\(){,3}$"};
}

}  // namespace mr::fuzz
