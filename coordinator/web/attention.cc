#include "coordinator/web/attention.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/strings.h"

namespace mr::coordinator {
namespace {

// The same limit as in the alert MrScratchLow. The relative limit exempts small but empty disks.
constexpr uint64_t kScratchWarningBytes = 10'000'000'000;
constexpr uint64_t kLowScratchShare = 10;  // a tenth
constexpr int64_t kRecentFailureMs = 3'600'000;
constexpr size_t kProblemTextBytes = 300;

// The description of an item's problem, which may be empty, or nullopt if it has no problem.
using ProblemText = std::optional<std::string>;

void NameIn(Json& /*example*/, const std::string& /*alarm*/) {}
void NameIn(Json& example, const wire::MemberView& member) { example["member"] = member.node; }
void NameIn(Json& example, const wire::WorkerView& worker) { example["worker"] = worker.name; }
void NameIn(Json& example, const wire::JobView& job) {
  example["job"] = ToString(job.id);
  example["name"] = job.name;
}

class ProblemList {
 public:
  void Add(std::string_view kind, bool is_critical, size_t count, Json examples) {
    if (count == 0) return;
    Json problem;
    problem["kind"] = kind;
    problem["severity"] = is_critical ? "critical" : "warning";
    problem["count"] = count;
    problem["examples"] = std::move(examples);
    list_.push_back(std::move(problem));
  }

  template <class Item, class Check>
  void Find(std::string_view kind, bool is_critical, const std::vector<Item>& items,
            const Check& check) {
    size_t count = 0;
    Json examples = Json::array();
    for (const Item& item : items) {
      const ProblemText text = check(item);
      if (!text || ++count > kExamplesOfProblem) continue;
      Json example;
      NameIn(example, item);
      example["text"] = Printable(*text, kProblemTextBytes);
      examples.push_back(std::move(example));
    }
    Add(kind, is_critical, count, std::move(examples));
  }

  Json Take() { return std::move(list_); }

 private:
  Json list_ = Json::array();
};

ProblemText TextIf(bool has_problem, const std::string& text) {
  return has_problem ? ProblemText(text) : std::nullopt;
}

// A worker that was drained or has shut down is not expected to take tasks.
bool IsInService(const wire::WorkerView& worker) { return !worker.taken_out && !worker.draining; }

ProblemText LowScratch(const wire::WorkerView& worker) {
  if (!worker.alive || !worker.resources) return std::nullopt;
  const uint64_t total = worker.resources->scratch_total_bytes.value_or(0);
  // Unlike the sample's figures, this leaves out the reserve, at which the worker stops.
  const uint64_t free = worker.scratch_free_bytes;
  if (free >= std::min(kScratchWarningBytes, total / kLowScratchShare)) return std::nullopt;
  return StrCat(FormatSize(free), " of ", FormatSize(total), " free");
}

void FindWorkerProblems(const std::vector<wire::WorkerView>& workers, ProblemList& problems) {
  problems.Find("worker_lost", false, workers, [](const wire::WorkerView& worker) {
    return TextIf(!worker.alive && IsInService(worker), "");
  });
  problems.Find("worker_quarantined", false, workers, [](const wire::WorkerView& worker) {
    return TextIf(StateName(worker) == "quarantined", worker.note);
  });
  problems.Find("worker_impaired", false, workers, [](const wire::WorkerView& worker) {
    return TextIf(StateName(worker) == "alive" && !worker.note.empty(), worker.note);
  });
  problems.Find("scratch_low", false, workers, LowScratch);
}

ProblemText Stuck(const WebSnapshot& snapshot, const wire::JobView& job) {
  const auto stalled = snapshot.stalled_jobs.find(job.id);
  if (stalled == snapshot.stalled_jobs.end()) return std::nullopt;
  const auto is_at_limit = [&job](const UserLoad& user) {
    return user.name == job.user && user.max_slots > 0 && user.slots >= user.max_slots;
  };
  if (job.map.running + job.reduce.running == 0 && std::ranges::any_of(snapshot.users, is_at_limit))
    return std::nullopt;
  const auto minutes = static_cast<uint64_t>(stalled->second / std::chrono::minutes(1));
  return StrCat("no progress for ", Counted(minutes, "minute"), job.reason.empty() ? "" : ": ",
                job.reason);
}

void FindJobProblems(const WebSnapshot& snapshot, ProblemList& problems) {
  problems.Find("job_paused", false, snapshot.jobs, [](const wire::JobView& job) {
    return TextIf(job.state == wire::JobState::kPaused, job.reason);
  });
  problems.Find("job_stuck", false, snapshot.jobs,
                [&snapshot](const wire::JobView& job) { return Stuck(snapshot, job); });
  problems.Find("job_failed", false, snapshot.jobs, [&snapshot](const wire::JobView& job) {
    const bool is_recent = snapshot.unix_ms - job.ended_unix_ms < kRecentFailureMs;
    return TextIf(job.state == wire::JobState::kFailed && is_recent, job.reason);
  });
}

}  // namespace

Json AttentionJson(const WebSnapshot& snapshot, int64_t blocked_s) {
  const wire::ClusterResponse& cluster = snapshot.cluster;
  ProblemList problems;
  std::vector<std::string> alarms = cluster.alarms;
  if (blocked_s > 0) {
    alarms.insert(alarms.begin(), StrCat("the coordinator's main loop has been blocked for ",
                                         blocked_s, " s; all figures are that old"));
  }
  problems.Find("alarm", true, alarms, [](const std::string& alarm) { return ProblemText(alarm); });
  problems.Find("member_silent", true, cluster.members, [](const wire::MemberView& member) {
    return TextIf(!member.answers, member.endpoint);
  });
  const bool has_worker = std::ranges::any_of(
      cluster.workers, [](const wire::WorkerView& worker) { return StateName(worker) == "alive"; });
  problems.Add("no_workers", true, has_worker ? 0 : 1, Json::array());
  FindWorkerProblems(cluster.workers, problems);
  FindJobProblems(snapshot, problems);
  return problems.Take();
}

}  // namespace mr::coordinator
