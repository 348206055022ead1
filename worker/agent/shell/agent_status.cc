// Shows the agent's state: in the log after SIGUSR1, and on the status page.
#include <unistd.h>

#include <cstring>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/io/process_use.h"
#include "worker/agent/shell/agent.h"
#include "worker/web/status_server.h"

namespace mr::worker {

void Agent::LogState() const {
  LOG(INFO) << core_.busy_slots() << " of " << settings_.core.slots << " slots busy, "
            << (core_.registered() ? "registered" : "not registered") << " with "
            << coordinator_.endpoint();
  for (const auto& [id, task] : tasks_.all()) {
    if (!task.slot || !task.process || !task.assignment) continue;
    const BlackBox& box = task.process->black_box();
    const std::string function = FunctionName(box.where.phase);
    LOG(INFO) << "slot " << *task.slot << ": " << ToString(task.assignment->attempt) << ", process "
              << task.process->pid() << ", in "
              << (function.empty() ? "the engine" : function + "()") << ", record "
              << box.where.record_no << " of " << FieldText(box.input_path, sizeof box.input_path)
              << ", " << FormatSize(task.process->MemoryBytes());
  }
}

WorkerStatus Agent::MakeStatus() const {
  const Now now = clock_.Read();
  WorkerStatus status;
  status.name = settings_.core.name;
  status.version = settings_.core.version;
  status.coordinator = coordinator_.endpoint();
  status.state = core_.StateText();
  status.registered = core_.registered();
  status.takes_work = core_.takes_work();
  status.disk_silent = core_.scratch_silent();
  status.chore_ms = ToMs(chores_->BusyFor(Chores::kScratch));
  status.slots = settings_.core.slots;
  for (const ScratchDisks::Disk& disk : scratch_.disks())
    status.scratch.push_back({disk.root, disk.free_bytes, disk.reserve_bytes, disk.usable});
  status.map_memory_bytes = memory_.size_bytes();
  status.map_memory_used_bytes = memory_.used_bytes();
  if (settings_.shuffle_sent_bytes) status.shuffle_sent_bytes = settings_.shuffle_sent_bytes();
  status.started_unix_ms = started_.unix_ms;
  status.unix_ms = now.unix_ms;
  status.cpu_ms = CpuMilliseconds();
  status.resident_bytes = ResidentBytes(::getpid());
  status.resources = resources_.latest().value_or(wire::ResourceSample{});
  status.open_files = OpenFileCount();
  for (const auto& [id, task] : tasks_.all()) {
    if (!task.slot || !task.assignment) continue;
    WorkerStatus::Attempt attempt;
    attempt.id = task.assignment->attempt;
    if (task.process) {
      const BlackBox& box = task.process->black_box();
      attempt.pid = task.process->pid();
      attempt.function = FunctionName(box.where.phase);
      attempt.record_no = box.where.record_no;
      attempt.input = FieldText(box.input_path, sizeof box.input_path);
      attempt.memory_bytes = task.process->MemoryBytes();
      attempt.bytes_done = box.bytes_done.load(std::memory_order_relaxed);
      attempt.bytes_total = box.bytes_total.load(std::memory_order_relaxed);
    }
    status.attempts.push_back(std::move(attempt));
  }
  status.totals = tasks_.totals();
  return status;
}

ServiceNotify::Report Agent::ReportToService() const {
  const WorkerStatus status = MakeStatus();
  return {Health(Duration(), status).status == 200,
          StrCat(status.state, ", ", status.attempts.size(), " of ", status.slots, " slots busy")};
}

}  // namespace mr::worker
