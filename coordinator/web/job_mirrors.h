// Copies of the jobs that someone looks at. All viewers of a job share one copy, so the core's work
// does not grow with their number. One thread: the HTTP server's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "common/base/clock.h"
#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/web/api/pace.h"
#include "common/web/api/task_table.h"
#include "coordinator/web/core_client.h"

namespace mr::coordinator {

class JobMirror : public std::enable_shared_from_this<JobMirror> {
 public:
  // Gets an error if the copy could not be brought up to date.
  using Then = std::function<void(const Status& status)>;

  // `job`: only its number counts.
  JobMirror(CoreClient& core, const Clock& clock, JobId job)
      : core_(core), clock_(clock), job_{job.value} {}

  // The core tells the mirror of a popular job about each change, so viewers cost it nothing.
  static constexpr uint32_t kPopular = 20;  // questions a second

  // Calls `then` when the view is up to date and has another version than `known_version`, or at
  // `until`, or up to a second later if others wait, too.
  void Watch(uint64_t known_version, Time until, Then then);
  // Calls `then` when the view and the tasks are up to date. While the job runs, the tasks may be
  // 250 ms old.
  void LoadTasks(const Then& then);

  // Only after `then` was called without an error, the second one after LoadTasks.
  const wire::JobView& view() const { return *view_; }
  const api::TaskTable& tasks() const { return *tasks_; }
  const api::Pace& pace() const { return meter_.pace(); }

  // Its share of the memory, in tasks.
  size_t weight() const;

 private:
  struct Watcher {
    uint64_t known_version;
    Time until;
    Then then;
  };
  void CountQuestion();
  bool IsPopular() const;
  void AskForView(bool is_current);
  void OnView(const Result<wire::ResponseBody>& answer);
  void AnswerWatchers(const Status& status);
  void UpdateTasks();
  void AskForTasks(uint32_t offset);
  void OnTasks(uint32_t offset, const Result<wire::ResponseBody>& answer);
  void AskForFinish();
  void EndUpdate(const Status& status);

  CoreClient& core_;
  const Clock& clock_;
  const JobId job_;  // without nonce, because users do not give it

  std::optional<wire::JobView> view_;
  api::ProgressMeter meter_;
  std::vector<Watcher> watchers_;
  Time counted_since_;
  uint32_t questions_ = 0;  // since then
  bool was_popular_ = false;
  bool asks_for_view_ = false;
  bool awaits_change_ = false;  // the core answers when the view is outdated, so it is up to date

  std::optional<api::TaskTable> tasks_;
  uint64_t tasks_version_ = 0;  // the job's version when the last update began
  uint64_t next_version_ = 0;   // the same of the update that is under way
  Time updated_at_;
  bool updates_tasks_ = false;
  std::vector<Then> task_readers_;
};

class JobMirrors {
 public:
  // The least recently used copies are dropped when all of them have more tasks than this.
  static constexpr size_t kMaxTasks = 500'000;

  JobMirrors(CoreClient& core, const Clock& clock) : core_(core), clock_(clock) {}

  JobMirror& Of(JobId job);
  size_t size() const { return mirrors_.size(); }

 private:
  struct Entry {
    std::shared_ptr<JobMirror> mirror;
    uint64_t used = 0;  // grows with each use of any mirror
  };
  void DropOldest();

  CoreClient& core_;
  const Clock& clock_;
  std::map<uint64_t, Entry> mirrors_;  // by the job's number
  uint64_t uses_ = 0;
};

}  // namespace mr::coordinator
