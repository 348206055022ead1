#include "test/sim/history_file.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "common/base/strings.h"

namespace mr::test {
namespace {

// Empty for "?", and for anything else that is not a number.
std::optional<uint64_t> NumberIn(std::string_view text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::optional<Operation> ParseOperation(std::string_view line) {
  const std::vector<std::string_view> words = Split(line, ' ');
  if (words.size() < 6) return std::nullopt;
  const size_t dots = words[0].find("..");
  const auto* name = std::ranges::find(kOpNames, words[1]);
  if (dots == std::string_view::npos || name == std::end(kOpNames)) return std::nullopt;

  // The key may contain spaces, so the words after it are counted from the end.
  const size_t key_end = words.size() - 3;
  Operation op;
  op.kind = static_cast<OpKind>(name - std::begin(kOpNames));
  for (size_t i = 2; i < key_end; ++i) op.key += StrCat(i == 2 ? "" : " ", words[i]);
  op.argument = NumberIn(words[key_end]).value_or(0);
  op.called_at = NumberIn(words[0].substr(0, dots)).value_or(0);
  op.returned_at = NumberIn(words[0].substr(dots + 2)).value_or(kNever);
  op.result = NumberIn(words.back());

  // A malformed field has become a default above, which prints differently.
  if (ToString(op) != line || op.returned_at < op.called_at) return std::nullopt;
  return op;
}

}  // namespace

std::string ToString(const NamedHistory& history) {
  std::string text = StrCat("# ", history.name, "\n");
  for (const Operation& op : history.operations) text += ToString(op) + "\n";
  return text;
}

Result<std::vector<NamedHistory>> ParseHistories(std::string_view text) {
  std::vector<NamedHistory> histories;
  size_t number = 0;
  for (const std::string_view line : Split(text, '\n')) {
    ++number;
    if (line.empty()) continue;
    if (line.starts_with("# ")) {
      histories.push_back({std::string(line.substr(2)), {}});
      continue;
    }

    std::optional<Operation> op = ParseOperation(line);
    if (!op || histories.empty()) {
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat("line ", number, ": expected '",
                         op ? "# NAME" : "CALLED..RETURNED KIND KEY ARGUMENT = RESULT", "'"));
    }
    histories.back().operations.push_back(std::move(*op));
  }
  return histories;
}

}  // namespace mr::test
