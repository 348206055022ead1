#include "submit/request/kept_plan.h"

#include <string_view>
#include <vector>

#include "common/base/hash.h"
#include "common/base/random.h"
#include "common/base/strings.h"
#include "common/output/kept_work.h"
#include "common/output/labels.h"
#include "common/wire/broadcast.h"
#include "common/wire/copy_job.h"

namespace mr::submit {
namespace {

// Visits the settings that determine the splits and whose defaults may depend on the cluster size.
template <class Visit>
void ForEachPlanSetting(wire::JobConfig& config, const Visit& visit) {
  visit(config.splits.split_bytes);
  visit(config.plan.open_bytes);
  visit(config.splits.split_lines);
  visit(config.plan.split_csv);
  visit(config.plan.row_step);
  visit(config.plan.divided_group_bytes);
}

// A job with --job-dir has unknown side effects. Redoing a copy task is as fast as verifying it. A
// broadcast is chosen only after the search for kept work.
bool CanKeepWork(const wire::JobConfig& config) {
  return config.shuffle.reducers == 0 && config.labels.contains(kRecipeLabel) &&
         config.code.job_dir.empty() && !wire::IsCopyJob(config) && !wire::BroadcastOf(config);
}

// The recipe's labels include the inodes and change times of its files. These must match even if
// the content is unchanged, because tasks may have read a file while it was temporarily modified.
std::string KeptPrefixOf(const wire::JobConfig& config) {
  std::string text;
  for (const auto& [name, value] : config.labels) {
    if (name.starts_with(kRecipeLabel) || name == kRoundLabel)
      text += StrCat(name, "=", value, "\n");
  }
  // A round of a loop has parameters that the loop's recipe lacks.
  for (const auto& [name, value] : config.code.params)
    text += StrCat(name, "=", Hash64(value), "\n");
  return StrCat(ToHex64(Hash64(text)), "-");
}

}  // namespace

KeptPlan FindKeptPlan(Env& env, const wire::JobConfig& config) {
  if (!CanKeepWork(config)) return {};
  const std::string prefix = KeptPrefixOf(config);
  for (const std::string& name : ListKeptWork(env, config.writing.output_dir)) {
    if (!name.starts_with(prefix)) continue;
    if (const uint64_t tasks = CountKeptTasks(env, config.writing.output_dir, name); tasks > 0)
      return {name, tasks};
  }
  return {};
}

void FollowKeptPlan(const KeptPlan& plan, wire::JobConfig& config) {
  if (!CanKeepWork(config)) return;
  config.plan.kept_plugin = config.code.plugin_sha256;
  if (plan.name.empty()) {
    config.plan.kept_name = StrCat(KeptPrefixOf(config), ToHex64(RandomSeed()));
    ForEachPlanSetting(config,
                       [&](uint64_t value) { config.plan.kept_name += StrCat("-", value); });
    return;
  }
  config.plan.kept_name = plan.name;
  const std::vector<std::string_view> words = Split(plan.name, '-');
  size_t next = 2;  // after the digest and the random word
  // A wrong number only costs time: each kept result has a checksum that covers its splits.
  ForEachPlanSetting(config, [&]<class Number>(Number& value) {
    if (next < words.size())
      value = static_cast<Number>(ParseAs<uint64_t>(words[next++]).value_or(value));
  });
}

std::string DescribeKeptWork(Env& env, const wire::JobConfig& config) {
  if (config.plan.kept_name.empty()) return "";
  const uint64_t tasks = CountKeptTasks(env, config.writing.output_dir, config.plan.kept_name);
  if (tasks == 0) return "";
  return StrCat("kept ", FormatCounted(tasks, "finished task"),
                "; the same command runs only the others. To remove what is kept: mrsubmit gc ",
                Printable(config.writing.output_dir, 4096));
}

}  // namespace mr::submit
