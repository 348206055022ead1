#include "worker/task/attempt/time_use.h"

#include <algorithm>
#include <variant>

#include "common/base/location.h"

namespace mr::worker {
namespace {

bool ReadsFromStore(const wire::Assignment& assignment) {
  const auto* map = std::get_if<wire::MapWork>(&assignment.work);
  return map != nullptr && std::ranges::any_of(map->splits, [](const wire::Split& split) {
           return !IsLocalPath(split.file.path);
         });
}

uint64_t MicrosecondsOf(Duration time) {
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(time).count());
}

}  // namespace

wire::TimeUse TimeUseOf(const wire::Assignment& assignment, WaitMeter::Times thread, Duration cpu) {
  const auto blocked = [&thread](WaitKind what) -> Duration& {
    return thread.blocked.at(static_cast<size_t>(what));
  };
  // The thread also blocks while others compute for it: the job's own threads and processes, and
  // the thread that decompresses its input.
  for (const WaitKind what : {WaitKind::kOther, WaitKind::kInput}) {
    const Duration delegated = std::clamp(cpu - thread.running, Duration{}, blocked(what));
    blocked(what) -= delegated;
    thread.running += delegated;
  }
  Duration disk = blocked(WaitKind::kScratch);
  Duration network = blocked(WaitKind::kShuffle);
  (ReadsFromStore(assignment) ? network : disk) += blocked(WaitKind::kInput);
  // A map of a job with reducers writes its output to a scratch disk.
  const bool to_store =
      !IsLocalPath(assignment.config.writing.output_dir) &&
      (assignment.attempt.task.phase != Phase::kMap || assignment.config.shuffle.reducers == 0);
  (to_store ? network : disk) += blocked(WaitKind::kOutput);
  return {.attempts = 1,
          .cpu_us = MicrosecondsOf(thread.running),
          .cpu_wait_us = MicrosecondsOf(thread.runnable),
          .disk_us = MicrosecondsOf(disk),
          .network_us = MicrosecondsOf(network),
          .tasks_us = MicrosecondsOf(blocked(WaitKind::kTasks)),
          .other_us = MicrosecondsOf(blocked(WaitKind::kOther))};
}

}  // namespace mr::worker
