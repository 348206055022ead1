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

// The settings that shape the splits, but that Millrace may choose by the size of the cluster.
template <class Visit>
void ForEachPlanSetting(wire::JobConfig& config, const Visit& visit) {
  visit(config.splits.split_bytes);
  visit(config.plan.open_bytes);
  visit(config.splits.split_lines);
  visit(config.plan.split_csv);
  visit(config.plan.row_step);
  visit(config.plan.divided_group_bytes);
}

// A job with --job-dir has unknown effects, and a copy is as quick as checking one. A broadcast
// is chosen only after the search for kept work.
bool CanKeepWork(const wire::JobConfig& config) {
  return config.shuffle.reducers == 0 && config.labels.contains(kRecipeLabel) &&
         config.code.job_dir.empty() && !wire::IsCopyJob(config) && !wire::BroadcastOf(config);
}

// The labels of a recipe have the inodes and change times of its files. All must be equal, even if
// the content is: a file may have had other content for a while, when some tasks read it.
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
  // A wrong number costs only time, because each result is sealed with its splits.
  ForEachPlanSetting(config, [&]<class Number>(Number& value) {
    if (next < words.size())
      value = static_cast<Number>(ParseAs<uint64_t>(words[next++]).value_or(value));
  });
}

std::string TellKeptWork(Env& env, const wire::JobConfig& config) {
  if (config.plan.kept_name.empty()) return "";
  const uint64_t tasks = CountKeptTasks(env, config.writing.output_dir, config.plan.kept_name);
  if (tasks == 0) return "";
  return StrCat("kept ", FormatCounted(tasks, "finished task"),
                "; the same command runs only the others. To remove what is kept: mrsubmit gc ",
                Printable(config.writing.output_dir, 4096));
}

}  // namespace mr::submit
