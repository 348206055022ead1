#include "submit/commands/follow.h"

#include "common/base/clock.h"
#include "submit/watch/outage.h"

namespace mr::submit {
namespace {

constexpr Duration kFollowInterval = std::chrono::milliseconds(500);

// The exit code if a signal asks the command to end.
std::optional<int> ExitCodeAfterSignal(EventSource& events) {
  for (const Event& event : events.Take()) {
    if (event.kind == EventKind::kSuspend) events.SuspendSelf();
    if (event.kind == EventKind::kInterrupt) return kExitInterrupted;
    if (event.kind == EventKind::kTerminate || event.kind == EventKind::kHangup)
      return kExitTerminated;
  }
  return std::nullopt;
}

}  // namespace

int Follow(Invocation& invocation, const Cluster& cluster, EventSource& events,
           const std::function<Result<bool>()>& show_more) {
  const Result<Duration> patience = OutageTimeout(invocation.settings);
  if (!patience) return UsageStop(invocation, patience.error().text);
  const SystemClock clock;
  Outage outage(*patience);
  while (true) {
    events.Wait(kFollowInterval);
    if (const std::optional<int> code = ExitCodeAfterSignal(events)) return *code;
    const Result<bool> more = show_more();
    if (!more) {
      const bool lost =
          more.error().code == ErrorCode::kTimeout || more.error().code == ErrorCode::kUnavailable;
      const Time now = clock.Read().mono;
      const Outage::Verdict verdict = lost ? outage.OnSilence(now) : Outage::Verdict::kGiveUp;
      if (verdict == Outage::Verdict::kGiveUp) return StopWith(invocation, more.error());
      if (verdict == Outage::Verdict::kSayAndTryAgain)
        invocation.console.Note(OutageText(cluster.endpoint(), more.error(), outage.Lasted(now)));
      continue;
    }
    if (outage.OnAnswer()) invocation.console.Note("mrsubmit: the coordinator is back");
    if (!*more) return kExitDone;
  }
}

}  // namespace mr::submit
