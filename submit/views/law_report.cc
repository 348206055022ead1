#include "submit/views/law_report.h"

#include <algorithm>

#include "common/base/strings.h"
#include "common/json/views.h"
#include "submit/errors/error_codes.h"
#include "submit/views/report.h"
#include "submit/views/table.h"

namespace mr::submit {
namespace {

constexpr size_t kLineColumns = 60;  // of a line of output
constexpr size_t kRowBytesMax = 2000;

std::string Labelled(std::string_view label, std::string_view text) {
  constexpr size_t kLabelColumns = 12;
  std::string line = StrCat("  ", label);
  line.append(kLabelColumns - std::min(line.size(), kLabelColumns), ' ');
  return StrCat(line, text, "\n");
}

// A line of the job's output. Its TABs become spaces, because it is part of a table here.
// Rows are not cut, because they may differ only in their last column.
std::string OutputLine(const std::string& line) {
  if (line.starts_with("{\"")) return Printable(line, kRowBytesMax);
  std::string text;
  for (const std::string_view field : Split(line, '\t'))
    text += StrCat(text.empty() ? "" : "   ", Printable(field));
  return CutToWidth(text, kLineColumns);
}

// The lines that only one of two runs wrote. Beside the first one: how that run was made.
std::string RunLines(std::string_view label, const std::vector<std::string>& lines,
                     const std::string& run, size_t columns) {
  std::string text = Labelled(
      label,
      StrCat(Padded(lines.empty() ? "nothing" : OutputLine(lines.front()), columns), "   ", run));
  for (size_t i = 1; i < lines.size(); ++i) text += Labelled("", OutputLine(lines[i]));
  return text;
}

std::string DifferenceLines(const wire::LawFinding& finding) {
  size_t columns = 0;
  for (const auto* lines : {&finding.expected, &finding.got}) {
    for (const std::string& line : *lines)
      columns = std::max(columns, DisplayWidth(OutputLine(line)));
  }
  return RunLines("expected", finding.expected, finding.expected_run, columns) +
         RunLines("got", finding.got, finding.got_run, columns);
}

std::string InputLine(const LawResult& result) {
  const uint64_t count = result.report.failing_records;
  return Labelled(
      "input",
      StrCat(FormatCount(count), " of ", FormatCounted(result.report.records, "record"),
             count == 1 ? " is enough: " : " are enough: ", Join(result.failing_inputs, " ")));
}

}  // namespace

std::string LawText(const LawResult& result, const Style& style) {
  const wire::LawReport& report = result.report;
  const std::string& name = result.order.config.code.job_name;
  if (result.ok()) {
    return StrCat(style.Green(style.ok()), " ", name, ": ", Counted(result.order.rounds, "round"),
                  " over ", FormatCounted(report.records, "record"), " (", FormatSize(report.bytes),
                  " of ", FormatCounted(report.files, "file"), "): the same output\n");
  }
  if (!report.finding) {
    return StrCat(style.Red(style.bad()), " ", name, ": the output is not the expected one\n",
                  result.difference);
  }
  const wire::LawFinding& finding = *report.finding;
  std::string head = StrCat(style.Red(style.bad()), " ", name, ": ", finding.sentence);
  if (finding.failure) head = WithCode(head, CodeOf(finding.failure->cause));
  std::string text = StrCat(head, "   seed ", finding.seed, "\n");
  text += finding.failure ? FailureBody(result.order.config, *finding.failure, style) + "\n"
                          : DifferenceLines(finding);
  if (!result.failing_inputs.empty()) text += InputLine(result);
  return text + Labelled("again", result.again);
}

Json LawJson(const LawResult& result) {
  const wire::LawReport& report = result.report;
  Json line = JsonLine("test");
  line["job"] = result.order.config.code.job_name;
  line["ok"] = result.ok();
  line["rounds"] = result.order.rounds;
  line["records"] = report.records;
  line["size_bytes"] = report.bytes;
  line["files"] = report.files;
  if (!result.difference.empty()) {
    line["law"] = "expect";
    line["difference"] = result.difference;
  }
  if (!report.finding) return line;
  const wire::LawFinding& finding = *report.finding;
  line["law"] = finding.law;
  line["message"] = finding.sentence;
  line["seed"] = finding.seed;
  line["expected"] = finding.expected;
  line["got"] = finding.got;
  line["failing_input"] = result.failing_inputs;
  line["failing_records"] = report.failing_records;
  line["again"] = result.again;
  line["failure"] = finding.failure ? ToJson(*finding.failure) : Json();
  return line;
}

}  // namespace mr::submit
