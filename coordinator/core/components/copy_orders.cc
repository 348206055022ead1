#include "coordinator/core/components/copy_orders.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"

namespace mr::coordinator {
namespace {

constexpr uint64_t kFirstCopyBytes = uint64_t{4} << 20;
constexpr uint64_t kMaxCopyBytes = uint64_t{256} << 20;
constexpr Duration kFirstCopyBackoff = std::chrono::milliseconds(250);
constexpr Duration kMaxCopyBackoff = std::chrono::seconds(30);
constexpr Duration kMaxStoppingBackoff = std::chrono::seconds(1);

JobId JobOfOrder(const wire::CopyOrder& order) { return order.maps.front().task.job; }

double CostPerByte(const CopyOrders::Output& output) {
  return std::max(output.took_ms, 1.0) / std::max(static_cast<double>(output.bytes), 1.0);
}

struct PlannedCopy {
  std::vector<AttemptId> maps;
  uint64_t bytes = 0;
  bool is_full = false;
};

}  // namespace

// A preempted worker stops at an unknown time, and its unfinished files are lost. So their total
// size is limited to what it has already saved. They grow because reduces read large files faster.
uint64_t CopyOrders::History::MaxCopyFileBytes() const {
  return std::clamp<uint64_t>(saved_bytes / kMaxOpen, kFirstCopyBytes, kMaxCopyBytes);
}

void CopyOrders::BeginSession(WorkerId worker, uint32_t minor) {
  EndSession(worker);
  if (!KnowsCopies(minor)) old_workers_.insert(worker);
}

void CopyOrders::EndSession(WorkerId worker) {
  workers_.erase(worker);
  old_workers_.erase(worker);
}

void CopyOrders::Forget(JobId job) {
  for (auto& [id, worker] : workers_) {
    worker.jobs.erase(job);
    std::erase_if(worker.open,
                  [job](const wire::CopyOrder& order) { return JobOfOrder(order) == job; });
  }
}

bool CopyOrders::MayOrder(WorkerId worker, JobId job, bool is_stopping, Time now) const {
  const auto found = workers_.find(worker);
  if (found == workers_.end()) return true;
  if (found->second.open.size() >= kMaxOpen) return false;
  const uint32_t failures = FailuresInARow(worker, job);
  if (failures == 0) return true;
  const Duration backoff =
      std::min<Duration>(kFirstCopyBackoff * (1 << std::min(failures - 1, 10u)),
                         is_stopping ? kMaxStoppingBackoff : kMaxCopyBackoff);
  return now >= found->second.jobs.at(job).failed_at + backoff;
}

std::vector<std::vector<AttemptId>> CopyOrders::Plan(WorkerId id, std::vector<Output> outputs,
                                                     bool is_leaving) {
  WorkerCopyOrders& worker = workers_[id];
  std::set<AttemptId> ordered;
  std::set<JobId> busy;
  for (const wire::CopyOrder& order : worker.open) {
    ordered.insert(order.maps.begin(), order.maps.end());
    busy.insert(JobOfOrder(order));
  }
  std::erase_if(outputs, [&](const Output& output) { return ordered.contains(output.map); });
  std::ranges::stable_sort(outputs, std::greater<>(), CostPerByte);

  std::vector<PlannedCopy> copies;
  std::map<JobId, size_t> newest;  // of each job, in `copies`
  for (const Output& output : outputs) {
    const JobId job = output.map.task.job;
    const History& history = worker.jobs[job];
    PlannedCopy* copy = newest.contains(job) ? &copies[newest[job]] : nullptr;
    if (copy != nullptr && copy->bytes + output.bytes > history.MaxCopyFileBytes())
      copy->is_full = true;
    if (copy == nullptr || copy->is_full) {
      if (worker.open.size() + copies.size() >= kMaxOpen) break;
      newest[job] = copies.size();
      copy = &copies.emplace_back();
    }
    copy->maps.push_back(output.map);
    copy->bytes += output.bytes;
    copy->is_full =
        copy->maps.size() >= history.most_maps || copy->bytes >= history.MaxCopyFileBytes();
  }

  std::vector<std::vector<AttemptId>> planned;
  for (PlannedCopy& copy : copies) {
    const bool is_first = busy.insert(copy.maps.front().task.job).second;
    if (!is_first && !is_leaving && !copy.is_full) continue;
    std::ranges::sort(copy.maps);
    planned.push_back(std::move(copy.maps));
  }
  return planned;
}

// S3 scales by splitting ranges of keys. With reversed digits, files that are written or read at
// the same time have different prefixes.
std::string CopyOrders::NewName(uint64_t epoch) {
  std::string number = std::to_string(++ordered_);
  std::ranges::reverse(number);
  return StrCat(epoch, "-", number);
}

void CopyOrders::Open(WorkerId worker, uint64_t epoch, wire::CopyOrder order) {
  std::vector<wire::CopyOrder>& open = workers_[worker].open;
  CHECK(!order.maps.empty() && open.size() < kMaxOpen) << "this order was not planned";
  order.name = NewName(epoch);
  open.push_back(std::move(order));
}

std::optional<std::vector<AttemptId>> CopyOrders::Close(WorkerId id,
                                                        const wire::CopyOutcome& outcome,
                                                        Time now) {
  WorkerCopyOrders& worker = workers_[id];
  const auto order = std::ranges::find(worker.open, outcome.name, &wire::CopyOrder::name);
  if (order == worker.open.end() || JobOfOrder(*order) != outcome.job) return std::nullopt;
  std::vector<AttemptId> maps = std::move(order->maps);
  worker.open.erase(order);
  History& history = worker.jobs[outcome.job];
  if (outcome.error.empty()) {
    history = {history.saved_bytes + outcome.size_bytes, std::min(2 * history.most_maps, kMaxMaps)};
  } else {
    // One unreadable output fails its whole file, so retry with fewer outputs in each file.
    history = {0, std::max<size_t>(maps.size() / 2, 1), history.failures + 1, now,
               Printable(outcome.error, kMaxCopyErrorBytes)};
  }
  return maps;
}

std::vector<wire::CopyOrder> CopyOrders::OpenFor(WorkerId worker) const {
  const auto found = workers_.find(worker);
  return found == workers_.end() ? std::vector<wire::CopyOrder>() : found->second.open;
}

bool CopyOrders::IsOpen(JobId job) const {
  return std::ranges::any_of(workers_, [job](const auto& worker) {
    return std::ranges::count(worker.second.open, job, JobOfOrder) > 0;
  });
}

const CopyOrders::History& CopyOrders::HistoryOf(WorkerId worker, JobId job) const {
  static const History kNone;
  const auto found = workers_.find(worker);
  if (found == workers_.end()) return kNone;
  const auto history = found->second.jobs.find(job);
  return history == found->second.jobs.end() ? kNone : history->second;
}

uint32_t CopyOrders::FailuresInARow(WorkerId worker, JobId job) const {
  return HistoryOf(worker, job).failures;
}

std::string CopyOrders::LastError(WorkerId worker, JobId job) const {
  return HistoryOf(worker, job).error;
}

}  // namespace mr::coordinator
