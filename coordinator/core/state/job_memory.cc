#include "coordinator/core/state/job_memory.h"

#include "common/wire/bands.h"
#include "coordinator/core/state/split_planner.h"

namespace mr::coordinator {
namespace {

constexpr uint64_t kActiveTask = 4096;
constexpr uint64_t kActiveBand = 33;  // with its place in a snapshot
constexpr uint64_t kPackedTask = 100;
constexpr uint64_t kPackedBand = 14;  // mostly the digest, which cannot be compressed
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

JobMemory ActiveJobMemory(const wire::JobConfig& config, const InputList& inputs, size_t maps) {
  return {(maps + config.reducers) * kActiveTask + inputs.size() * kPiece,
          maps * wire::BandCount(config.reducers) * kActiveBand, SpecBytes(config, inputs)};
}

JobMemory EndedJobMemory(const JobEntry& job) {
  return {(job.maps.size() + job.reduces.size()) * kPackedTask + job.plan.piece_count() * kPiece,
          job.maps_completed * wire::BandCount(job.reduces.size()) * kPackedBand,
          SpecBytes(job.spec.config, job.plan.inputs())};
}

}  // namespace mr::coordinator
