#include "coordinator/core/components/watches.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/logging.h"

namespace mr::coordinator {
namespace {

constexpr Duration kProgressInterval = std::chrono::milliseconds(100);
constexpr size_t kMaxWatches = 10'000;

const JobRun* RunIn(const JobRuns& runs, JobId job) {
  const auto found = runs.find(job);
  return found == runs.end() ? nullptr : &found->second;
}

}  // namespace

bool Watches::IsDue(const Watch& watch, const JobRun* run, Time now) {
  if (run == nullptr || run->news_version > watch.since_version || now >= watch.until) return true;
  DCHECK_LE(run->news_version, run->version()) << "news is a change too";
  return run->version() > watch.since_version && now >= watch.arrived + kProgressInterval;
}

bool Watches::Hold(Watch watch) {
  CHECK(watch.arrived <= watch.until)
      << "a watch of " << ToString(watch.job) << " ends in the past";
  if (held_.size() >= kMaxWatches) return false;
  held_.push_back(std::move(watch));
  return true;
}

std::vector<Watch> Watches::TakeDue(const JobRuns& runs, Time now) {
  std::vector<Watch> due;
  for (auto watch = held_.begin(); watch != held_.end();) {
    if (!IsDue(*watch, RunIn(runs, watch->job), now)) {
      ++watch;
      continue;
    }
    due.push_back(std::move(*watch));
    watch = held_.erase(watch);
  }
  return due;
}

std::vector<Watch> Watches::TakeAll() {
  std::vector<Watch> all(std::make_move_iterator(held_.begin()),
                         std::make_move_iterator(held_.end()));
  held_.clear();
  return all;
}

Time Watches::next_deadline(const JobRuns& runs) const {
  Time next = Time::max();
  for (const Watch& watch : held_) {
    next = std::min(next, watch.until);
    // TakeDue has just kept this watch, so the change can only be progress that is not due yet.
    const JobRun* run = RunIn(runs, watch.job);
    DCHECK(run == nullptr || run->news_version <= watch.since_version)
        << "TakeDue must have answered the watch of " << ToString(watch.job);
    if (run != nullptr && run->version() > watch.since_version)
      next = std::min(next, watch.arrived + kProgressInterval);
  }
  return next;
}

}  // namespace mr::coordinator
