// Watches jobs until they end or the user stops watching: one job, or those of a pipeline. Signals,
// keys and --wait-timeout apply to all of them together. One thread.
#pragma once

#include <cstdint>
#include <limits>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "submit/client/cluster.h"
#include "submit/local/local_cluster.h"
#include "submit/views/report.h"
#include "submit/watch/events.h"
#include "submit/watch/interrupt_rules.h"
#include "submit/watch/outage.h"
#include "submit/watch/progress_display.h"
#include "submit/watch/task_echo.h"

namespace mr::submit {

struct WatchOptions {
  ProgressDisplay::Options display;
  OnInterrupt on_interrupt = OnInterrupt::kAsk;
  std::optional<Duration> wait_timeout;
  std::string wait_timeout_text;                       // as the user wrote it
  Duration outage_timeout = std::chrono::seconds(20);  // how long the coordinator may be silent
  ReportContext report;                                // for Run
  LocalCluster* local = nullptr;                       // null: a real cluster
  EchoWhat echo = EchoWhat::kNone;
  uint32_t echo_tasks_max = std::numeric_limits<uint32_t>::max();  // no echo for a job with more
};

struct WatchEnd {
  int exit_code = 0;
  std::optional<wire::JobView> job;  // the last state seen
  bool echoed = false;               // everything that its tasks wrote has been shown
  // No job has ended, but the command must end with `exit_code`: the user has detached, or the
  // cluster is lost. The reason has been printed, and no job is watched any longer.
  bool stopped = false;
};

class JobWatch {
 public:
  // Each job needs a connection, and a coordinator accepts 50 active jobs by default.
  static constexpr size_t kJobsMax = 32;

  // `stages`: the display of a pipeline, which must outlive the watch. Without it, there must be
  // only one job, which is shown as `options.display` says. --wait-timeout starts here.
  JobWatch(Cluster& cluster, Console& console, EventSource& events, WatchOptions options,
           WatchDisplay* stages = nullptr);

  // Prints progress, events and the final report of one job, and returns the exit code.
  WatchEnd Run(JobId job);

  void Add(JobId job, ReportContext report);
  size_t size() const { return jobs_.size(); }
  // Waits until one of the jobs has ended; there must be one. That job is then no longer watched.
  WatchEnd Wait();
  // The exit code of the command, once Ctrl-C, a signal or --wait-timeout has killed the jobs. Add
  // no more then, even if a job has succeeded in the meantime.
  std::optional<int> interrupted() const;

 private:
  struct Job {
    JobId id;
    ReportContext report;
    TaskEcho echo;
    std::optional<wire::JobView> view = {};
    bool echoed = false;
    bool told_pause = false;
  };

  void HandleEvents();
  void Decide(Decision decision);
  void AskQuestion();
  void Kill();
  Result<wire::JobView> NextView();
  void Show(Job& job, wire::JobView& view);
  void TellPause(Job& job, const wire::JobView& view);
  void Echo(Job& job, const wire::JobView& view);
  WatchEnd Finish(const Job& job, const wire::JobView& view);
  WatchEnd Abandon(int exit_code);
  void Stop(int exit_code, const std::string& line);
  void Stop(int exit_code, const Error& error, const ErrorDetails& details = {});
  void OnLost(const Error& error);
  bool CheckTime();
  uint32_t WaitMs() const;
  std::string Ids(std::string_view separator = ", ") const;
  std::string HowToContinue() const;
  Now Read() const { return clock_.Read(); }

  Cluster& cluster_;
  Console& console_;
  EventSource& events_;
  WatchOptions options_;
  std::unique_ptr<ProgressDisplay> own_display_;  // null: the jobs belong to a pipeline
  WatchDisplay& display_;
  InterruptRules rules_;
  SystemClock clock_;
  std::list<Job> jobs_;
  std::optional<int> exit_code_;  // set: the watch has stopped
  Time begin_{};
  Outage outage_;
  bool gave_up_ = false;  // a local job has exceeded --wait-timeout
};

}  // namespace mr::submit
