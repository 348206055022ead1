// Watches one job until it ends or the user stops watching. One thread.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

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
  ReportContext report;
  LocalCluster* local = nullptr;  // null: a real cluster
  EchoWhat echo = EchoWhat::kNone;
  uint32_t echo_tasks_max = std::numeric_limits<uint32_t>::max();  // no echo for a job with more
};

struct WatchEnd {
  int exit_code = 0;
  std::optional<wire::JobView> job;  // the last state seen
  bool echoed = false;               // everything that its tasks wrote has been shown
};

class JobWatch {
 public:
  JobWatch(Cluster& cluster, Console& console, EventSource& events, WatchOptions options);
  // Prints progress, events and the final report, and returns the exit code.
  WatchEnd Run(JobId job);

 private:
  void HandleEvents();
  void Decide(Decision decision);
  void AskQuestion();
  void Kill();
  void TellPause();
  void Echo();
  void Finish();
  void Stop(int exit_code, const std::string& line);
  void OnLost(const Error& error);
  bool CheckTime();
  uint32_t WaitMs() const;
  void Throttle();
  Now Read() const { return clock_.Read(); }

  Cluster& cluster_;
  Console& console_;
  EventSource& events_;
  WatchOptions options_;
  ProgressDisplay display_;
  InterruptRules rules_;
  SystemClock clock_;
  JobId job_;
  std::optional<wire::JobView> view_;
  std::optional<int> exit_code_;
  Time begin_{};
  Outage outage_;
  TaskEcho echo_;
  bool echoed_ = false;
  bool told_pause_ = false;
  bool gave_up_ = false;  // a local job has exceeded --wait-timeout
};

}  // namespace mr::submit
