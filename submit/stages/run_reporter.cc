#include "submit/stages/run_reporter.h"

#include <algorithm>
#include <utility>

#include "common/base/random.h"
#include "common/base/shown_name.h"
#include "common/base/strings.h"

namespace mr::submit {
namespace {

using ReportedState = api::StageReport::State;
using ReportedKind = api::StageReport::Kind;

// Counts the rounds or batches that an earlier command has left.
void CountReusedUnits(const StageProgress& progress, api::StageReport& stage) {
  uint64_t current = 0;
  for (const auto& [number, unit] : progress.units) {
    if (unit.output != UnitOutput::kCurrent) continue;
    if (!stage.is_loop())
      ++current;
    else if (number <= stage.units_max)
      current = number;  // the rounds before it may have been removed
  }
  stage.units_reused = std::max(stage.units_reused, current - std::min(current, stage.units_done));
}

}  // namespace

RunReporter::RunReporter(const RunSite& site, const RunOptions& whole,
                         std::span<const RunnableStage> stages,
                         const std::vector<StageProgress>& progress)
    : site_(site), stages_(stages), progress_(progress), is_needed_(!whole.local_slots) {
  std::vector<std::string> jobs;
  for (const RunnableStage& stage : stages) {
    if (stage.role.kind == JobRole::Kind::kCopy) {
      report_.stages.back().kind = ReportedKind::kCopiedLoop;
      continue;
    }
    jobs.push_back(stage.job.name);
    api::StageReport& told = report_.stages.emplace_back();
    told.name = LabelValue(stage.name.empty() ? StrCat(jobs.size(), " ", jobs.back()) : stage.name);
    told.after.assign(stage.node.after.begin(), stage.node.after.end());
    if (stage.role.kind == JobRole::Kind::kBatch) told.kind = ReportedKind::kIncremental;
    if (stage.role.kind != JobRole::Kind::kRound) continue;
    told.kind = ReportedKind::kLoop;
    told.units_max = stage.role.rounds_max;
    if (CheckShownName("", stage.role.until_zero)) told.counter = stage.role.until_zero;
  }
  labels_[api::kRunLabel] = ToHex64(RandomSeed());
  if (whole.then.empty()) return;
  const std::string& name = whole.config.name;
  labels_[kPipelineNameLabel] = LabelValue(name.empty() ? Join(jobs, " → ") : name);
  labels_[api::kChainOutputLabel] = LabelValue(whole.config.writing.output_dir);
}

api::StageReport& RunReporter::ReportOf(size_t stage) {
  return report_.stages[std::min(stage, report_.stages.size() - 1)];
}

ReportedState RunReporter::StateOf(size_t stage) const {
  if (!stages_[stage].node.is_wanted) return ReportedState::kLeftOut;
  const api::StageReport& told = report_.stages[stage];
  const bool has_copy = told.kind == ReportedKind::kCopiedLoop && stages_.back().node.is_wanted;
  const bool is_copying = has_copy && progress_[stage].phase == StagePhase::kDone;
  switch (progress_[is_copying ? stage + 1 : stage].phase) {
    case StagePhase::kDone:
      return told.jobs > 0 ? ReportedState::kDone : ReportedState::kReused;
    case StagePhase::kFailed:
      return ReportedState::kFailed;
    case StagePhase::kBegun:
      return ReportedState::kBegun;
    default:
      return told.jobs > 0 ? ReportedState::kBegun : ReportedState::kWaiting;
  }
}

bool RunReporter::Update() {
  bool has_changed = false;
  for (size_t i = 0; i < report_.stages.size(); ++i) {
    api::StageReport& told = report_.stages[i];
    const ReportedState state = StateOf(i);
    has_changed |= std::exchange(told.state, state) != state;
    if (told.kind == ReportedKind::kPlain) continue;
    if (!told.is_loop() && told.units_max == 0) told.units_max = progress_[i].units.size();
    CountReusedUnits(progress_[i], told);
  }
  return has_changed;
}

Labels RunReporter::Encode() {
  ++report_.sequence;
  return api::EncodeReport(report_);
}

void RunReporter::Label(size_t stage, wire::JobConfig& config) {
  if (!is_needed_) return;
  Update();
  ReportOf(stage).state = ReportedState::kBegun;
  has_news_ = true;  // until the job has been accepted
  Labels labels = Encode();
  labels.insert(labels_.begin(), labels_.end());
  labels[kStageLabel] = ReportOf(stage).name;
  config.labels.merge(labels);
}

void RunReporter::Watches(JobId job, bool attached) {
  report_.watched_jobs.push_back(job.value);
  has_news_ = attached;
  if (attached) return;
  report_.newest_job = job.value;
  own_watched_[job.value] = job;
}

void RunReporter::Ended(size_t stage, const wire::JobView& job) {
  if (!wire::IsEnded(job.state)) return;
  ReportOf(stage).Count(job, 0);
  std::erase(report_.watched_jobs, job.id.value);
  if (own_watched_.erase(job.id.value) > 0) last_ended_ = job.id;
}

void RunReporter::Completed(size_t stage, uint64_t result_bytes) {
  api::StageReport& told = ReportOf(stage);
  told.result_bytes =
      result_bytes > 0 || told.kind != ReportedKind::kPlain ? result_bytes : told.output_bytes;
}

void RunReporter::SendIfChanged() {
  if (is_needed_ && (Update() || has_news_)) Send();
}

void RunReporter::SendEnd(int exit_code) {
  if (!is_needed_) return;
  Update();
  report_.has_ended = true;
  report_.exit_code = static_cast<uint64_t>(exit_code);
  Send();
}

// Attaches the report to a running job if possible, because the coordinator may evict ended jobs.
void RunReporter::Send() {
  has_news_ = false;
  wire::SetJobRequest request;
  request.job = own_watched_.empty() ? last_ended_ : own_watched_.rbegin()->second;
  if (request.job.value == 0 || site_.page.empty()) return;
  request.pipeline_report = Encode();
  site_.cluster->Tell(std::move(request));
}

}  // namespace mr::submit
