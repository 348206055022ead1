#include "submit/doctor/finding.h"

#include <algorithm>
#include <exception>
#include <optional>

#include "common/base/strings.h"
#include "common/base/time_limit.h"

namespace mr::submit {
namespace {

constexpr size_t kNameWidth = 14;

std::string_view ResultName(Health result) {
  switch (result) {
    case Health::kOk:
      return "ok";
    case Health::kWarning:
      return "warning";
    case Health::kFailed:
      break;
  }
  return "failed";
}

std::string Sign(Health result, const Style& style) {
  switch (result) {
    case Health::kOk:
      return style.Green(style.ok());
    case Health::kWarning:
      return style.Yellow("!");
    case Health::kFailed:
      break;
  }
  return style.Red(style.bad());
}

}  // namespace

Finding RunCheck(const HealthCheck& check, Duration timeout) {
  std::optional<Finding> finding;
  try {
    finding = RunWithin(timeout, check.run);
  } catch (const std::exception& error) {  // for instance, no more threads may be started
    finding = Failed(error.what(), "look at the limits: ulimit -a");
  }
  if (!finding) {
    const auto ms = ToMs(timeout);
    finding = Failed(StrCat("no answer within ", static_cast<double>(ms) / 1000, " s"),
                     "find out which disk, network file system or name server does not respond");
  }
  finding->name = check.name;
  return std::move(*finding);
}

std::string RenderFinding(const Finding& finding, const Style& style) {
  const size_t width = DisplayWidth(finding.name);
  const std::string gap(width < kNameWidth ? kNameWidth - width : 1, ' ');
  return StrCat(Sign(finding.result, style), " ", finding.name, gap, finding.text,
                finding.fix.empty() ? "" : StrCat("   try: ", finding.fix), "\n");
}

Json DoctorJson(const std::vector<Finding>& findings) {
  Json line = JsonLine("doctor");
  line["ok"] = !AnyFailed(findings);
  line["checks"] = Json::array();
  for (const Finding& finding : findings) {
    line["checks"].push_back({{"name", finding.name},
                              {"result", ResultName(finding.result)},
                              {"text", finding.text},
                              {"fix", finding.fix}});
  }
  return line;
}

bool AnyFailed(const std::vector<Finding>& findings) {
  return std::any_of(findings.begin(), findings.end(),
                     [](const Finding& finding) { return finding.result == Health::kFailed; });
}

}  // namespace mr::submit
