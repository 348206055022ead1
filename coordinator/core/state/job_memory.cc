#include "coordinator/core/state/job_memory.h"

#include <algorithm>
#include <variant>

#include "common/wire/bands.h"
#include "common/wire/engine_counters.h"
#include "coordinator/core/state/split_planner.h"

namespace mr::coordinator {
namespace {

constexpr uint64_t kActiveTask = 4096;
constexpr uint64_t kActiveBand = 33;  // with its place in a snapshot
constexpr uint64_t kPackedTask = 100;
constexpr uint64_t kPackedBand = 14;    // mostly the digest, which cannot be compressed
constexpr uint64_t kReportedItem = 80;  // a node of a map, or an element with a string
constexpr uint64_t kReportedAllowance = 1024;
constexpr uint64_t kReportedPacking = 4;  // packing leaves at most about a quarter
// Snapshots and the log's recent records hold packed counters at full size, but not for long.
constexpr uint64_t kRecordDivisor = 2;
constexpr uint64_t kPiece = sizeof(SplitPlan::Piece);

uint64_t SpecBytes(const wire::JobConfig& config, const InputList& inputs) {
  return ConfigBytes(config) + inputs.memory_bytes();
}

}  // namespace

JobMemory& JobMemory::operator+=(const JobMemory& other) {
  return *this = {tasks + other.tasks, segments + other.segments, spec + other.spec};
}

JobMemory& JobMemory::operator-=(const JobMemory& other) {
  return *this = {tasks - other.tasks, segments - other.segments, spec - other.spec};
}

uint64_t ReportedBytes(const Completion& completion) {
  uint64_t bytes =
      completion.packed_counters.size() + completion.packed_record_bytes / kRecordDivisor;
  for (const auto& [name, value] : completion.counters) {
    if (!wire::IsEngineCounter(name)) bytes += kReportedItem + name.size();
  }
  const auto add_lists = [&bytes](const auto& result) {
    if constexpr (requires { result.files; }) {
      for (const wire::OutputFile& file : result.files) bytes += kReportedItem + file.name.size();
      for (const wire::BadRecord& record : result.skipped)
        bytes +=
            sizeof record + record.input_path.size() + record.data.size() + record.error.size();
    }
  };
  std::visit(add_lists, completion.result);
  return bytes - std::min(bytes, kReportedAllowance);
}

uint64_t ReportedBytes(const wire::Failure& failure) {
  // The attempt repeats the message as its cause.
  uint64_t bytes = sizeof(FailedAttempt) + 2 * failure.message.size() + failure.input_path.size() +
                   failure.excerpt.size() + failure.log_tail.size();
  for (const auto* frames : {&failure.stack, &failure.thrown_at}) {
    for (const std::string& frame : *frames) bytes += kReportedItem + frame.size();
  }
  return bytes;
}

uint64_t ReportedBytes(const JobEntry& job) {
  uint64_t bytes = 0;
  for (const auto* tasks : {&job.maps, &job.reduces}) {
    for (const TaskEntry& task : *tasks) {
      if (task.completion) bytes += ReportedBytes(*task.completion);
      for (const FailedAttempt& failed : task.failures) bytes += ReportedBytes(failed.failure);
    }
  }
  return bytes;
}

JobMemory ActiveJobMemory(const wire::JobConfig& config, const InputList& inputs, size_t maps) {
  return {(maps + config.shuffle.reducers) * kActiveTask + inputs.size() * kPiece,
          maps * wire::BandCount(wire::PartitionCountOf(config)) * kActiveBand,
          SpecBytes(config, inputs)};
}

JobMemory EndedJobMemory(const JobEntry& job) {
  return {(job.maps.size() + job.reduces.size()) * kPackedTask + job.plan.piece_count() * kPiece +
              job.sums.reported_bytes / kReportedPacking + job.sums.packed_counter_bytes,
          job.maps_completed * wire::BandCount(job.partitions.bytes.size()) * kPackedBand,
          SpecBytes(job.spec.config, job.plan.inputs())};
}

}  // namespace mr::coordinator
