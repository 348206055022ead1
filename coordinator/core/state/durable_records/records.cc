// Applies the rules in the headers of this folder to any record, and makes snapshots from them.
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "common/base/little_endian.h"
#include "common/base/logging.h"
#include "common/wire/codec.h"
#include "coordinator/core/state/describe.h"
#include "coordinator/core/state/durable_records/changes.h"
#include "coordinator/core/state/durable_records/copies.h"
#include "coordinator/core/state/durable_records/deaths.h"
#include "coordinator/core/state/durable_records/inputs.h"
#include "coordinator/core/state/durable_records/jobs.h"
#include "coordinator/core/state/durable_records/plugins.h"
#include "coordinator/core/state/durable_records/reduces.h"
#include "coordinator/core/state/durable_records/tasks.h"
#include "coordinator/core/state/durable_records/versions.h"
#include "coordinator/core/state/durable_records/workers.h"

namespace mr::coordinator {
namespace {

template <class T>
bool Take(std::string_view& bytes, T& value) {
  if (bytes.size() < sizeof value) return false;
  std::memcpy(&value, bytes.data(), sizeof value);
  bytes.remove_prefix(sizeof value);
  return true;
}

// In an order in which the records are valid.
void SaveTask(const JobEntry& job, const TaskId& task, SnapshotWriter& snapshot) {
  const TaskEntry& entry = job.At(task);
  DCHECK(!entry.given_up || (!entry.granted && !entry.completion)) << ToString(task);
  DCHECK(!entry.completion || !job.publishes(task.phase) ||
         entry.granted == entry.completion->attempt)
      << ToString(task) << " was won without the commit grant";
  Rules<wire::AttemptFailed>::Save(job, task, snapshot);
  Rules<wire::JobPaused>::Save(job, task, snapshot);
  Rules<wire::MapOutputLost>::Save(job, task, snapshot);
  Rules<wire::TaskGivenUp>::Save(job, task, snapshot);
  Rules<wire::CommitGrantedRecord>::Save(job, task, snapshot);
  Rules<wire::MapCompleted>::Save(job, task, snapshot);
  Rules<wire::MapsCopied>::Save(job, task, snapshot);
  Rules<wire::ReduceCommitted>::Save(job, task, snapshot);
}

void SaveJob(const JobEntry& job, SnapshotWriter& snapshot) {
  DCHECK_LE(job.maps_completed + job.maps_given_up, job.maps.size()) << ToString(job.id);
  DCHECK_LE(job.reduces_completed + job.reduces_given_up, job.reduces.size()) << ToString(job.id);
  Rules<wire::JobSubmitted>::Save(job, snapshot);
  Rules<wire::JobChanged>::Save(job, snapshot);
  Rules<wire::CopyingBegan>::Save(job, snapshot);
  Rules<wire::ReducesDiscarded>::Save(job, snapshot);
  Rules<wire::ReducesFormed>::Save(job, snapshot);
  Rules<wire::TasksForgotten>::Save(job, snapshot);
  for (uint32_t i = 0; i < job.maps.size(); ++i) SaveTask(job, {job.id, Phase::kMap, i}, snapshot);
  for (uint32_t i = 0; i < job.reduces.size(); ++i)
    SaveTask(job, {job.id, Phase::kReduce, i}, snapshot);
  Rules<wire::PartitionsSummed>::Save(job, snapshot);
  Rules<wire::JobFinishing>::Save(job, snapshot);
  Rules<wire::JobEnded>::Save(job, snapshot);
  job.CloseTasks();
}

void CheckDeaths(const State& state) {
  DCHECK(state.deaths.empty() || !state.deaths.front().tasks.empty())
      << "the list of deaths begins with one that concerns an open task";
}

}  // namespace

Status Validate(const State& state, const wire::Record& record) {
  return std::visit(
      [&]<class Body>(const Body& body) { return Rules<Body>::Validate(state, body); },
      record.body);
}

void Apply(State& state, const wire::Record& record) {
  std::visit([&]<class Body>(const Body& body) { Rules<Body>::Apply(state, body); }, record.body);
  CheckDeaths(state);
}

void Apply(State& state, wire::Record&& record) {
  std::visit([&]<class Body>(Body& body) { Rules<Body>::Apply(state, std::move(body)); },
             record.body);
  CheckDeaths(state);
}

std::string Brief(const wire::Record& record) {
  return std::visit([]<class Body>(const Body& body) { return Rules<Body>::Describe(body); },
                    record.body);
}

void SnapshotWriter::Add(const wire::Record& record) {
  const size_t head = out_.size();
  AppendLittle(out_, uint32_t{0});
  wire::EncodeTo(record, out_);
  const auto size = static_cast<uint32_t>(out_.size() - head - sizeof(uint32_t));
  std::memcpy(out_.data() + head, &size, sizeof size);
}

void SnapshotWriter::AddMapCompleted(const Completion& won) {
  auto& completed = std::get<wire::MapCompleted>(map_completed_.body);
  completed.attempt = won.attempt;
  completed.result = std::get<wire::MapResult>(won.result);
  completed.counters = won.AllCounters();
  completed.times = won.times;
  completed.event = won.event;
  completed.worker_name = won.worker_name;
  Add(map_completed_);
}

// The snapshot: last_job u64, then each record with its length u32 before it; little-endian.
std::string EncodeState(const State& state) {
  std::string out;
  AppendLittle(out, state.last_job);
  SnapshotWriter snapshot(out);
  Rules<wire::VersionRaised>::Save(state, snapshot);
  Rules<wire::PluginStored>::Save(state, snapshot);
  Rules<wire::InputsStored>::Save(state, snapshot);
  Rules<wire::WorkerChanged>::Save(state, snapshot);
  for (const auto& [id, job] : state.jobs) SaveJob(job, snapshot);
  Rules<wire::ChangesRemembered>::Save(state, snapshot);
  Rules<wire::WorkerDied>::Save(state, snapshot);
  return out;
}

Result<State> DecodeState(std::string_view bytes) {
  State state;
  uint64_t last_job = 0;
  if (!Take(bytes, last_job)) return Fail(ErrorCode::kDataLoss, "the snapshot has no header");
  while (!bytes.empty()) {
    uint32_t size = 0;
    if (!Take(bytes, size) || size > bytes.size())
      return Fail(ErrorCode::kDataLoss, "the snapshot ends in the middle of a record");
    MR_ASSIGN_OR_RETURN(wire::Record record, wire::Decode<wire::Record>(bytes.substr(0, size)));
    bytes.remove_prefix(size);
    // Jobs between this one and the one before have been forgotten.
    if (const auto* job = std::get_if<wire::JobSubmitted>(&record.body);
        job != nullptr && job->job.value > 0)
      state.last_job = job->job.value - 1;
    MR_RETURN_IF_ERROR(Validate(state, record));
    const auto* ended = std::get_if<wire::JobEnded>(&record.body);
    const JobId packed = ended == nullptr ? JobId{} : ended->job;
    Apply(state, std::move(record));
    if (packed != JobId{}) state.At(packed).PackTasks();
  }
  state.last_job = last_job;
  return state;
}

}  // namespace mr::coordinator
