// drain: takes a worker out of the cluster without harm to any job, or puts it back.
#include <algorithm>

#include "common/base/strings.h"
#include "common/base/user_name.h"
#include "submit/commands/commands.h"
#include "submit/views/json_views.h"
#include "submit/watch/events.h"

namespace mr::submit {
namespace {

constexpr Duration kDrainPause = std::chrono::milliseconds(200);
// A restarted coordinator knows that the name is drained, but not yet the worker itself.
constexpr Duration kReturns = std::chrono::seconds(10);

std::string Sentence(const wire::WorkerView& worker) {
  if (!worker.taken_out) return StrCat(worker.name, " gets tasks again");
  if (!worker.alive)
    return StrCat(worker.name, " is gone; it will get no tasks when it comes back");
  if (worker.busy == 0 && worker.outputs_held == 0)
    return StrCat(worker.name, " is drained: it can be stopped");
  return StrCat(worker.name, " gets no new tasks; it runs ", worker.busy, " and holds ",
                Counted(worker.outputs_held, "map output"), " that jobs still need");
}

// Waits until the worker can be stopped without affecting any job. Without a deadline, waits
// indefinitely.
Result<wire::WorkerView> WaitUntilDrained(Cluster& cluster, const Console& console,
                                          wire::WorkerView worker, std::optional<Time> deadline) {
  EventSource events(console);
  const SystemClock clock;
  Time unknown_since{};  // Time{}: the worker is known
  const auto may_return = [&] {
    const Time now = clock.Read().mono;
    const bool known = worker.alive || worker.slots > 0;
    if (known || unknown_since == Time{}) unknown_since = known ? Time{} : now;
    return !known && now < unknown_since + kReturns;
  };
  while (may_return() || (worker.alive && (worker.busy > 0 || worker.outputs_held > 0))) {
    if (deadline && clock.Read().mono >= *deadline) {
      return Fail(ErrorCode::kTimeout, StrCat("gave up waiting (--timeout): ", Sentence(worker)));
    }
    events.Wait(kDrainPause);
    for (const Event& event : events.Take()) {
      if (event.kind == EventKind::kSuspend)
        events.SuspendSelf();
      else if (event.kind != EventKind::kResize && event.kind != EventKind::kContinue)
        return Fail(ErrorCode::kCancelled, StrCat("stopped waiting: ", Sentence(worker)));
    }
    MR_ASSIGN_OR_RETURN(const wire::ClusterResponse answer,
                        cluster.Ask<wire::ClusterResponse>(wire::GetClusterRequest{}));
    const auto found = std::ranges::find(answer.workers, worker.name, &wire::WorkerView::name);
    if (found == answer.workers.end() || !found->taken_out)
      return Fail(ErrorCode::kNotFound,
                  StrCat(worker.name, " is in service again: a user put it back"));
    worker = *found;
  }
  return worker;
}

}  // namespace

int DrainCommand(Invocation& invocation) {
  const Settings& settings = invocation.settings;
  const bool wait = settings.Flag("wait");
  if (settings.Flag("undo") && (wait || settings.Has("reason")))
    return UsageStop(invocation, "--undo cannot be combined with --wait or --reason");
  const Result<int64_t> timeout = settings.DurationMs("timeout", 0);
  if (!timeout) return UsageStop(invocation, timeout.error().text);
  Result<std::unique_ptr<Cluster>> cluster = Cluster::Connect(settings);
  if (!cluster) return StopWith(invocation, cluster.error());
  wire::DrainRequest request;
  request.worker = invocation.arguments.front();
  request.undo = settings.Flag("undo");
  if (!request.undo) request.reason = settings.Get("reason", StrCat("taken out by ", UserName()));
  const Result<wire::DrainResponse> answer =
      (*cluster)->Ask<wire::DrainResponse>(std::move(request));
  if (!answer) {
    // A worker may have the name of a local run, so the coordinator comes first.
    const Status local = RefuseLocalRun(invocation, invocation.arguments.front());
    const bool meant = !local && local.error().code == ErrorCode::kInvalidArgument;
    return StopWith(invocation, meant ? local.error() : answer.error());
  }
  wire::WorkerView worker = answer->worker;
  if (wait) {
    std::optional<Time> deadline;
    if (settings.Has("timeout"))
      deadline = SystemClock().Read().mono + std::chrono::milliseconds(*timeout);
    Result<wire::WorkerView> drained =
        WaitUntilDrained(**cluster, invocation.console, std::move(worker), deadline);
    if (!drained) {
      if (drained.error().code == ErrorCode::kTimeout)
        return StopAs(invocation, kExitStillRunning, drained.error().text);
      return StopWith(invocation, drained.error());
    }
    worker = std::move(*drained);
  }
  if (invocation.console.json())
    invocation.console.Out(WorkersJson({worker}) + "\n");
  else
    invocation.console.Note(Sentence(worker));
  return kExitDone;
}

}  // namespace mr::submit
