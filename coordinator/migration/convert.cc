#include "coordinator/migration/convert.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <utility>
#include <variant>

#include "common/base/hash.h"
#include "common/base/limits.h"
#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "coordinator/core/components/recovery.h"
#include "coordinator/core/state/state.h"
#include "coordinator/core/views/job_details.h"
#include "coordinator/migration/old_records.h"
#include "coordinator/replica/command_parts.h"
#include "coordinator/replica/group.h"

namespace mr::coordinator::migration {
namespace {

constexpr int64_t kMinTieMs = 1000;
constexpr size_t kKeyBytes = 40;

// ---- values that layout 1 lacks

// Epoch 0 sorts before all real epochs, and the timestamp orders the events within it.
wire::EventNumber EventAt(int64_t unix_ms) {
  return {0, static_cast<uint64_t>(std::max<int64_t>(unix_ms, 1))};
}

// With encryption, the reduces of a job without a key could fetch nothing. The secret comes from
// the client's random id, which only the client and the log know.
wire::KeyPair KeyOf(const wire::JobSubmitted& job) {
  const std::string name = JobFileName(job.job);
  const std::string secret =
      Sha256Hex(StrCat("job key ", name, " ", job.client, " ", job.request_id, " ", job.unix_ms));
  return {name, Secret(std::string_view(secret).substr(0, kKeyBytes))};
}

void CompleteSubmission(wire::JobSubmitted& job) {
  if (job.job.nonce == 0)
    job.job.nonce = Hash64(StrCat(job.job.value, " ", job.unix_ms, " ", job.request_id)) | 1;
  job.event = EventAt(job.unix_ms);
  job.job_key = KeyOf(job);
  wire::JobConfig& config = job.spec.config;
  config.limits.task_timeout_ms = std::min(config.limits.task_timeout_ms, kMaxDurationMs);
  if (config.limits.tie_ms > 0)
    config.limits.tie_ms = std::clamp(config.limits.tie_ms, kMinTieMs, kMaxDurationMs);
  // The plan is not stored, and must have the same tasks as before. The planner of layout 1 left
  // out all empty files; today's leaves out only the uncompressed ones.
  for (wire::InputFile& file : job.spec.inputs) {
    if (file.size_bytes == 0) file.compression = wire::Compression::kNone;
  }
}

// Derives the summary from the records of the job's tasks, as a restart does.
wire::JobSummary SummaryOf(const JobEntry& job) {
  const JobRun run = RecoverRun(job, /*epoch=*/1);
  wire::JobSummary summary;
  summary.started_unix_ms = run.started_unix_ms;
  summary.map = {run.pool.retried_count(Phase::kMap), 0, 0, run.map_durations.values()};
  summary.reduce = {run.pool.retried_count(Phase::kReduce), 0, 0, run.reduce_durations.values()};
  summary.partitions = LargestPartitions(job, run);
  summary.failure = run.failure;
  summary.cpu_ms = run.cpu_ms;
  summary.peak_memory_bytes = run.peak_memory_bytes;
  return summary;
}

// Fills in what a record of layout 1 lacks, from the state before it. If the record names a job
// that does not exist, Validate says so afterwards.
class Completer {
 public:
  explicit Completer(const State& state) : state_(state) {}

  void operator()(wire::JobSubmitted& record) const { CompleteSubmission(record); }

  void operator()(wire::AttemptFailed& record) const {
    AddNonce(record.attempt.task.job);
    record.event = EventAt(record.unix_ms);
  }

  void operator()(wire::JobEnded& record) const {
    AddNonce(record.job);
    record.event = EventAt(record.unix_ms);
    const JobEntry* job = state_.Find(record.job);
    if (job != nullptr && job->stage == JobStage::kFinishing) record.summary = SummaryOf(*job);
  }

  template <class Record>
  void operator()(Record& record) const {
    if constexpr (requires { record.job; }) AddNonce(record.job);
    if constexpr (requires { record.task; }) AddNonce(record.task.job);
    if constexpr (requires { record.attempt; }) AddNonce(record.attempt.task.job);
    if constexpr (requires { record.times; }) record.event = EventAt(record.times.ended_unix_ms);
  }

 private:
  void AddNonce(JobId& id) const {
    if (const JobEntry* job = state_.FindNumber(id.value)) id = job->id;
  }

