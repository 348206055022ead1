#include "submit/commands/run_chain.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/random.h"
#include "common/base/strings.h"
#include "common/io/marked_directory.h"
#include "common/output/contents.h"
#include "common/output/names.h"
#include "submit/request/chain.h"
#include "submit/request/output_hold.h"
#include "submit/request/shell_text.h"
#include "submit/request/table_job.h"
#include "submit/views/json_views.h"

namespace mr::submit {
namespace {

std::string InputOf(const RunOptions& whole, uint32_t stage) {
  return stage == 1 ? "" : StageDirectory(whole.config.output_dir, stage - 1);
}

// Checks and claims the directory that the stage writes to. `before`: the job of the previous
// stage, which wrote this stage's input. Errors name the obstacle.
Status HoldOutputOf(RunSite& site, const RunOptions& whole, const RunOptions& options,
                    uint64_t nonce, JobId before) {
  const uint32_t stage = options.config.stage;
  const bool last = stage > whole.then.size();
  if (site.hold != nullptr && !last) {
    site.stage_hold.reset();
    MR_ASSIGN_OR_RETURN(site.stage_hold,
                        OutputHold::Acquire(site.in.env, options.config.output_dir, nonce));
  }
  if (stage == 1) return {};
  site.events.SetDeparture(
      {Duration::zero(),
       StrCat("interrupted before stage ", stage, " was submitted",
              site.prints_output
                  ? ""
                  : StrCat("; the output of earlier stages is kept in ", whole.output)),
       std::nullopt});
  MR_RETURN_IF_ERROR(CheckStageOutput(site.in.env, InputOf(whole, stage), before));
  if (!last || site.prints_output) return {};
  // Check again: another job may have used the directory while the earlier stages ran.
  return CheckOutput(site.in.env, options.config.output_dir, options.config.overwrite, stage - 1);
}

void TellStage(const RunSite& site, const RunOptions& options) {
  const wire::JobConfig& config = options.config;
  const Console& console = site.in.console;
  if (!console.json())
    return console.Note(
        StrCat("stage ", config.stage, " of ", config.stages, ": ", options.plugin));
  const std::string line = StageJson(config.stage, config.stages, config.output_dir) + "\n";
  if (site.prints_output)
    console.Err(line);
  else
    console.Out(line);
}

// Returns the options of all stages. Before anything runs, it checks that every stage has a plugin
// that accepts its parameters and options, and can read what the previous one writes.
Step<std::vector<RunOptions>> PlanStages(const RunSite& site, const RunOptions& whole) {
  const size_t count = whole.then.size() + 1;
  std::vector<RunOptions> stages(count);
  std::vector<PluginJob> jobs(count);
  for (size_t i = count; i-- > 0;) {
    stages[i] = StageRunOptions(whole, static_cast<uint32_t>(i + 1));
    Step<CheckedPlugin> plugin = CheckPlugin(site, stages[i]);
    if (!plugin) return tl::unexpected(plugin.error());
    jobs[i] = std::move(plugin->job);
  }
  if (const Status connected = ConnectStages(jobs, stages); !connected)
    return StopBefore(site.in, connected.error());
  for (size_t i = 1; i < count; ++i) {
    const Result<wire::JobSpec> spec = BuildSpec(stages[i], jobs[i], "", "", {}, {});
    const Status valid = spec ? CheckHasParquet(spec->config) : Status(Fail(spec.error()));
    if (!valid)
      return StopBefore(site.in,
                        {valid.error().code, StrCat("stage ", i + 1, ": ", valid.error().text)});
  }
  return stages;
}

RunEnd RunStage(RunSite& site, const RunOptions& whole, RunOptions options, JobId before,
                Time begin) {
  const uint32_t stage = options.config.stage;
  const bool last = stage > whole.then.size();
  const uint64_t nonce = site.hold != nullptr && last ? site.hold->nonce() : RandomSeed();
  if (const Status taken = HoldOutputOf(site, whole, options, nonce, before); !taken)
    return {StopBefore(site.in, taken.error()).value(), {}};
  if (whole.wait_timeout_ms) {
    const auto gone = ToMs(std::chrono::steady_clock::now() - begin);
    options.wait_timeout_ms = std::max<int64_t>(*whole.wait_timeout_ms - gone, 0);
  }
  TellStage(site, options);
  return RunJob(site, options, nonce, InputOf(whole, stage));
}

void RemoveStages(const RunSite& site, const RunOptions& whole) {
  if (whole.keep_stages) return;
  for (uint32_t stage = 1; stage <= whole.then.size(); ++stage) {
    const std::string directory = StageDirectory(whole.config.output_dir, stage);
    const Status removed = RemoveOutput(site.in.env, directory);
    if (!removed) site.in.console.Warn(StrCat("the chain succeeded, but ", removed.error().text));
  }
}

// Whether the directory has nothing but the claim of this run, which ends with it.
bool IsBare(Env& env, const std::string& directory) {
  const auto names = env.ListDirectory(directory);
  return names && (names->empty() || *names == std::vector{std::string(kHiddenDirectory)});
}

// Tells the user which output is kept, and which command continues the chain.
// `makes_output`: the output directory did not exist before this run.
void ExplainEnd(const RunSite& site, const RunOptions& whole, uint32_t stage, const RunEnd& end,
                bool makes_output) {
  if (site.prints_output) return;  // everything is removed with the temporary directory
  if (whole.dry_run) return;
  std::string text =
      StrCat("the chain stopped at stage ", stage, " of ", whole.then.size() + 1, ".");
  const bool runs_on = end.exit_code == kExitStillRunning && end.job.value != 0;
  if (runs_on)
    text += StrCat(" ", ToString(end.job), " is still running; later stages will not start.");
  if (stage > 1) {
    std::vector<std::string> kept;
    for (uint32_t i = 1; i < stage; ++i) kept.push_back(StageDirectory(whole.output, i));
    const std::string other = StrCat(whole.output.substr(0, whole.output.find_last_not_of('/') + 1),
                                     "-from-stage", stage);
    text += StrCat(" Kept: ", Join(kept, ", "), ". Continue from there:\n  ",
                   RestOfChain(site.in.settings, whole, stage, kept.back(), other));
  } else if (!runs_on) {
    // An earlier output, or the stages of an earlier chain, may still be there.
    std::vector<std::string> names =
        site.in.env.ListDirectory(whole.config.output_dir).value_or(std::vector<std::string>());
    std::erase_if(names, [&](const std::string& name) {
      return name.starts_with('.') ||
             (name == StageName(1) &&
              IsBare(site.in.env, StageDirectory(whole.config.output_dir, 1)));
    });
    text += names.empty() ? StrCat(" Nothing is kept in ", whole.output, ".")
                          : StrCat(" ", whole.output, " still holds ", NameSome(names), ".");
    // The directory was created to hold the stage's own directory. Its removal fails if the user
    // has put something there.
    if (makes_output) [[maybe_unused]]
      const Status removed = site.in.env.RemoveDirectory(whole.config.output_dir);
  }
  site.in.console.Warn(text);
}

}  // namespace

int RunChain(RunSite& site, const RunOptions& whole) {
  const auto stages = static_cast<uint32_t>(whole.then.size() + 1);
  const Time begin = std::chrono::steady_clock::now();
  const bool makes_output = !site.in.env.Exists(whole.config.output_dir);
  const Step<std::vector<RunOptions>> planned = PlanStages(site, whole);
  if (!planned) return planned.error();
  JobId before;
  for (uint32_t stage = 1; stage <= stages; ++stage) {
    const RunEnd end = RunStage(site, whole, (*planned)[stage - 1], before, begin);
    before = end.job;
    if (whole.dry_run && end.exit_code == kExitDone) {
      site.in.console.Note(
          StrCat("stages 2 to ", stages,
                 ": plugins and parameters are valid; their input does not exist yet"));
      return end.exit_code;
    }
    if (end.exit_code != kExitDone) {
      ExplainEnd(site, whole, stage, end, makes_output);
      return end.exit_code;
    }
  }
  RemoveStages(site, whole);
  return kExitDone;
}

}  // namespace mr::submit
