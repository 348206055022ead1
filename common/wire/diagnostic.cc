#include "common/wire/diagnostic.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "common/base/counter_values.h"
#include "common/base/strings.h"
#include "common/wire/diagnose.h"

namespace mr::wire {
namespace {

constexpr char kArgumentSeparator = '\x1f';
constexpr std::string_view kOthersText = "… and more such warnings";

// What a counter's name and a report put before the count.
std::string SentenceOf(const Diagnostic& diagnostic) {
  return IsFrom(DiagnosticSource::kPython, diagnostic) ? diagnostic.text + ". Tasks"
                                                       : diagnostic.text;
}

}  // namespace

std::string_view ClassName(DiagnosticClass value) {
  constexpr std::string_view kNames[] = {"may_be_wrong", "suspicion", "operation"};
  return kNames[static_cast<size_t>(value)];
}

const DiagnosticRow* FindDiagnosticRow(std::string_view code) {
  const std::span<const DiagnosticRow> rows = DiagnosticRows();
  const auto row = std::ranges::lower_bound(rows, code, {}, &DiagnosticRow::code);
  return row != rows.end() && row->code == code ? &*row : nullptr;
}

Diagnostic MakeDiagnostic(const DiagnosticRow& row, std::vector<std::string> arguments) {
  std::string text;
  std::string_view rest = row.text;
  for (size_t i = 0, at = rest.find("{}"); at != rest.npos; at = rest.find("{}"), ++i) {
    text += StrCat(rest.substr(0, at), i < arguments.size() ? arguments[i] : "…");
    rest.remove_prefix(at + 2);
  }
  return {std::string(row.code), std::move(arguments), 1, StrCat(text, rest)};
}

Diagnostic Prefixed(std::string_view prefix, Diagnostic diagnostic) {
  diagnostic.text.insert(0, prefix);
  return diagnostic;
}

DiagnosticClass ClassOf(const Diagnostic& diagnostic) {
  const DiagnosticRow* row = FindDiagnosticRow(diagnostic.code);
  return row != nullptr ? row->kind : DiagnosticClass::kSuspicion;
}

bool IsFrom(DiagnosticSource source, const Diagnostic& diagnostic) {
  const DiagnosticRow* row = FindDiagnosticRow(diagnostic.code);
  return row != nullptr && row->source == source;
}

std::string MessageOf(const Diagnostic& diagnostic) {
  const auto bits = static_cast<uint64_t>(diagnostic.count);
  if (diagnostic.text == kOthersText)
    return StrCat("… and ", FormatCounted(bits, "more such warning"));
  if (!diagnostic.is_counted) return diagnostic.text;
  return StrCat(Printable(SentenceOf(diagnostic), 1000), diagnostic.count < 0 ? ": -" : ": ",
                FormatCount(diagnostic.count < 0 ? -bits : bits));
}

void AddDiagnostic(Diagnostic diagnostic, Diagnostics& list) {
  const auto is_equal = [&](const Diagnostic& other) {
    return other.code == diagnostic.code && other.text == diagnostic.text;
  };
  if (diagnostic.text != kOthersText && std::ranges::none_of(list, is_equal) &&
      std::cmp_greater_equal(std::ranges::count(list, diagnostic.code, &Diagnostic::code),
                             kRecordsPerCodeMax))
    diagnostic = {.code = diagnostic.code,
                  .text = std::string(kOthersText),
                  .is_rechecked = diagnostic.is_rechecked};
  const auto equal = std::ranges::find_if(list, is_equal);
  if (equal == list.end()) return list.push_back(std::move(diagnostic));
  if (__builtin_add_overflow(equal->count, diagnostic.count, &equal->count))
    equal->count = INT64_MAX;
}

bool DiagnosticPolicy::Allows(std::string_view code) const {
  const auto names = [this](std::string_view each) {
    return std::ranges::count(allowed, each) > 0;
  };
  return names(code) || std::ranges::any_of(CodeParts(), [&](const CodePart& each) {
           return each.part == code && names(each.whole);
         });
}

bool DiagnosticPolicy::Denies(std::string_view code) const {
  return std::ranges::find(denied, code) != denied.end();
}

Diagnostics WithoutAllowed(const DiagnosticPolicy& policy, Diagnostics list) {
  std::erase_if(list, [&](const Diagnostic& each) { return policy.Allows(each.code); });
  return list;
}

std::string DescribeDenial(const DiagnosticPolicy& policy, const Diagnostics& list) {
  std::vector<std::string> codes;
  for (const Diagnostic& each : list) {
    if (policy.Denies(each.code) && std::ranges::count(codes, each.code) == 0)
      codes.push_back(each.code);
  }
  if (codes.empty()) return "";
  const Diagnostic& first = *std::ranges::find(list, codes.front(), &Diagnostic::code);
  return StrCat(Join(codes, ", "), codes.size() == 1 ? " is" : " are",
                " denied: ", MessageOf(first), ". Remove the cause (mrsubmit help ", first.code,
                "), or accept it with --allow ", Join(codes, " --allow "));
}

std::string CounterNameOf(const Diagnostic& diagnostic) {
  constexpr size_t kArgumentBytesMax = 230;  // in all, because a name has at most 256 bytes
  std::string name = StrCat(kWarningGroup, diagnostic.code);
  for (const std::string& argument : diagnostic.arguments) {
    name += kArgumentSeparator;
    name += Printable(argument, kArgumentBytesMax / diagnostic.arguments.size());
  }
  return name;
}

std::optional<Diagnostic> DecodeDiagnostic(std::string_view name) {
  const std::vector<std::string_view> fields = mr::Split(name, kArgumentSeparator);
  const DiagnosticRow* row = fields.empty() ? nullptr : FindDiagnosticRow(fields.front());
  if (row == nullptr) return std::nullopt;
  return MakeDiagnostic(*row, {fields.begin() + 1, fields.end()});
}

Diagnostics DiagnosticsInCounters(const std::map<std::string, int64_t>& counters) {
  Diagnostics list;
  const auto first = counters.lower_bound(std::string(kWarningGroup));
  if (first == counters.end() || !first->first.starts_with(kWarningGroup)) return list;
  for (const auto& [full_name, value] : ValuesOfCounters(counters)) {
    if (!full_name.starts_with(kWarningGroup) || IsZero(value)) continue;
    const std::string name = full_name.substr(kWarningGroup.size());
    Diagnostic found = DecodeDiagnostic(name).value_or(Diagnose<"uncoded">(name));
    const int64_t* count = std::get_if<int64_t>(&value);
    found.is_counted = count != nullptr;
    if (count != nullptr) found.count = *count;
    if (count == nullptr) found.text += StrCat(": ", CounterText(value));
    AddDiagnostic(std::move(found), list);
  }
  return list;
}

std::map<std::string, int64_t> WithWarningSentences(std::map<std::string, int64_t> counters) {
  const std::string prefix = StrCat(kWarningGroup, "MR");
  std::map<std::string, int64_t> sentences;
  for (auto each = counters.lower_bound(prefix);
       each != counters.end() && each->first.starts_with(prefix);) {
    const auto found = DecodeDiagnostic(std::string_view(each->first).substr(kWarningGroup.size()));
    if (found) sentences[StrCat(kWarningGroup, SentenceOf(*found))] += each->second;
    each = found ? counters.erase(each) : std::next(each);
  }
  counters.merge(sentences);
  return counters;
}

}  // namespace mr::wire
