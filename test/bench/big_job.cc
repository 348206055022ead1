// big_job STATE_DIR TASKS [REDUCERS [LATER]]: makes a new state directory of a coordinator with
// jobs that never ran. Two have TASKS tasks each: j1 has succeeded, and j2 has done half of its
// maps. Then come LATER jobs of two tasks, which have succeeded, too. Each twenty of them
// are the rounds of one pipeline.
#include <charconv>
#include <cstdint>
#include <iostream>
#include <string>
#include <string_view>

#include "common/base/clock.h"
#include "common/base/strings.h"
#include "common/io/marked_directory.h"
#include "common/options/version.h"
#include "common/output/labels.h"
#include "coordinator/core/state/state.h"
#include "coordinator/replica/group.h"
#include "coordinator/server/state_restore.h"

namespace mr::coordinator {
namespace {

constexpr uint64_t kSplitBytes = 1u << 20;
constexpr uint64_t kOddNumber = 0x9e3779b97f4a7c15;
constexpr uint32_t kSlots = 400;  // tasks that ran at the same time

// Adds records to a state as the coordinator does.
class Writer {
 public:
  explicit Writer(int64_t now_unix_ms) : now_unix_ms_(now_unix_ms) {}

  const State& state() const { return state_; }
  const Status& status() const { return status_; }

  void Add(wire::RecordBody body) {
    const wire::Record record{std::move(body)};
    if (status_) status_ = Validate(state_, record);
    if (status_) Apply(state_, record);
  }

  JobId Submit(const std::string& name, uint32_t maps, uint32_t reducers, Labels labels = {}) {
    wire::JobSubmitted record;
    record.job = {state_.last_job + 1, 4711};
    record.client = 1;
    record.request_id = record.job.value;
    record.unix_ms = BeginOf(0) - 1000;
    record.event = NextEvent();
    wire::JobConfig& config = record.spec.config;
    config.name = name;
    config.user = "ada";
    config.labels = std::move(labels);
    config.code.plugin_sha256 = std::string(64, 'a');
    config.code.plugin_name = "wordcount.so";
    config.code.job_name = "wordcount";
    config.writing.output_dir = StrCat("/data/", name);
    config.shuffle.reducers = reducers;
    config.splits.split_bytes = kSplitBytes;
    record.spec.inputs = {{"/data/in.txt", "", maps * kSplitBytes, 1, wire::Compression::kNone}};
    Add(std::move(record));
    return {state_.last_job, 4711};
  }

  // Every thousandth task has failed once before.
  void Complete(const TaskId& task, uint32_t reducers) {
    AttemptId attempt{task, 0, 1};
    const std::string worker = StrCat("worker-", task.index % kSlots / 8);
    if (task.index % 1000 == 7) {
      wire::Failure failure;
      failure.cause = wire::FailureCause::kException;
      failure.type = "std::runtime_error";
      failure.message = StrCat("record ", task.index, " has no date");
      Add(wire::AttemptFailed{attempt, worker, failure, TimesOf(task).ended_unix_ms, TimesOf(task),
                              NextEvent()});
      ++attempt.number;
    }
    const bool publishes = task.phase == Phase::kReduce || reducers == 0;
    if (publishes) Add(wire::CommitGrantedRecord{attempt, {}});
    const wire::OutputFile file{StrCat("part-", task.index), 5000, 100, task.index};
    if (task.phase == Phase::kReduce) {
      Add(wire::ReduceCommitted{
          attempt, {{file}, {}}, CountersOf(task), TimesOf(task), NextEvent(), worker});
      return;
    }
    wire::MapResult result;
    result.output_bytes = uint64_t{5000} * reducers;
    result.partition_bytes = std::vector<uint64_t>(reducers, 5000);
    result.partition_records = std::vector<uint64_t>(reducers, 100);
    for (uint32_t i = 1; i <= reducers; ++i)  // all different: real ones cannot be compressed
      result.partition_digests.push_back((uint64_t{task.index} * reducers + i) * kOddNumber);
    if (publishes) result.files = {file};
    Add(wire::MapCompleted{
        attempt, {}, std::move(result), CountersOf(task), TimesOf(task), NextEvent(), worker});
  }

