#include "submit/history/process_mark.h"

#include <unistd.h>

#include <charconv>
#include <vector>

#include "common/base/strings.h"
#include "common/io/own_file.h"
#include "common/output/claim.h"

namespace mr::submit {

ProcessMark MarkOfThisProcess(Env& env) {
  const auto pid = static_cast<uint64_t>(::getpid());
  return {pid, StartTicks(env, pid).value_or(0), CurrentBootId()};
}

bool IsRunning(Env& env, const ProcessMark& mark) {
  return mark.boot_id == CurrentBootId() && StartTicks(env, mark.pid) == mark.start_ticks;
}

std::string ToText(const ProcessMark& mark) {
  return StrCat(mark.pid, " ", mark.start_ticks, " ", mark.boot_id.empty() ? "-" : mark.boot_id);
}

std::optional<ProcessMark> ParseProcessMark(std::string_view text) {
  const std::vector<std::string_view> words = Split(text, ' ');
  if (words.size() != 3 || words[2].empty()) return std::nullopt;
  const auto pid = ParseAs<uint64_t>(words[0]), start = ParseAs<uint64_t>(words[1]);
  if (!pid || !start) return std::nullopt;
  return ProcessMark{*pid, *start, words[2] == "-" ? "" : std::string(words[2])};
}

}  // namespace mr::submit
