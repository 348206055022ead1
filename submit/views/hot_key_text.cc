#include "submit/views/hot_key_text.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string_view>
#include <vector>

#include "common/base/key_text.h"
#include "common/base/strings.h"
#include "common/wire/broadcast.h"
#include "common/wire/join_params.h"
#include "common/wire/key_types.h"

namespace mr::submit {
namespace {

// `entry`: a result of wire::HotKeyEntry().
std::string HotKeyEntryText(const wire::JobCode& code, std::string_view entry) {
  const std::string_view digits = entry.substr(0, entry.find(':'));
  std::string group;
  for (size_t i = 0; i + 2 <= digits.size(); i += 2) {
    uint8_t byte = 0;
    std::from_chars(digits.data() + i, digits.data() + i + 2, byte, 16);
    group += static_cast<char>(byte);
  }
  return StrCat(KeyText(wire::GroupTypeOf(code), group), " is spread over ",
                entry.substr(entry.find(':') + 1), " reduce tasks");
}

std::vector<std::string> HotKeySearchLines(const wire::JobConfig& config, std::string_view found) {
  constexpr size_t kShownMax = 5;
  if (config.shuffle.reducers < 2) return {"no search, because there is only one reduce task"};
  if (found.empty()) return {"no search; -P find_hot=on asks for one"};
  if (found == wire::kNoHotKeys) return {"the search has found none to spread"};
  const std::vector<std::string_view> entries = mr::Split(found, ',');
  std::vector<std::string> lines{StrCat("the search has found ", FormatCount(entries.size()))};
  for (size_t i = 0; i < std::min(entries.size(), kShownMax); ++i)
    lines.push_back(HotKeyEntryText(config.code, entries[i]));
  if (entries.size() > kShownMax)
    lines.push_back(StrCat("… and ", FormatCount(entries.size() - kShownMax), " more"));
  return lines;
}

}  // namespace

std::string HotKeyPlanLines(const wire::JobConfig& config) {
  const auto found = config.code.params.find(wire::kHotKeysParam);
  if (found == config.code.params.end() || wire::BroadcastOf(config)) return "";
  std::vector<std::string> lines = HotKeySearchLines(config, found->second);
  if (const auto given = config.code.params.find("hot");
      given != config.code.params.end() && !given->second.empty())
    lines.push_back(StrCat("-P hot spreads ", Printable(given->second), " over all reduce tasks"));
  return StrCat("  hot keys ", Join(lines, "\n           "), "\n");
}

}  // namespace mr::submit