  const State& state_;
};

// ---- replay

Result<wire::Record> DecodeRecordOfAnyLayout(const State& state, std::string_view bytes) {
  if (!IsOldRecord(bytes)) return wire::Decode<wire::Record>(bytes);
  MR_ASSIGN_OR_RETURN(wire::Record record, DecodeOldRecord(bytes));
  std::visit(Completer(state), record.body);
  return record;
}

Status Replay(State& state, const wire::Record& record) {
  MR_RETURN_IF_ERROR(Validate(state, record));
  Apply(state, record);
  PackEndedJobs(state, 1);
  return {};
}

// A snapshot of layout 1 has a placeholder without sizes for each lost map output. Today's rules
// count only a map's first output, so the sizes are taken from its replacement.
void CountReplacedOutput(State& state, const wire::MapCompleted& map) {
  if (!state.At(map.attempt.task).output_lost) return;
  state.At(map.attempt.task.job)
      .partitions.Add(map.result.partition_bytes.Values(), map.result.partition_records.Values());
}

bool HasOldState(std::string_view bytes) {
  const auto records = RecordsOfState(bytes);
  return records && std::any_of(records->begin(), records->end(), IsOldRecord);
}

Result<State> DecodeOldState(std::string_view bytes) {
  MR_ASSIGN_OR_RETURN(const std::vector<std::string_view> records, RecordsOfState(bytes));
  State state;
  for (const std::string_view encoded : records) {
    MR_ASSIGN_OR_RETURN(const wire::Record record, DecodeRecordOfAnyLayout(state, encoded));
    // Jobs between this one and the one before have been forgotten.
    const auto* job = std::get_if<wire::JobSubmitted>(&record.body);
    if (job != nullptr && job->job.value > state.last_job) state.last_job = job->job.value - 1;
    MR_RETURN_IF_ERROR(Replay(state, record));
    if (const auto* map = std::get_if<wire::MapCompleted>(&record.body))
      CountReplacedOutput(state, *map);
  }
  std::memcpy(&state.last_job, bytes.data(), sizeof state.last_job);
  return state;
}

// Returns the state that a coordinator loads from the converted snapshot.
Result<State> ConvertSnapshot(std::string& snapshot) {
  MR_ASSIGN_OR_RETURN(const ReplicaSnapshot parts, DecodeReplicaSnapshot(snapshot));
  MR_ASSIGN_OR_RETURN(const std::string state, ConvertState(parts.state));
  snapshot = EncodeReplicaSnapshot(parts.members, state);
  return DecodeState(state);
}

// `command`: the payload of `entry`, or the whole command that it completes.
Status ConvertEntry(State& state, const raft::Entry& command, raft::Entry& entry) {
  MR_ASSIGN_OR_RETURN(const wire::Record record, DecodeRecordOfAnyLayout(state, command.payload));
  if (IsOldRecord(command.payload)) {
    // A record of layout 1 is never split, and it stays one entry however large it is.
    if (&command != &entry) return Fail(ErrorCode::kDataLoss, "a record of layout 1 is in parts");
    entry.payload = wire::Encode(record);
  }
  return Replay(state, record);
}

}  // namespace

Result<std::vector<std::string_view>> RecordsOfState(std::string_view state) {
  if (state.size() < sizeof(uint64_t))
    return Fail(ErrorCode::kDataLoss, "the snapshot has no header");
  state.remove_prefix(sizeof(uint64_t));
  std::vector<std::string_view> records;
  while (!state.empty()) {
    uint32_t size = 0;
    if (state.size() >= sizeof size) std::memcpy(&size, state.data(), sizeof size);
    if (state.size() < sizeof size + size)
      return Fail(ErrorCode::kDataLoss, "the snapshot ends in the middle of a record");
    records.push_back(state.substr(sizeof size, size));
    state.remove_prefix(sizeof size + size);
  }
  return records;
}

bool HasOldRecords(const raft::Recovered& log) {
  const auto snapshot = DecodeReplicaSnapshot(log.snapshot_bytes);
  if (snapshot && HasOldState(snapshot->state)) return true;
  CommandParts parts;
  return std::any_of(log.entries.begin(), log.entries.end(), [&](const raft::Entry& entry) {
    const raft::Entry* command = parts.Add(entry);
    return command != nullptr && IsOldRecord(command->payload);
  });
}

Result<std::string> ConvertState(std::string_view state) {
  if (!HasOldState(state))
    return DecodeState(state).map([state](const State&) { return std::string(state); });
  return DecodeOldState(state).map(EncodeState);
}

Result<raft::Recovered> ConvertLog(raft::Recovered log) {
  Result<State> state = State();
  if (log.snapshot.index.value > 0) state = ConvertSnapshot(log.snapshot_bytes);
  if (!state) return Fail(ErrorCode::kDataLoss, StrCat("the snapshot: ", state.error().text));
  CommandParts parts;
  for (raft::Entry& entry : log.entries) {
    const raft::Entry* command = parts.Add(entry);
    if (command == nullptr) continue;
    if (const Status converted = ConvertEntry(*state, *command, entry); !converted) {
      return Fail(ErrorCode::kDataLoss,
                  StrCat("entry ", entry.index.value, ": ", converted.error().text));
    }
  }
  return log;
}

}  // namespace mr::coordinator::migration
