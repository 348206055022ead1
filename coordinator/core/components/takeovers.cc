#include "coordinator/core/components/takeovers.h"

#include <algorithm>
#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/options/same_job.h"
#include "common/output/labels.h"
#include "common/wire/kept_result.h"
#include "coordinator/core/live/worker_table.h"
#include "coordinator/core/state/bad_records.h"

namespace mr::coordinator {
namespace {

// Why no output of `earlier` can be taken over, whatever its inputs; empty if there is no reason.
std::string WhyNot(const JobEntry* earlier, const wire::JobSpec& spec) {
  if (earlier == nullptr) return "there is no such job (any more)";
  if (earlier->stage != JobStage::kEnded) return "it has not ended";
  if (earlier->success) return "it succeeded and keeps no map outputs";
  if (earlier->last_view) return "its tasks have been forgotten (--state-memory)";
  if (earlier->map_only()) return "it has no reduce tasks, so it keeps no map outputs";
  return WhyMapsDiffer(earlier->spec.config, spec.config);
}

// A failed job that has resumed another one has only some of that job's outputs. So the candidates
// are `resumed`, the jobs that it has resumed, and later ones of the same command.
std::vector<const JobEntry*> CandidatesFor(const wire::JobSpec& spec, const JobEntry& resumed,
                                           const State& state) {
  std::vector<const JobEntry*> jobs;
  for (const JobEntry* job = &resumed; job != nullptr;) {
    jobs.push_back(job);
    const JobId before = job->spec.config.resume_from;
    job = before.value < job->id.value ? state.Find(before) : nullptr;
  }
  for (const auto& [id, job] : state.jobs) {
    if (job.spec.config.resume_from == resumed.id &&
        WhyPartsDiffer(job.spec.config, spec.config).empty())
      jobs.push_back(&job);
  }
  std::erase_if(jobs, [&](const JobEntry* job) {
    return job->owner != resumed.owner || !WhyNot(job, spec).empty();
  });
  return jobs;
}

// mrsubmit hashes only some of the files, and other ones if there are more inputs than before.
bool IsSame(wire::InputFile a, const wire::InputFile& b) {
  if (a.sample_hash == 0 || b.sample_hash == 0) a.sample_hash = b.sample_hash;
  a.sealed_url = b.sealed_url;  // each job has its own key
  return a == b;
}

// Ignores which hosts have the input.
bool ReadsTheSame(const wire::MapWork& a, const wire::MapWork& b) {
  return std::equal(a.splits.begin(), a.splits.end(), b.splits.begin(), b.splits.end(),
                    [](const wire::Split& left, const wire::Split& right) {
                      return IsSame(left.file, right.file) && left.begin == right.begin &&
                             left.end == right.end;
                    });
}

// A map that has skipped bad records runs again, because their cause may have been repaired. Only
// recipes can prove that it has not.
bool LeftNothingOut(const TaskEntry& map) {
  return map.Latest() != nullptr && CountSkipped(*map.Latest()) == 0;
}

}  // namespace

std::string SealResultsOf(const JobEntry& job, const std::vector<AttemptId>& maps) {
  constexpr size_t kListBytesMax = 2u << 20;  // an order is repeated in each response
  const wire::JobConfig& config = job.spec.config;
  if (config.plan.keep.name.empty() || job.plugin_replaced) return "";
  std::string list;
  for (const AttemptId& map : maps) {
    const TaskEntry& task = job.At(map.task);
    const bool has_skipped = !LeftNothingOut(task);
    if (!task.completion || (has_skipped && !config.labels.contains(kRecipeLabel))) continue;
    std::string identity = wire::IdentityOfMap(config, map.task.index, job.plan[map.task.index]);
    if (has_skipped) identity = wire::IdentityWithSkips(config, identity);
    wire::EarlierOutput output{map, std::get<wire::MapResult>(task.completion->result),
                               task.completion->AllCounters()};
    output.result.groups = {};  // they are large, and only give advice
    const std::string sealed = wire::SealResult(identity, output);
    if (list.size() + sealed.size() <= kListBytesMax) wire::AppendSealedResult(sealed, list);
  }
  return list;
}

// ---- outputs of failed and killed jobs ----------------------------------------------------------

const std::set<AttemptId>& Takeovers::KeptBy(WorkerId worker) const {
  static const std::set<AttemptId> kNone;
  const auto found = kept_.find(worker);
  return found == kept_.end() ? kNone : found->second;
}

std::set<JobId> Takeovers::JobsKeptBy(WorkerId worker) const {
  std::set<JobId> jobs;
  for (const AttemptId& output : KeptBy(worker)) jobs.insert(output.task.job);
  return jobs;
}

bool Takeovers::Keeps(WorkerId worker, JobId job) const {
  const auto [first, last] = RangeOf(KeptBy(worker), job);
  return first != last;
}

void Takeovers::Keep(WorkerId worker, const AttemptId& output) {
  CHECK(output.task.phase == Phase::kMap) << ToString(output) << " has no map output";
  kept_[worker].insert(output);
}

std::vector<TaskId> Takeovers::KeepOnly(WorkerId worker, std::set<AttemptId> outputs) {
  if (outputs.empty())
    kept_.erase(worker);
  else
    kept_[worker] = std::move(outputs);
  return ReleaseReserved(worker);
}

std::vector<TaskId> Takeovers::Drop(WorkerId worker, JobId job) {
  std::set<AttemptId> outputs = KeptBy(worker);
  const auto [first, last] = RangeOf(outputs, job);
  outputs.erase(first, last);
  return KeepOnly(worker, std::move(outputs));
}

// Returns maps that were reserved for outputs which the worker no longer keeps.
std::vector<TaskId> Takeovers::ReleaseReserved(WorkerId worker) {
  std::vector<TaskId> released;
  const std::set<AttemptId>& kept = KeptBy(worker);
  for (auto& [id, of_job] : jobs_) {
    const auto reserved = of_job.reserved.find(worker);
    if (reserved == of_job.reserved.end()) continue;
    for (const uint32_t index : std::set<uint32_t>(reserved->second)) {
      DCHECK(of_job.sources.at(index).holder == worker)
          << "map " << index << " of " << ToString(id) << " is reserved for the wrong worker";
      if (kept.contains(of_job.sources.at(index).attempt)) continue;
      reserved->second.erase(index);
      of_job.sources.erase(index);
      released.push_back({id, Phase::kMap, index});
    }
    if (reserved->second.empty()) of_job.reserved.erase(reserved);
  }
  return released;
}

// ---- jobs that resume another one ---------------------------------------------------------------

Takeovers::Reusable Takeovers::Find(const wire::JobSpec& spec, const SplitPlan& plan,
                                    const State& state,
                                    const std::vector<WorkerId>& workers) const {
  Reusable reusable;
  const JobId id = spec.config.resume_from;
  if (id.value == 0) return reusable;
  const JobEntry* earlier = state.Find(id);
  reusable.note = WhyNot(earlier, spec);
  if (!reusable.note.empty()) return reusable;
  for (const JobEntry* job : CandidatesFor(spec, *earlier, state)) {
    const bool has_same_code = spec.config.labels.contains(kRecipeLabel) &&
                               job->spec.config.labels.contains(kRecipeLabel) &&
                               WhyPartsDiffer(job->spec.config, spec.config).empty();
    for (const WorkerId worker : workers) {
      const auto [first, last] = RangeOf(KeptBy(worker), job->id);
      for (auto output = first; output != last; ++output) {
        const uint32_t index = output->task.index;
        // A split includes its file's size and modification time. The index must match too,
        // because a plugin may use it.
        if (index >= plan.size() || !ReadsTheSame(plan[index], job->plan[index])) continue;
        const TaskEntry& map = job->maps[index];
        if (map.Latest() != nullptr && (has_same_code || LeftNothingOut(map)) &&
            FitsSkipLimit(spec.config, Phase::kMap, map.Latest()->counters))
          reusable.maps.emplace(index, Source{*output, worker});
      }
    }
  }
  if (reusable.maps.empty()) {
    reusable.note = earlier->maps_completed == 0
                        ? "none of its map tasks had finished"
                        : "it had other inputs, or its map outputs are gone";
  }
  return reusable;
}

void Takeovers::Reserve(JobId job, const std::map<uint32_t, Source>& maps, TaskPool& pool,
                        Time now) {
  for (const auto& [index, source] : maps) {
    CHECK(KeptBy(source.holder).contains(source.attempt))
        << ToString(source.holder) << " does not keep " << ToString(source.attempt);
    const TaskId map{job, Phase::kMap, index};
    if (pool.At(map).state != wire::TaskState::kPending) continue;
    OfJob& of_job = jobs_[job];
    if (!of_job.sources.emplace(index, source).second) continue;
    of_job.reserved[source.holder].insert(index);
    pool.Release(map);  // it may be backing off
    pool.Delay(map, of_job.awaited_until.try_emplace(source.holder, now + kPatience).first->second);
  }
}

size_t Takeovers::CountFor(JobId job) const {
  const auto of_job = jobs_.find(job);
  return of_job == jobs_.end() ? 0 : of_job->second.sources.size();
}

const Takeovers::Source* Takeovers::SourceOf(const TaskId& map) const {
  const auto of_job = jobs_.find(map.job);
  if (of_job == jobs_.end() || map.phase != Phase::kMap) return nullptr;
  const auto source = of_job->second.sources.find(map.index);
  return source == of_job->second.sources.end() ? nullptr : &source->second;
}

bool Takeovers::HasReserved(JobId job) const {
  const auto of_job = jobs_.find(job);
  return of_job != jobs_.end() && !of_job->second.reserved.empty();
}

std::optional<TaskId> Takeovers::NextFor(JobId job, WorkerId worker, const TaskPool& pool) const {
  const auto of_job = jobs_.find(job);
  if (of_job == jobs_.end() || pool.held()) return std::nullopt;
  const auto reserved = of_job->second.reserved.find(worker);
  if (reserved == of_job->second.reserved.end()) return std::nullopt;
  for (const uint32_t index : reserved->second) {
    const TaskId task{job, Phase::kMap, index};
    // If the holder did not ask in time, the map may have started elsewhere.
    if (pool.At(task).state == wire::TaskState::kPending) return task;
  }
  return std::nullopt;
}

void Takeovers::OnAssigned(const TaskId& map, WorkerId worker) {
  OfJob& of_job = jobs_.at(map.job);
  const auto reserved = of_job.reserved.find(worker);
  CHECK(reserved != of_job.reserved.end() && reserved->second.contains(map.index))
      << ToString(map) << " is not reserved for " << ToString(worker);
  // Maps before it have started elsewhere: NextFor has skipped them.
  reserved->second.erase(reserved->second.begin(), reserved->second.upper_bound(map.index));
  DCHECK(SourceOf(map) != nullptr) << ToString(map) << " is reserved for no output";
  if (reserved->second.empty()) of_job.reserved.erase(reserved);
}

std::optional<wire::EarlierOutput> Takeovers::OutputFor(const AttemptId& attempt, WorkerId worker,
                                                        const State& state) const {
  const Source* source = SourceOf(attempt.task);
  if (source == nullptr || source->holder != worker || !KeptBy(worker).contains(source->attempt))
    return std::nullopt;
  DCHECK_EQ(source->attempt.task.index, attempt.task.index) << "a plugin may use the index";
  const TaskEntry* task = state.Find(source->attempt.task);
  const Completion* won = task != nullptr ? task->Latest() : nullptr;
  if (won == nullptr || won->attempt != source->attempt) return std::nullopt;
  return wire::EarlierOutput{source->attempt, std::get<wire::MapResult>(won->result),
                             won->AllCounters()};
}

void Takeovers::Unlink(const TaskId& map) {
  const Source source = jobs_.at(map.job).sources.at(map.index);
  OfJob& of_job = jobs_.at(map.job);
  of_job.sources.erase(map.index);
  if (const auto reserved = of_job.reserved.find(source.holder);
      reserved != of_job.reserved.end()) {
    reserved->second.erase(map.index);
    if (reserved->second.empty()) of_job.reserved.erase(reserved);
  }
}

std::optional<Takeovers::Source> Takeovers::Finish(const TaskId& map) {
  const Source* found = SourceOf(map);
  if (found == nullptr) return std::nullopt;
  const Source source = *found;
  Unlink(map);
  const auto kept = kept_.find(source.holder);
  if (kept == kept_.end() || kept->second.erase(source.attempt) == 0) return std::nullopt;
  return source;
}

void Takeovers::StopReserving(JobId job) {
  if (const auto of_job = jobs_.find(job); of_job != jobs_.end()) of_job->second.reserved.clear();
}

}  // namespace mr::coordinator