  void End(JobId job) {
    Add(wire::JobFinishing{job, true, false, ""});
    wire::JobSummary summary;
    summary.started_unix_ms = BeginOf(0);
    Add(wire::JobEnded{job, now_unix_ms_, "", NextEvent(), std::move(summary)});
  }

 private:
  // The slots work without a break, and the last tasks end now.
  int64_t BeginOf(uint32_t index) const {
    return now_unix_ms_ - 3'600'000 + index / kSlots * 10'000;
  }
  wire::AttemptTimes TimesOf(const TaskId& task) const {
    const int64_t begin = BeginOf(task.index);
    return {begin, begin + 2000 + task.index * int64_t{7919} % 8000, 1500, 50u << 20, {}};
  }
  static wire::Counters CountersOf(const TaskId& task) {
    if (task.phase == Phase::kReduce)
      return {
          {"mr.reduce_input_groups", 90}, {"mr.reduce_input_records", 100}, {"mr.cpu_ms", 1500}};
    return {{"mr.map_input_records", 1000 + task.index},
            {"mr.map_input_bytes", kSplitBytes},
            {"mr.map_output_records", 9000},
            {"mr.map_output_bytes", 90'000},
            {"mr.combine_input_records", 9000},
            {"mr.combine_output_records", 1000},
            {"mr.map_materialized_bytes", 50'000},
            {"mr.cpu_ms", 1500}};
  }
  wire::EventNumber NextEvent() { return {1, ++events_}; }

  const int64_t now_unix_ms_;
  State state_;
  Status status_;
  uint64_t events_ = 0;
};

// Adds a job that has succeeded.
void AddEnded(Writer& writer, const std::string& name, uint32_t maps, uint32_t reducers,
              Labels labels = {}) {
  const JobId job = writer.Submit(name, maps, reducers, std::move(labels));
  for (uint32_t i = 0; i < maps; ++i) writer.Complete({job, Phase::kMap, i}, reducers);
  for (uint32_t i = 0; i < reducers; ++i) writer.Complete({job, Phase::kReduce, i}, reducers);
  writer.End(job);
}

Status Write(const std::string& state_dir, uint32_t tasks, uint32_t reducers, uint32_t later) {
  const int64_t now_unix_ms = SystemClock().Read().unix_ms;
  Writer writer(now_unix_ms);
  writer.Add(wire::PluginStored{std::string(64, 'a'), 1});
  AddEnded(writer, "ended", tasks - reducers, reducers);
  // Without reduces, its maps need no worker that has their output.
  const JobId running = writer.Submit("running", tasks, 0);
  for (uint32_t i = 0; i < tasks / 2; ++i) writer.Complete({running, Phase::kMap, i}, 0);
  for (uint32_t i = 0; i < later; ++i) {
    AddEnded(writer, StrCat("later-", i), 1, 1,
             {{kPipelineLabel, StrCat("/data/loop-", i / 20)},
              {kPipelineNameLabel, "loop"},
              {kStageLabel, "step"},
              {kRoundLabel, StrCat(i % 20 + 1)}});
  }
  MR_RETURN_IF_ERROR(writer.status());
  const RestoredState state{{}, {{1}, {1}}, EncodeReplicaSnapshot("", EncodeState(writer.state()))};
  MR_RETURN_IF_ERROR(
      ClaimDirectory(PosixEnv(), state_dir, kStateMark, ProgramVersion(), Keep::kDurable));
  return InstallState(PosixEnv(), state_dir, state, now_unix_ms).map([](const auto&) {});
}

uint32_t NumberOf(std::string_view text) {
  uint32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

}  // namespace
}  // namespace mr::coordinator

int main(int argc, char** argv) {
  const uint32_t tasks = argc >= 3 ? mr::coordinator::NumberOf(argv[2]) : 0;
  const uint32_t reducers = argc >= 4 ? mr::coordinator::NumberOf(argv[3]) : 10;
  const uint32_t later = argc >= 5 ? mr::coordinator::NumberOf(argv[4]) : 0;
  if (argc < 3 || argc > 5 || reducers == 0 || tasks <= reducers) {
    std::cerr << "usage: big_job STATE_DIR TASKS [REDUCERS [LATER]]\n";
    return 2;
  }
  if (const mr::Status written = mr::coordinator::Write(argv[1], tasks, reducers, later);
      !written) {
    std::cerr << written.error().text << "\n";
    return 1;
  }
  return 0;
}
