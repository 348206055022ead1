#include "worker/web/worker_status.h"

#include <algorithm>
#include <limits>

#include "common/base/clock.h"
#include "common/base/strings.h"
#include "common/web/http/metrics_text.h"
#include "common/wire/engine_counters.h"
#include "common/wire/resource_metrics.h"

namespace mr::worker {
namespace {

constexpr std::array kResultNames{"ok",    "user_error", "timeout",   "oom",
                                  "fetch", "disk",       "cancelled", "lost"};
static_assert(kResultNames.size() == WorkerTotals::kResults);
constexpr std::array kPhases{Phase::kMap, Phase::kReduce, Phase::kFinish};

WorkerTotals::Result ResultOf(const wire::AttemptOutcome& outcome) {
  if (!outcome.failure) return WorkerTotals::kOk;
  switch (outcome.failure->cause) {
    case wire::FailureCause::kTimeout:
      return WorkerTotals::kTimeout;
    case wire::FailureCause::kMemory:
      return WorkerTotals::kMemory;
    case wire::FailureCause::kFetch:
      return WorkerTotals::kFetch;
    case wire::FailureCause::kDiskFull:
    case wire::FailureCause::kIo:
      return WorkerTotals::kDisk;
    case wire::FailureCause::kCancelled:
    case wire::FailureCause::kWorkerStopping:
      return WorkerTotals::kCancelled;
    case wire::FailureCause::kLeaseExpired:
    case wire::FailureCause::kInternal:
      return WorkerTotals::kOther;
    default:
      return WorkerTotals::kUserError;
  }
}

std::string PhaseLabel(Phase phase) { return http::Label("phase", PhaseName(phase)); }

void AddAttempts(http::MetricsText& metrics, const WorkerStatus& status) {
  metrics.Family("mr_worker_running_attempts", "gauge", "Attempts that hold a slot.");
  for (const Phase phase : kPhases) {
    const auto count =
        std::count_if(status.attempts.begin(), status.attempts.end(),
                      [phase](const auto& each) { return each.id.task.phase == phase; });
    metrics.Sample("mr_worker_running_attempts", PhaseLabel(phase), static_cast<uint64_t>(count));
  }
  metrics.Family("mr_worker_attempts_total", "counter", "Attempts that have ended, by result.");
  for (const Phase phase : kPhases) {
    const auto& results = status.totals.attempts.at(static_cast<size_t>(phase));
    for (size_t i = 0; i < results.size(); ++i) {
      metrics.Sample("mr_worker_attempts_total",
                     StrCat(PhaseLabel(phase), ",", http::Label("result", kResultNames.at(i))),
                     results.at(i));
    }
  }
}

struct CounterMetric {
  const char* counter;
  const char* metric;
};
constexpr CounterMetric kCounterMetrics[] = {
    {"mr.map_input_bytes", "mr_worker_input_bytes_total"},
    {"mr.map_output_bytes", "mr_worker_map_output_bytes_total"},
    {"mr.map_materialized_bytes", "mr_worker_map_files_bytes_total"},
    {"mr.combine_input_records", "mr_worker_combine_input_records_total"},
    {"mr.combine_output_records", "mr_worker_combine_output_records_total"},
    {"mr.spills", "mr_worker_spills_total"},
    {"mr.spilled_records", "mr_worker_spilled_records_total"},
    {"mr.shuffle_bytes", "mr_worker_shuffle_received_bytes_total"},
    {"mr.output_bytes", "mr_worker_output_bytes_total"},
};

void AddTotals(http::MetricsText& metrics, const WorkerStatus& status) {
  for (const CounterMetric& each : kCounterMetrics) {
    const auto found = status.totals.counters.find(each.counter);
    const int64_t value = found == status.totals.counters.end() ? 0 : found->second;
    metrics.Family(each.metric, "counter", wire::MeaningOfCounter(each.counter));
    metrics.Sample(each.metric, "", static_cast<uint64_t>(std::max<int64_t>(value, 0)));
  }
  metrics.Family("mr_worker_shuffle_sent_bytes_total", "counter",
                 "Map outputs sent to other workers.");
  metrics.Sample("mr_worker_shuffle_sent_bytes_total", "", status.shuffle_sent_bytes);
  metrics.Family("mr_worker_task_processes_total", "counter", "Task processes started.");
  metrics.Sample("mr_worker_task_processes_total", "", status.totals.spawned);
}

std::string ResourceLines(const wire::ResourceSample& sample) {
  using Figure = std::optional<uint64_t>;
  const auto cores = [](Figure millicores) {
    if (!millicores) return std::string("?");
    const uint64_t hundredths = (*millicores + 5) / 10;
    return StrCat(hundredths / 100, ".", hundredths / 10 % 10, hundredths % 10);
  };
  const auto size = [](Figure bytes) { return bytes ? FormatSize(*bytes) : "?"; };
  const auto rate = [](Figure bytes) { return bytes ? FormatSize(*bytes) + "/s" : "?"; };
  if (sample.unix_ms == 0) return "";
  return StrCat(
      "CPU          ", cores(sample.cpu_millicores), " of ", cores(sample.cpu_limit_millicores),
      " cores; host: ", cores(sample.host_cpu_millicores), " of ",
      cores(sample.host_cpu_total_millicores), "\nmemory       ", size(sample.memory_bytes), " of ",
      size(sample.memory_limit_bytes), "; host: ", size(sample.host_memory_bytes), " of ",
      size(sample.host_memory_total_bytes), "\nhost disks   ",
      rate(sample.host_disk_read_bytes_per_s), " read, ", rate(sample.host_disk_write_bytes_per_s),
      " written\nhost network ", rate(sample.host_network_receive_bytes_per_s), " received, ",
      rate(sample.host_network_send_bytes_per_s), " sent\n");
}

std::string AttemptLine(const WorkerStatus::Attempt& attempt) {
  std::string line = StrCat("  ", ToString(attempt.id));
  if (attempt.pid == 0) return line + "  waiting for its plugin or process\n";
  line += StrCat("  process ", attempt.pid, ", in ",
                 attempt.function.empty() ? "the engine" : attempt.function + "()", ", record ",
                 FormatCount(attempt.record_no));
  if (!attempt.input.empty()) line += StrCat(" of ", Printable(attempt.input));
  return StrCat(line, ", ", FormatSize(attempt.bytes_done), " of ", FormatSize(attempt.bytes_total),
                ", memory ", FormatSize(attempt.memory_bytes), "\n");
}

}  // namespace

void WorkerTotals::Add(const wire::AttemptOutcome& outcome) {
  ++attempts.at(static_cast<size_t>(outcome.attempt.task.phase)).at(ResultOf(outcome));
  if (outcome.failure) return;
  for (const auto& [name, value] : outcome.counters) {
    if (!name.starts_with("mr.")) continue;
    int64_t& sum = counters[name];
    // The task process that runs user code reports these values, so the sum may overflow.
    if (__builtin_add_overflow(sum, value, &sum)) sum = std::numeric_limits<int64_t>::max();
  }
}

std::string StatusText(const WorkerStatus& status) {
  std::string text =
      StrCat("mrworker ", status.version, " '", Printable(status.name), "', ", status.state, "\n",
             "coordinator  ", status.coordinator, status.registered ? "" : " (not registered)",
             "\n", "slots        ", status.attempts.size(), " of ", status.slots, " busy\n");
  for (const WorkerStatus::Scratch& disk : status.scratch) {
    text +=
        StrCat("scratch      ", Printable(disk.root), ", ", FormatSize(disk.free_bytes), " free, ",
               FormatSize(disk.reserve_bytes), " reserved", disk.usable ? "" : ": skipped", "\n");
  }
  if (status.map_memory_bytes > 0) {
    text += StrCat("map outputs  ", FormatSize(status.map_memory_used_bytes), " in memory, of ",
                   FormatSize(status.map_memory_bytes), "\n");
  }
  text += ResourceLines(status.resources);
  text +=
      StrCat("up           ",
             FormatElapsed(std::max<int64_t>(status.unix_ms - status.started_unix_ms, 0)), "\n");
  if (!status.attempts.empty()) text += "\n";
  for (const WorkerStatus::Attempt& attempt : status.attempts) text += AttemptLine(attempt);
  return text;
}

std::string MetricsText(const WorkerStatus& status) {
  http::MetricsText metrics;
  metrics.Family("mr_build_info", "gauge", "The worker's version.");
  metrics.Sample("mr_build_info", http::Label("version", status.version), 1);
  metrics.Family("mr_worker_registered", "gauge", "1 while the coordinator knows this worker.");
  metrics.Sample("mr_worker_registered", "", status.registered ? 1 : 0);
  metrics.Family("mr_worker_takes_work", "gauge",
                 "0 while it drains, or its scratch directories are down to the reserve.");
  metrics.Sample("mr_worker_takes_work", "", status.takes_work ? 1 : 0);
  metrics.Family("mr_worker_slots", "gauge", "Slots.");
  metrics.Sample("mr_worker_slots", "", status.slots);
  AddAttempts(metrics, status);
  uint64_t memory = 0;
  for (const auto& attempt : status.attempts) memory += attempt.memory_bytes;
  metrics.Family("mr_worker_memory_used_bytes", "gauge", "Memory of the running tasks.");
  metrics.Sample("mr_worker_memory_used_bytes", "", memory);
  metrics.Family("mr_worker_map_memory_bytes", "gauge", "Memory for map outputs (--map-memory).");
  metrics.Sample("mr_worker_map_memory_bytes", "", status.map_memory_bytes);
  metrics.Family("mr_worker_map_memory_used_bytes", "gauge", "Map outputs in memory.");
  metrics.Sample("mr_worker_map_memory_used_bytes", "", status.map_memory_used_bytes);
  metrics.Family("mr_worker_scratch_free_bytes", "gauge",
                 "Free space of a scratch directory's file system.");
  for (const WorkerStatus::Scratch& disk : status.scratch)
    metrics.Sample("mr_worker_scratch_free_bytes", http::Label("path", disk.root), disk.free_bytes);
  metrics.Family("mr_worker_chore_seconds", "gauge",
                 "Age of the current operation in the scratch directories; it grows while a disk "
                 "does not answer.");
  metrics.Seconds("mr_worker_chore_seconds", "", status.chore_ms);
  wire::AddResourceMetrics(metrics, "mr_worker_", {{"", &status.resources}});
  AddTotals(metrics, status);
  metrics.Process("mrworker", status.cpu_ms, status.resident_bytes, status.started_unix_ms,
                  status.open_files);
  return metrics.Take();
}

}  // namespace mr::worker
