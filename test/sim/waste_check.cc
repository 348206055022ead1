#include "test/sim/waste_check.h"

#include <algorithm>
#include <chrono>
#include <variant>

#include "common/base/strings.h"

namespace mr::sim {
namespace {

// How long a job waits for a busy or drained worker that has kept a map output for it.
constexpr Duration kResumePatience = std::chrono::seconds(30);

}  // namespace

// ---- the coordinator ----------------------------------------------------------------------------

void WasteCheck::OnRecord(const wire::Record& record) {
  if (const auto* map = std::get_if<wire::MapCompleted>(&record.body)) {
    unacknowledged_.insert(map->attempt);
  } else if (const auto* reduce = std::get_if<wire::ReduceCommitted>(&record.body)) {
    unacknowledged_.insert(reduce->attempt);
  } else if (const auto* copied = std::get_if<wire::MapsCopied>(&record.body)) {
    for (const AttemptId& output : copied->maps)
      outputs_.at(AuthorOf(output)).copies.emplace(output.task.job, copied->copy);
  } else if (const auto* submitted = std::get_if<wire::JobSubmitted>(&record.body)) {
    jobs_[submitted->job] = {submitted->spec.config.resume_from, absences_.Uptime()};
  } else if (const auto* finishing = std::get_if<wire::JobFinishing>(&record.body)) {
    jobs_.at(finishing->job).stopped = absences_.Uptime();
  }
}

void WasteCheck::OnAnswer(const wire::Response& response) {
  const auto* report = std::get_if<wire::ReportResponse>(&response.body);
  if (std::holds_alternative<wire::RegisterResponse>(response.body) && response.epoch > epoch_) {
    epoch_ = response.epoch;
    for (const AttemptId& attempt : std::exchange(unacknowledged_, {}))
      finished_[attempt.task] = attempt;
    // Without a state directory, a job may be submitted again under the same id.
    if (options_.forgets) finished_.clear();
  }
  if (response.epoch != epoch_) return;
  if (report != nullptr) {
    for (const AttemptId& attempt : report->recorded) {
      if (unacknowledged_.erase(attempt) > 0) finished_[attempt.task] = attempt;
      unreachable_.erase(attempt);
    }
  } else if (const auto* work = std::get_if<wire::WorkResponse>(&response.body)) {
    for (const wire::Assignment& assignment : work->assignments) OnAssigned(assignment.attempt);
  }
}

void WasteCheck::OnAssigned(const AttemptId& attempt) {
  if (!assigned_.insert(attempt).second) return;
  const std::optional<AttemptId> finished = FindFinished(attempt.task);
  if (!finished) return;
  if (FindReplica(*finished).empty()) {
    // Retries and backups of this attempt need no reason of their own.
    finished_.erase(finished->task);
    repeated_.insert(attempt.task);
  } else {
    needless_[attempt] = *finished;
  }
}

// The attempt that has finished this task, in its own job or in the one that it resumes.
std::optional<AttemptId> WasteCheck::FindFinished(const TaskId& task) const {
  if (const auto own = finished_.find(task); own != finished_.end()) return own->second;
  const Job& job = jobs_.at(task.job);
  const auto earlier = finished_.find({job.resumes, task.phase, task.index});
  if (earlier == finished_.end() || repeated_.contains(task) || has_collected_) return std::nullopt;
  const Duration now = absences_.Uptime();
  if (now - jobs_.at(job.resumes).stopped.value_or(now) >= options_.keep_failed ||
      now - job.submitted >= kResumePatience)
    return std::nullopt;
  return earlier->second;
}

std::string WasteCheck::FindReplica(const AttemptId& finished) const {
  const auto found = outputs_.find(AuthorOf(finished));
  // No fault destroys a part of the job's output.
  if (found == outputs_.end()) return IsStale(finished) ? "" : "its part was valid";
  const MapOutput& output = found->second;
  if (!output.is_lost && output.is_deleted)
    return StrCat("w", output.host, " has deleted its output without a reason");
  if (!output.is_lost && !absences_.IsAbsent(output.host))
    return StrCat("its output is on w", output.host);
  for (const CopyId& copy : output.copies) {
    if (!lost_copies_.contains(copy)) return StrCat("its copy ", copy.second, " was intact");
  }
  return "";
}

// Whether a map has had to run again, and has written other records than the reduce has read.
bool WasteCheck::IsStale(const AttemptId& reduce) const {
  const auto inputs = inputs_.find(AuthorOf(reduce));
  if (inputs == inputs_.end()) return false;
  return std::ranges::any_of(inputs->second, [this](const AttemptId& read) {
    return std::ranges::any_of(outputs_, [&](const auto& other) {
      const TaskId& map = other.first.task;
      return map == read.task && repeated_.contains(map) && other.second.digest != DigestOf(read);
    });
  });
}

// ---- tasks --------------------------------------------------------------------------------------

void WasteCheck::OnExecuted(const AttemptId& attempt) {
  const auto repeats = needless_.extract(attempt);
  if (!repeats) return;
  // A result that the attempt was to adopt may have been destroyed since the assignment.
  const std::string replica = FindReplica(repeats.mapped());
  if (replica.empty()) {
    repeated_.insert(attempt.task);
    return;
  }
  world_.Blame(StrCat("waste: ", ToString(attempt), " repeats ", ToString(repeats.mapped()),
                      ", but ", replica));
}

void WasteCheck::OnMapOutput(const AttemptId& map, HostId host, uint64_t digest) {
  const bool is_unreachable = std::ranges::any_of(
      unreachable_, [host](const auto& failure) { return failure.second == host; });
  outputs_[map] = {.host = host, .digest = digest, .is_lost = is_unreachable};
}

void WasteCheck::OnAdopted(const AttemptId& attempt, const AttemptId& earlier) {
  authors_[attempt] = AuthorOf(earlier);
}

void WasteCheck::OnRead(const AttemptId& reduce, const AttemptId& map) {
  inputs_[reduce].insert(map);
}

AttemptId WasteCheck::AuthorOf(const AttemptId& attempt) const {
  const auto adopted = authors_.find(attempt);
  return adopted == authors_.end() ? attempt : adopted->second;
}

// ---- files --------------------------------------------------------------------------------------

void WasteCheck::OnDestroyed(const AttemptId& map) { outputs_.at(AuthorOf(map)).is_lost = true; }

void WasteCheck::OnDeleted(const AttemptId& map) {
  MapOutput& output = outputs_.at(AuthorOf(map));
  output.is_deleted = true;
  if (absences_.IsAbsent(output.host)) output.is_lost = true;
}

void WasteCheck::OnUnreachable(HostId host, const AttemptId& reduce) {
  unreachable_[reduce] = host;
  for (auto& [map, output] : outputs_) {
    if (output.host == host && !output.is_deleted) output.is_lost = true;
  }
}

// The outputs of failed jobs give way to running jobs.
void WasteCheck::OnScratchFull(HostId host) {
  for (auto& [map, output] : outputs_) {
    if (output.host == host && !output.is_deleted && jobs_.at(map.task.job).stopped)
      output.is_lost = true;
  }
}

}  // namespace mr::sim
