// top: shows running jobs and workers, again and again. At a terminal, it fills the screen and
// takes keys.
#include <algorithm>

#include "common/base/clock.h"
#include "common/base/strings.h"
#include "submit/commands/commands.h"
#include "submit/views/json_views.h"
#include "submit/views/top_screen.h"
#include "submit/watch/events.h"
#include "submit/watch/full_screen.h"

namespace mr::submit {
namespace {

constexpr uint32_t kJobsMax = 200;  // of each state
constexpr uint32_t kTopTasksMax = 200;
constexpr int64_t kIntervalMinMs = 100;
constexpr Duration kSilence = std::chrono::seconds(2);  // then the screen says that it is old

struct TopOptions {
  Duration interval{};
  uint64_t count = 0;  // how many times; 0: until the user ends it
};

struct Picture {
  wire::ClusterResponse cluster;
  std::vector<wire::JobView> jobs;  // that have not ended
};

Result<Picture> Look(Cluster& cluster, int interrupt_fd) {
  Picture picture;
  MR_ASSIGN_OR_RETURN(picture.cluster,
                      cluster.Ask<wire::ClusterResponse>(wire::GetClusterRequest{}, interrupt_fd));
  using enum wire::JobState;
  for (const wire::JobState state : {kRunning, kFinishing, kPaused, kQueued}) {
    wire::ListJobsRequest request;
    request.state = state;
    request.limit = kJobsMax;
    MR_ASSIGN_OR_RETURN(wire::ListJobsResponse answer,
                        cluster.Ask<wire::ListJobsResponse>(std::move(request), interrupt_fd));
    for (wire::JobView& job : answer.jobs) picture.jobs.push_back(std::move(job));
  }
  return picture;
}

// The running tasks, or if there are none, the first ones.
Result<std::string> TasksText(Cluster& cluster, JobId job, int interrupt_fd) {
  wire::ListTasksRequest request;
  request.job = job;
  request.limit = kTopTasksMax;
  request.without_counters = true;
  request.state = wire::TaskState::kRunning;
  MR_ASSIGN_OR_RETURN(wire::ListTasksResponse answer,
                      cluster.Ask<wire::ListTasksResponse>(request, interrupt_fd));
  if (answer.tasks.empty()) {
    request.state.reset();
    MR_ASSIGN_OR_RETURN(answer, cluster.Ask<wire::ListTasksResponse>(request, interrupt_fd));
  }
  return TasksTable(answer.tasks, SystemClock().Read().unix_ms);
}

// The text of a page about one job.
Result<std::string> PageText(Cluster& cluster, TopScreen::Page page, JobId job, int interrupt_fd) {
  if (page == TopScreen::Page::kTasks) return TasksText(cluster, job, interrupt_fd);
  wire::ExplainRequest request;
  request.job = job;
  MR_ASSIGN_OR_RETURN(const wire::ExplainResponse answer,
                      cluster.Ask<wire::ExplainResponse>(std::move(request), interrupt_fd));
  return ExplainText(answer);
}

Status Refresh(Cluster& cluster, TopScreen& screen, int interrupt_fd) {
  if (screen.page() != TopScreen::Page::kLists) {
    Result<std::string> text = PageText(cluster, screen.page(), *screen.selected(), interrupt_fd);
    // The job may have been forgotten in the meantime.
    if (!text && text.error().code == ErrorCode::kNotFound) text = text.error().text;
    if (!text) return Fail(text.error());
    screen.SetText(std::move(*text));
  }
  MR_ASSIGN_OR_RETURN(Picture picture, Look(cluster, interrupt_fd));
  screen.Update(SystemClock().Read(), std::move(picture.cluster), std::move(picture.jobs));
  return {};
}

// False: the user wants to leave.
bool OnEvents(EventSource& events, TopScreen& screen, FullScreen& terminal) {
  for (const Event& event : events.Take()) {
    if (event.kind == EventKind::kKey) {
      if (!screen.OnKey(event.key)) return false;
    } else if (event.kind == EventKind::kSuspend) {
      terminal.Leave();
      events.SuspendSelf();
      terminal.Enter();
    } else if (event.kind != EventKind::kResize && event.kind != EventKind::kContinue) {
      return false;
    }
  }
  return true;
}

Status RunOnScreen(Cluster& cluster, const Console& console, EventSource& events, TopScreen& screen,
                   const TopOptions& options) {
  FullScreen terminal(console);
  events.SetDeparture({kSilence, "", std::nullopt, std::string(FullScreen::kLeave)});
  events.WatchKeys();
  cluster.set_timeout(kSilence);
  Time next = SystemClock().Read().mono;
  for (uint64_t shown = 0;;) {
    if (const Time now = SystemClock().Read().mono; now >= next) {
      const Status refreshed = Refresh(cluster, screen, events.descriptor());
      const ErrorCode code = refreshed ? ErrorCode::kCancelled : refreshed.error().code;
      const bool silent = code == ErrorCode::kTimeout || code == ErrorCode::kUnavailable;
      if (silent) screen.OnSilence(SystemClock().Read());
      if (!refreshed && !silent && code != ErrorCode::kCancelled) return refreshed;
      if (refreshed || silent) {
        next = now + options.interval;
        ++shown;
      }
    }
    const FullScreen::Size size = terminal.size();
    terminal.Show(screen.Render(size.columns, size.rows));
    if (options.count > 0 && shown >= options.count) return {};
    events.Wait(next - SystemClock().Read().mono);
    const TopScreen::Page page = screen.page();
    if (!OnEvents(events, screen, terminal)) return {};
    if (screen.page() != page) next = SystemClock().Read().mono;  // a new page needs its text
  }
}

Status RunAsTables(Cluster& cluster, const Console& console, EventSource& events, TopScreen& screen,
                   const TopOptions& options) {
  for (uint64_t shown = 1;; ++shown) {
    MR_ASSIGN_OR_RETURN(Picture picture, Look(cluster, -1));
    const Now now = SystemClock().Read();
    std::string text;
    if (console.json()) {
      text = ClusterJson(picture.cluster, picture.jobs, now.unix_ms) + "\n";
    } else {
      screen.Update(now, std::move(picture.cluster), std::move(picture.jobs));
      text = StrCat(shown > 1 ? "\n" : "", screen.Table());
    }
    if (!console.Out(text) || shown == options.count) return {};
    // Every event but a resize is a signal to end.
    const Time next = now.mono + options.interval;
    while (events.Wait(next - SystemClock().Read().mono)) {
      for (const Event& event : events.Take()) {
        if (event.kind == EventKind::kSuspend)
          events.SuspendSelf();
        else if (event.kind != EventKind::kResize && event.kind != EventKind::kContinue)
          return {};
      }
    }
  }
}

}  // namespace

Result<int> TopCommand(Invocation& invocation) {
  const Console& console = invocation.console;
  MR_ASSIGN_OR_RETURN(const int64_t interval_ms, invocation.settings.DurationMs("interval", 1000));
  MR_ASSIGN_OR_RETURN(const uint64_t count, NumberOption(invocation, "count"));
  const TopOptions options{std::chrono::milliseconds(std::max(interval_ms, kIntervalMinMs)), count};

  EventSource events(console);
  const Result<std::unique_ptr<Cluster>> cluster = Cluster::Connect(invocation.settings);
  if (!cluster) return StopWith(invocation, cluster.error());
  TopScreen screen(console.out_style());
  // Without an answer there is nothing to show, so the first error ends the command.
  const bool on_screen = console.out_is_terminal() && !console.json();
  Status done = on_screen ? Refresh(**cluster, screen, events.descriptor()) : Status();
  if (done) {
    done = on_screen ? RunOnScreen(**cluster, console, events, screen, options)
                     : RunAsTables(**cluster, console, events, screen, options);
  }
  if (!done) return StopWith(invocation, done.error());
  return kExitDone;
}

}  // namespace mr::submit
