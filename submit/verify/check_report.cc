#include "submit/verify/check_report.h"

#include <algorithm>

#include "common/base/strings.h"

namespace mr::submit {
namespace {

constexpr size_t kDateChars = 10;  // of 2025-11-23T09:14:10.123Z

Json FileJson(const CheckedFile& file, const std::string& job) {
  const std::string problem = ProblemOf(file, job);
  const bool is_known = file.written && file.has_sum;
  Json json{{"name", file.name}, {"ok", problem.empty()}};
  json["size_bytes"] = file.found ? Json(file.found->size_bytes) : Json();
  json["expected_bytes"] = is_known ? Json(file.written->size_bytes) : Json();
  json["checksum"] = file.found ? JsonBits(file.found->checksum) : Json();
  json["expected_checksum"] = is_known ? JsonBits(file.written->checksum) : Json();
  json["records"] = is_known ? Json(file.written->record_count) : Json();
  json["problem"] = problem.empty() ? Json() : Json(problem);
  return json;
}

}  // namespace

bool OutputCheck::ok() const {
  return std::all_of(files.begin(), files.end(),
                     [this](const CheckedFile& file) { return ProblemOf(file, job()).empty(); });
}

std::string RenderCheck(const OutputCheck& check, const Style& style) {
  std::string problems;
  uint64_t bytes = 0;
  uint64_t records = 0;
  std::string unchecked;
  for (const CheckedFile& file : check.files) {
    const std::string problem = ProblemOf(file, check.job());
    if (!problem.empty())
      problems += StrCat(style.Red(style.bad()), " ", Printable(file.name), ": ", problem, "\n");
    if (!file.has_sum) {
      unchecked += StrCat("  ", Printable(file.name),
                          " exists, but the receipt has no size or checksum to compare it with\n");
    }
    if (file.found) bytes += file.found->size_bytes;
    if (file.written) records += file.written->record_count;
  }
  if (!problems.empty()) return problems;
  const std::string date = check.receipt.committed_at.substr(0, kDateChars);
  return StrCat(style.Green(style.ok()), " ", check.output, ": ",
                FormatCounted(check.files.size(), "file"), ", ", FormatSize(bytes), ", ",
                FormatCounted(records, "record"), " as written by ", check.job(),
                date.empty() ? "" : " on ", date, "\n", unchecked);
}

Json VerifyJson(const OutputCheck& check, const std::vector<RerunTask>& reruns) {
  const bool same = std::all_of(reruns.begin(), reruns.end(),
                                [](const RerunTask& task) { return task.problem.empty(); });
  Json files = Json::array();
  for (const CheckedFile& file : check.files) files.push_back(FileJson(file, check.job()));
  Json line = JsonLine("verify");
  line.update({{"output", check.output},
               {"job", check.job()},
               {"ok", same && check.ok()},
               {"files", std::move(files)}});
  if (!reruns.empty()) line["rerun"] = RerunsJson(reruns);
  return line;
}

}  // namespace mr::submit
