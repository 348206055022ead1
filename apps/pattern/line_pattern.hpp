// A POSIX extended regular expression for lines: the pattern of the plugin grep and of
// `mrsubmit logs --grep`. It is only a header, because plugins link no library of Millrace.
//
// Uses glibc's regexec. std::regex recurses per character, and crashes on a line of about 100 KiB.
#pragma once

#include <regex.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace mr {

// regcomp() has no limits. It recurses for each level of groups, expands each repetition, and needs
// memory that is quadratic in the number of choices. This class measures a pattern beforehand.
class PatternLimits {
 public:
  // Describes the limit that the pattern exceeds, if any, as in "has more than …".
  static std::optional<std::string> FindExceededLimit(std::string_view pattern) {
    PatternLimits limits(pattern);
    while (!limits.rest_.empty()) {
      limits.TakeElement();
      const Size& last = limits.groups_.back().last;
      if (limits.groups_.size() - 1 + last.levels > kLevelsMax)
        return "has more than " + std::to_string(kLevelsMax) + " levels of groups and repetitions";
      if (limits.total_.choices > kChoicesMax)
        return "has more than " + std::to_string(kChoicesMax) + " alternatives and optional parts";
      if (limits.total_.elements > kElementsMax) {
        return "has more than " + std::to_string(kElementsMax) +
               " characters when its repetitions are written out";
      }
    }
    return std::nullopt;
  }

 private:
  // About 12,400 levels overflow a stack of 8 MiB. The other two limits need gigabytes of memory.
  static constexpr uint64_t kLevelsMax = 10'000, kChoicesMax = 32'000, kElementsMax = 10'000'000;

  struct Size {
    uint64_t elements = 0, choices = 0, levels = 0;
  };
  struct Group {
    Size before;  // `total_` at its opening parenthesis
    Size last;    // its newest element, to which a repetition applies
    uint64_t levels = 0;
  };

  explicit PatternLimits(std::string_view pattern) : rest_(pattern) {}

  void TakeElement() {
    const char c = rest_.front();
    Skip(1);
    if (c == '(') return groups_.push_back({total_, {}});
    if (c == ')' && groups_.size() > 1) return CloseGroup();
    if (c == '*' || c == '?') return Repeat(1, 1);
    if (c == '+') return Repeat(2, 1);
    if (c == '{') return TakeBounds();
    if (c == '\\') Skip(1);
    if (c == '[') SkipSet();
    Size& last = groups_.back().last;
    last = c == '|' || c == '^' || c == '$' ? Size{0, 1} : Size{1, 0};
    total_.elements += last.elements;
    total_.choices += last.choices;
  }

  void CloseGroup() {
    const Group group = groups_.back();
    groups_.pop_back();
    if (total_.elements == group.before.elements) ++total_.choices;  // an empty group
    SetLast({total_.elements - group.before.elements, total_.choices - group.before.choices,
             group.levels + 1});
  }

  // Expands the last element to `copies` copies, of which `skippable` are optional.
  void Repeat(uint64_t copies, uint64_t skippable) {
    const Size once = groups_.back().last;
    const Size all{once.elements * copies, once.choices * copies + skippable, once.levels + 1};
    total_.elements += all.elements - once.elements;
    total_.choices += all.choices - once.choices;
    SetLast(all);
  }

  void SetLast(const Size& size) {
    Group& group = groups_.back();
    group.last = size;
    group.levels = std::max(group.levels, size.levels);
  }

  // "2}", "2,}", ",5}" or "2,5}". regcomp() refuses anything else.
  void TakeBounds() {
    const uint64_t least = TakeNumber().value_or(0);
    uint64_t most = least;
    if (rest_.starts_with(',')) {
      Skip(1);
      most = std::max<uint64_t>(TakeNumber().value_or(least + 1), least);
    }
    Skip(1);
    Repeat(std::max<uint64_t>(most, 1), most - least);
  }

  std::optional<uint64_t> TakeNumber() {
    uint32_t number = 0;
    const auto [end, error] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), number);
    Skip(static_cast<size_t>(end - rest_.data()));
    return error == std::errc() ? std::optional<uint64_t>(number) : std::nullopt;
  }

  // Skips a bracket expression such as "[^]a[:digit:]]", whose opening bracket has been consumed.
  void SkipSet() {
    if (rest_.starts_with('^')) Skip(1);
    if (rest_.starts_with(']')) Skip(1);
    while (!rest_.empty() && !rest_.starts_with(']')) {
      if (rest_.starts_with("[:") || rest_.starts_with("[.") || rest_.starts_with("[=")) {
        Skip(rest_.find(std::string{rest_[1], ']'}, 2));
        Skip(1);
      }
      Skip(1);
    }
    Skip(1);
  }

  void Skip(size_t bytes) { rest_.remove_prefix(std::min(bytes, rest_.size())); }

  std::string_view rest_;
  Size total_;
  std::vector<Group> groups_{1};  // the whole pattern, and the groups that are open
};

class LinePattern {
 public:
  LinePattern() = default;
  LinePattern(const LinePattern&) = delete;
  LinePattern& operator=(const LinePattern&) = delete;
  ~LinePattern() {
    if (compiled_) ::regfree(&regex_);
  }

  // Call it once. Returns what is wrong with the pattern, if anything.
  [[nodiscard]] std::optional<std::string> Compile(const std::string& text, bool ignore_case) {
    if (!ignore_case && text.find_first_of("\\^$.[]|()?*+{}") == std::string::npos) {
      literal_ = text;
      return std::nullopt;
    }
    if (const std::optional<std::string> excess = PatternLimits::FindExceededLimit(text))
      return "the expression " + *excess + "; simplify it, or search in several steps";
    const int flags = REG_EXTENDED | REG_NOSUB | (ignore_case ? REG_ICASE : 0);
    const int error = ::regcomp(&regex_, text.c_str(), flags);
    compiled_ = error == 0;
    if (compiled_) return std::nullopt;
    char why[200];
    ::regerror(error, &regex_, why, sizeof why);
    return "'" + text + "' is not an extended regular expression: " + why;
  }

  bool Matches(std::string_view line) const {
    if (!compiled_) return line.find(literal_) != std::string_view::npos;
    if (line.empty()) line = "";  // regexec() needs a pointer
    regmatch_t range{0, static_cast<regoff_t>(line.size())};
    return ::regexec(&regex_, line.data(), 1, &range, REG_STARTEND) == 0;
  }

 private:
  regex_t regex_{};
  bool compiled_ = false;
  std::string literal_;  // the pattern, if it has no special characters
};

}  // namespace mr
