#include "coordinator/core/live/failure_groups.h"

#include <algorithm>
#include <string>
#include <tuple>

#include "common/base/hash.h"

namespace mr::coordinator {
namespace {

constexpr size_t kMaxMessageBytes = 1000;  // more of a message does not matter

uint64_t GroupOf(const wire::Failure& failure) {
  std::string message = failure.message.substr(0, kMaxMessageBytes);
  std::erase_if(message, [](char c) { return c >= '0' && c <= '9'; });
  const uint64_t cause = static_cast<uint64_t>(failure.cause);
  return Hash64(message, Hash64(failure.function, Hash64(failure.type, cause)));
}

}  // namespace

FailureGroups::FailureGroups(const JobEntry& job) {
  for (const auto* tasks : {&job.maps, &job.reduces}) {
    for (const TaskEntry& task : *tasks) {
      for (const FailedAttempt& failed : task.failures) Add(failed);
    }
  }
}

void FailureGroups::Add(const FailedAttempt& failed) {
  const uint64_t hash = GroupOf(failed.failure);
  if (groups_.size() == kMaxGroups && !groups_.contains(hash)) return;
  Group& group = groups_[hash];
  // After a restart, failures are added by task and not by time.
  const bool earlier =
      std::tie(failed.unix_ms, failed.attempt) < std::tie(group.first_unix_ms, group.first);
  if (group.count++ > 0 && !earlier) return;
  group.first = failed.attempt;
  group.first_unix_ms = failed.unix_ms;
}

std::vector<wire::FailureReport> FailureGroups::List(const JobEntry& job) const {
  std::vector<Group> groups;
  for (const auto& [hash, group] : groups_) groups.push_back(group);
  std::sort(groups.begin(), groups.end(), [](const Group& a, const Group& b) {
    return std::tie(b.count, a.first_unix_ms, a.first) <
           std::tie(a.count, b.first_unix_ms, b.first);
  });
  if (groups.size() > kMaxListed) groups.resize(kMaxListed);
  std::vector<wire::FailureReport> reports;
  for (const Group& group : groups) {
    const TaskEntry* task = job.Find(group.first.task);
    if (task == nullptr) continue;
    for (const FailedAttempt& failed : task->failures) {
      if (failed.attempt != group.first) continue;
      wire::FailureReport& report = reports.emplace_back();
      report.attempt = failed.attempt;
      report.worker_name = failed.worker_name;
      report.attempts_failed = group.count;
      report.failure = failed.failure;
    }
  }
  return reports;
}

}  // namespace mr::coordinator
