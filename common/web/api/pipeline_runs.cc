#include "common/web/api/pipeline_runs.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "common/base/counter_values.h"
#include "common/base/hash.h"
#include "common/base/logging.h"
#include "common/base/strings.h"

namespace mr::api {
namespace {

using JobPointers = std::vector<const wire::JobView*>;
using ReportedStageState = StageReport::State;

constexpr auto kJobNumberOf = [](const wire::JobView* job) { return job->id.value; };

// ---- the report

// Whether an item of kAfterLabel is a whole name. A long list is truncated and ends in a hash.
bool IsWholeStageName(std::string_view name) {
  return IsPlainWord(name) && name.find('.') == name.npos;
}

// Reconstructs the stages from the labels of jobs that have no readable report.
PipelineReport ReportFromLabels(const JobPointers& jobs) {
  PipelineReport report;
  std::map<std::string, size_t> places;
  const auto add = [&](const std::string& name, std::vector<uint64_t> after) {
    if (name.empty() || places.size() == kReportStagesMax) return;
    if (places.try_emplace(name, places.size()).second)
      report.stages.push_back({name, std::move(after), ReportedStageState::kUnknown});
  };
  for (const wire::JobView* job : jobs) {
    const std::string name = LabelOf(job->labels, kStageLabel);
    const std::string earlier = LabelOf(job->labels, kAfterLabel);
    std::set<uint64_t> after;
    for (const std::string_view each : Split(earlier, ',')) {
      if (!IsWholeStageName(each) || each == name) continue;
      add(std::string(each), {});
      if (const auto place = places.find(std::string(each)); place != places.end())
        after.insert(place->second);
    }
    add(name, {after.begin(), after.end()});
    const auto place = places.find(name);
    if (place == places.end()) continue;
    StageReport& stage = report.stages[place->second];
    if (RoundOf(*job) > 0) stage.kind = StageReport::Kind::kLoop;
    if (job->labels.contains(kBatchLabel)) stage.kind = StageReport::Kind::kIncremental;
  }
  return report;
}

std::optional<PipelineReport> NewestReportOf(const JobPointers& jobs) {
  const wire::JobView* newest = std::ranges::max(
      jobs, {}, [](const wire::JobView* job) { return ReportSequenceOf(job->labels); });
  return DecodeReport(newest->labels);
}

// The run's own jobs, and those of other commands to which it has attached.
JobPointers WithAttachedJobs(JobPointers jobs, const std::set<uint64_t>& watched,
                             std::span<const wire::JobView> all) {
  const std::string output = LabelOf(jobs.back()->labels, kPipelineLabel);
  if (output.empty() || watched.empty()) return jobs;
  for (const wire::JobView& job : all) {
    if (watched.contains(job.id.value) && LabelOf(job.labels, kPipelineLabel) == output)
      jobs.push_back(&job);
  }
  std::ranges::sort(jobs, {}, kJobNumberOf);
  jobs.erase(std::unique(jobs.begin(), jobs.end()), jobs.end());
  return jobs;
}

// ---- states

const wire::JobView* JobInState(const JobPointers& jobs, wire::JobState state) {
  const auto found = std::ranges::find(jobs, state, &wire::JobView::state);
  return found == jobs.end() ? nullptr : *found;
}

bool HasActiveJob(const JobPointers& jobs) {
  return !std::ranges::all_of(jobs, wire::IsEnded, &wire::JobView::state);
}

// Whether the loop's counter is zero in this round. False if it has no counter.
bool HasConverged(const StageReport& loop, const wire::JobView& round) {
  return !loop.counter.empty() && IsZero(ValueOfCounter(round.counters, loop.counter));
}

// Whether the stage needs no job after `last`, which has succeeded.
bool IsLastJobOf(const StageReport& stage, const wire::JobView& last) {
  const uint64_t round = RoundOf(last);
  switch (stage.kind) {
    case StageReport::Kind::kPlain:
      return true;
    case StageReport::Kind::kLoop:
      return HasConverged(stage, last) || (stage.counter.empty() && round >= stage.units_max);
    case StageReport::Kind::kCopiedLoop:
      return round == 0;
    case StageReport::Kind::kIncremental:
      return stage.units_done + stage.units_reused >= stage.units_max;
  }
  return true;
}

// Assumes that the command is still running. Job states override the report, which is older.
std::pair<RunState, std::string> StateOfStage(const RunStage& stage) {
  using enum RunState;
  const StageReport& told = stage.totals;
  if (HasActiveJob(stage.jobs)) return {kRunning, ""};
  if (const wire::JobView* job = JobInState(stage.jobs, wire::JobState::kFailed))
    return {kFailed, job->reason};
  if (const wire::JobView* job = JobInState(stage.jobs, wire::JobState::kKilled))
    return {kStopped, StrCat(ToString(job->id), " was killed")};
  if (told.state == ReportedStageState::kDone) return {kSucceeded, ""};
  if (told.state == ReportedStageState::kReused) return {kReused, "its output was up to date"};
  if (told.state == ReportedStageState::kLeftOut) return {kSkipped, "--until leaves it out"};
  const wire::JobView* last = stage.jobs.empty() ? nullptr : stage.jobs.back();
  if (last != nullptr && !told.counter.empty() && RoundOf(*last) >= told.units_max &&
      !HasConverged(told, *last)) {
    return {kFailed, StrCat("the counter ", told.counter, " is not zero after ",
                            FormatCounted(told.units_max, "round"), " (at-most)")};
  }
  if (told.state == ReportedStageState::kFailed)
    return {kFailed, "the command has printed the reason"};
  if (last != nullptr) return {IsLastJobOf(told, *last) ? kSucceeded : kRunning, ""};
  if (told.state == ReportedStageState::kUnknown)
    return {kUnknown, "it was reused, or its job is forgotten"};
  return {told.state == ReportedStageState::kBegun ? kRunning : kWaiting, ""};
}

const RunStage* StageInState(const PipelineRun& run, RunState state) {
  const auto found = std::ranges::find(run.stages, state, &RunStage::state);
  return found == run.stages.end() ? nullptr : &*found;
}

bool HasResult(const PipelineRun& run, const JobPointers& jobs) {
  if (run.exit_code) return *run.exit_code == 0;
  const wire::JobView& last = *jobs.back();
  if (!run.is_reported) {
    return last.state == wire::JobState::kSucceeded &&
           last.output_dir == LabelOf(last.labels, kPipelineLabel);
  }
  return run.stages_omitted == 0 && std::ranges::all_of(run.stages, [](const RunStage& stage) {
           return stage.state == RunState::kSucceeded || stage.state == RunState::kReused ||
                  stage.state == RunState::kSkipped;
         });
}

std::pair<RunState, std::string> StateOfRun(const PipelineRun& run, const JobPointers& jobs,
                                            int64_t now_unix_ms) {
  using enum RunState;
  const RunStage* failed = StageInState(run, kFailed);
  const RunStage* stopped = failed != nullptr ? failed : StageInState(run, kStopped);
  const std::string trouble =
      stopped == nullptr ? "" : StrCat("stage ", stopped->totals.name, ": ", stopped->reason);
  if (HasActiveJob(jobs)) {
    const bool is_alone = run.exit_code && trouble.empty();
    return {kRunning, is_alone ? "the command has ended, so no further job will start" : trouble};
  }
  if (stopped != nullptr) return {stopped->state, trouble};
  if (HasResult(run, jobs) ||
      (run.exit_code && run.stages_omitted == 0 && StageInState(run, kWaiting) == nullptr &&
       StageInState(run, kRunning) == nullptr))
    return {kSucceeded, ""};
  if (run.exit_code) return {kStopped, "the command has ended before all stages had run"};
  if (now_unix_ms - run.active_unix_ms < kStalledAfterMs) return {kRunning, ""};
  return {kStalled,
          "no job runs, and the command has not reported its end. It may have been killed, or "
          "still be preparing the next job"};
}

// Updates the states of unfinished stages to match the state of the run.
void SettleStages(PipelineRun& run) {
  using enum RunState;
  const bool has_trouble =
      StageInState(run, kFailed) != nullptr || StageInState(run, kStopped) != nullptr;
  for (RunStage& stage : run.stages) {
    if (stage.state == kWaiting && (has_trouble || run.exit_code)) {
      stage.state = kSkipped;
      stage.reason = has_trouble ? "another stage has not succeeded" : "the command has ended";
    } else if (stage.state == kRunning && run.state != kRunning) {
      stage.state = run.state == kStalled ? kStalled : kStopped;
    }
  }
}

}  // namespace

uint64_t RoundOf(const wire::JobView& job) {
  return ParseAs<uint32_t>(LabelOf(job.labels, kRoundLabel)).value_or(0);
}

std::vector<RunJobs> GroupRuns(std::span<const wire::JobView> jobs) {
  JobPointers members;
  for (const wire::JobView& job : jobs) {
    if (!LabelOf(job.labels, kRunLabel).empty() || !LabelOf(job.labels, kPipelineLabel).empty())
      members.push_back(&job);
  }
  std::ranges::sort(members, {}, kJobNumberOf);
  struct OpenRun {
    size_t place = 0;             // in `runs`
    std::set<std::string> units;  // stages, rounds and batches seen; only for unnamed runs
  };
  std::map<std::string, OpenRun> open;
  std::vector<RunJobs> runs;
  for (const wire::JobView* job : members) {
    const auto label = [&](const char* name) { return StrCat("\n", LabelOf(job->labels, name)); };
    const bool is_named = !LabelOf(job->labels, kRunLabel).empty();
    const std::string key = job->user + label(kRunLabel) + (is_named ? "" : label(kPipelineLabel));
    const std::string unit = label(kStageLabel) + label(kRoundLabel) + label(kBatchLabel);
    const auto [run, is_new] = open.try_emplace(key);
    if (is_new || run->second.units.contains(unit)) {
      run->second = {runs.size(), {}};
      const std::string id =
          is_named ? RunIdOf(*job) : Sha256Hex(StrCat(key, "\n", job->id.nonce)).substr(0, 16);
      runs.push_back({id, {}});
    }
    if (!is_named) run->second.units.insert(unit);
    runs[run->second.place].jobs.push_back(job);
  }
  std::ranges::sort(runs, std::greater(),
                    [](const RunJobs& run) { return run.jobs.back()->id.value; });
  return runs;
}

const RunJobs* FindRun(std::span<const RunJobs> runs, std::string_view id) {
  const Result<JobId> job = ParseJobId(id);
  const auto found = std::ranges::find_if(runs, [&](const RunJobs& run) {
    return run.id == id || (job && id.starts_with('j') &&
                            std::ranges::binary_search(run.jobs, job->value, {}, kJobNumberOf));
  });
  return found == runs.end() ? nullptr : &*found;
}

PipelineRun DescribeRun(const RunJobs& of, std::span<const wire::JobView> all,
                        int64_t now_unix_ms) {
  DCHECK(!of.jobs.empty());
  PipelineRun run;
  std::optional<PipelineReport> sent = NewestReportOf(of.jobs);
  run.is_reported = sent.has_value();
  PipelineReport report = sent ? std::move(*sent) : ReportFromLabels(of.jobs);
  if (report.has_ended) run.exit_code = report.exit_code;
  run.stages_omitted = report.stages_omitted;
  std::map<std::string, size_t> places;
  for (StageReport& stage : report.stages) {
    places[stage.name] = run.stages.size();
    run.stages.push_back({std::move(stage)});
  }

  const std::set<uint64_t> watched(report.watched_jobs.begin(), report.watched_jobs.end());
  const JobPointers jobs = WithAttachedJobs(of.jobs, watched, all);
  run.started_unix_ms = jobs.front()->submitted_unix_ms;
  for (const wire::JobView* job : jobs) {
    run.active_unix_ms =
        std::max(run.active_unix_ms, job->submitted_unix_ms + ElapsedMs(*job, now_unix_ms));
    const auto place = places.find(LabelOf(job->labels, kStageLabel));
    if (place == places.end()) continue;
    RunStage& stage = run.stages[place->second];
    stage.jobs.push_back(job);
    if (job->id.value > report.newest_job || watched.contains(job->id.value))
      stage.totals.Count(*job, now_unix_ms);
  }
  for (RunStage& stage : run.stages) {
    std::tie(stage.state, stage.reason) = StateOfStage(stage);
    if (const auto started = static_cast<int64_t>(stage.totals.started_unix_ms); started > 0)
      run.started_unix_ms = std::min(run.started_unix_ms, started);
  }
  std::tie(run.state, run.reason) = StateOfRun(run, jobs, now_unix_ms);
  SettleStages(run);
  return run;
}

}  // namespace mr::api
