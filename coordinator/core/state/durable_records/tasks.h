// Records of tasks: attempts that fail, may publish, win, or lose their output.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "common/wire/bands.h"
#include "coordinator/core/state/durable_records/copies.h"
#include "coordinator/core/state/durable_records/deaths.h"
#include "coordinator/core/state/durable_records/rules.h"

namespace mr::coordinator {

template <>
struct Rules<wire::AttemptFailed> {
  static Status Validate(const State& state, const wire::AttemptFailed& record) {
    MR_ASSIGN_OR_RETURN(const TaskEntry* task, OpenTask(state, record.attempt));
    const auto same = [&](const FailedAttempt& failed) { return failed.attempt == record.attempt; };
    if (std::any_of(task->failures.begin(), task->failures.end(), same)) {
      return Refuse(StrCat(ToString(record.attempt), " failed twice"));
    }
    return {};
  }
  static void Apply(State& state, const wire::AttemptFailed& record) {
    state.At(record.attempt.task)
        .failures.push_back({record.attempt, record.worker_name, record.failure, record.unix_ms,
                             record.times, record.event});
  }
  static std::string Describe(const wire::AttemptFailed& record) {
    return StrCat("AttemptFailed ", ToString(record.attempt), " on ", record.worker_name, ": ",
                  record.failure.message);
  }
  static void Save(const JobEntry& job, const TaskId& id, SnapshotWriter& snapshot) {
    for (const FailedAttempt& failed : job.At(id).failures)
      snapshot.Add(wire::AttemptFailed{failed.attempt, failed.worker_name, failed.failure,
                                       failed.unix_ms, failed.times, failed.event});
  }
};

template <>
struct Rules<wire::TaskGivenUp> {
  static Status Validate(const State& state, const wire::TaskGivenUp& record) {
    MR_ASSIGN_OR_RETURN(const JobEntry* job, FindIn(state, record.task.job, JobStage::kActive));
    if (!job->CanGiveUp(record.task))
      return Refuse(StrCat(ToString(record.task), " is given up, which its job does not allow"));
    return {};
  }
  static void Apply(State& state, const wire::TaskGivenUp& record) {
    JobEntry& job = state.At(record.task.job);
    job.At(record.task).given_up = true;
    ForgetDeathsOf(state, record.task);
    ++(record.task.phase == Phase::kMap ? job.maps_given_up : job.reduces_given_up);
  }
  static std::string Describe(const wire::TaskGivenUp& record) {
    return StrCat("TaskGivenUp ", ToString(record.task));
  }
  static void Save(const JobEntry& job, const TaskId& id, SnapshotWriter& snapshot) {
    if (job.At(id).given_up) snapshot.Add(wire::TaskGivenUp{id});
  }
};

template <>
struct Rules<wire::CommitGrantedRecord> {
  static Status Validate(const State& state, const wire::CommitGrantedRecord& record) {
    MR_ASSIGN_OR_RETURN(const TaskEntry* task, OpenTask(state, record.attempt));
    if (!state.At(record.attempt.task.job).publishes(record.attempt.task.phase)) {
      return Refuse(StrCat(ToString(record.attempt), " publishes nothing"));
    }
    if (state.At(record.attempt.task.job).HadOtherPartitions(record.attempt))
      return Refuse(StrCat(ToString(record.attempt), " began before its task was divided"));
    if (task->granted) return Refuse(StrCat(ToString(*task->granted), " holds the grant already"));
    return {};
  }
  static void Apply(State& state, const wire::CommitGrantedRecord& record) {
    state.At(record.attempt.task).granted = record.attempt;
  }
  static std::string Describe(const wire::CommitGrantedRecord& record) {
    return StrCat("CommitGranted ", ToString(record.attempt), " at ", ToString(record.worker));
  }
  static void Save(const JobEntry& job, const TaskId& id, SnapshotWriter& snapshot) {
    const TaskEntry& task = job.At(id);
    if (task.granted) snapshot.Add(wire::CommitGrantedRecord{*task.granted, {}});
  }
};

template <>
struct Rules<wire::CommitRevoked> {
  static Status Validate(const State& state, const wire::CommitRevoked& record) {
    MR_ASSIGN_OR_RETURN(const TaskEntry* task, OpenTask(state, record.attempt));
    return RequireGrant(*task, record.attempt);
  }
  static void Apply(State& state, const wire::CommitRevoked& record) {
    state.At(record.attempt.task).granted.reset();
  }
  static std::string Describe(const wire::CommitRevoked& record) {
    return StrCat("CommitRevoked ", ToString(record.attempt));
  }
};

template <>
struct Rules<wire::MapCompleted> {
  static Status Validate(const State& state, const wire::MapCompleted& record) {
    if (record.attempt.task.phase != Phase::kMap)
      return Refuse("a map completion names a task that is not a map");
    MR_ASSIGN_OR_RETURN(const TaskEntry* task, OpenTask(state, record.attempt));
    const JobEntry& job = state.At(record.attempt.task.job);
    if (job.map_only()) return RequireGrant(*task, record.attempt);
    if (const size_t count = wire::PartitionCount(record.result); count != job.partition_count()) {
      return Refuse(StrCat(ToString(record.attempt), " wrote ", count, " partitions instead of ",
                           job.partition_count()));
    }
    return {};
  }
  static void Apply(State& state, const wire::MapCompleted& record) {
    TaskEntry& task = state.At(record.attempt.task);
    const wire::MapResult& result = record.result;
    const std::vector<uint64_t> bytes = result.partition_bytes.Values();
    const std::vector<uint64_t> records = result.partition_records.Values();
    // Only snapshots have banded results, and PartitionsSummed follows them.
    if (!task.output_lost && result.banded_partitions == 0)
      state.At(record.attempt.task.job).partitions.Add(bytes, records);
    task.completion = Completion{record.attempt,  wire::Banded(result, bytes, records),
                                 record.counters, record.times,
                                 record.event,    record.worker_name};
    task.completion->PackCounters();
    task.lost.clear();
    ForgetDeathsOf(state, record.attempt.task);
    ++state.At(record.attempt.task.job).maps_completed;
  }
  static std::string Describe(const wire::MapCompleted& record) {
    return StrCat("MapCompleted ", ToString(record.attempt), " by ", ToString(record.worker));
  }
  static void Save(const JobEntry& job, const TaskId& id, SnapshotWriter& snapshot) {
    const TaskEntry& task = job.At(id);
    if (task.completion && id.phase == Phase::kMap) snapshot.AddMapCompleted(*task.completion);
  }
};

template <>
struct Rules<wire::PartitionsSummed> {
  static Status Validate(const State& state, const wire::PartitionsSummed& record) {
    MR_ASSIGN_OR_RETURN(const JobEntry* job, FindIn(state, record.job, JobStage::kActive));
    if (record.bytes.size() != job->partitions.bytes.size() ||
        record.records.size() != job->partitions.bytes.size())
      return Refuse(StrCat("the sums of ", ToString(record.job), " do not match its partitions"));
    return {};
  }
  static void Apply(State& state, const wire::PartitionsSummed& record) {
    PartitionSums& sums = state.At(record.job).partitions;
    sums = PartitionSums(record.bytes.size());
    sums.Add(record.bytes, record.records);
  }
  static std::string Describe(const wire::PartitionsSummed& record) {
    return StrCat("PartitionsSummed ", ToString(record.job));
  }
  // After the records of the job's maps.
  static void Save(const JobEntry& job, SnapshotWriter& snapshot) {
    if (job.reduces.empty()) return;
    snapshot.Add(wire::PartitionsSummed{job.id, job.partitions.bytes, job.partitions.records});
  }
};

template <>
struct Rules<wire::MapOutputLost> {
  static Status Validate(const State& state, const wire::MapOutputLost& record) {
    MR_ASSIGN_OR_RETURN(const JobEntry* job,
                        FindIn(state, record.attempt.task.job, JobStage::kActive));
    const TaskEntry* task = job->Find(record.attempt.task);
    if (task == nullptr || record.attempt.task.phase != Phase::kMap || job->map_only()) {
      return Refuse(StrCat(ToString(record.attempt), " has no map output to lose"));
    }
    if (!task->completion || task->completion->attempt != record.attempt) {
      return Refuse(StrCat(ToString(record.attempt), " lost an output that is not the task's"));
    }
    if (!task->copy.empty()) return Refuse(StrCat(ToString(record.attempt), " still has a copy"));
    return {};
  }
  static void Apply(State& state, const wire::MapOutputLost& record) {
    TaskEntry& task = state.At(record.attempt.task);
    task.lost.assign(1, std::move(*task.completion));
    task.completion.reset();
    task.output_lost = true;
    --state.At(record.attempt.task.job).maps_completed;
  }
  static std::string Describe(const wire::MapOutputLost& record) {
    return StrCat("MapOutputLost ", ToString(record.attempt), ": ", record.reason);
  }
  // Preceded by the completion of the lost output.
  static void Save(const JobEntry& job, const TaskId& id, SnapshotWriter& snapshot) {
    const TaskEntry& task = job.At(id);
    if (!task.lost.empty()) {
      const Completion& lost = task.lost.front();
      snapshot.AddMapCompleted(lost);
      snapshot.Add(wire::MapOutputLost{lost.attempt, {}});
    } else if (task.output_lost) {
      // It no longer matters which output it was.
      wire::MapResult lost;
      lost.partition_bytes = std::vector<uint64_t>(job.partition_count());
      snapshot.Add(wire::MapCompleted{{id, 0, 0}, {}, wire::Banded(lost), {}, {}});
      snapshot.Add(wire::MapOutputLost{{id, 0, 0}, {}});
    }
  }
};

// Snapshots do not need this record.
template <>
struct Rules<wire::MapDiscarded> {
  static Status Validate(const State& state, const wire::MapDiscarded& record) {
    MR_ASSIGN_OR_RETURN(const JobEntry* job, FindIn(state, record.task.job, JobStage::kActive));
    if (!job->spec.config.plan.split_csv || record.task.phase != Phase::kMap ||
        job->Find(record.task) == nullptr)
      return Refuse(StrCat(ToString(record.task), " is discarded, but guesses no row"));
    return {};
  }
  static void Apply(State& state, const wire::MapDiscarded& record) {
    JobEntry& job = state.At(record.task.job);
    TaskEntry& task = job.At(record.task);
    if (const wire::MapResult* result = task.LatestMapResult()) job.partitions.Subtract(*result);
    if (task.completion) {
      --job.maps_completed;
      task.granted.reset();
    }
    task.completion.reset();
    task.lost.clear();
    task.output_lost = false;
    ForgetCopy(job, task);
    ForgetDeathsOf(state, record.task);
  }
  static std::string Describe(const wire::MapDiscarded& record) {
    return StrCat("MapDiscarded ", ToString(record.task));
  }
};

template <>
struct Rules<wire::ReduceCommitted> {
  static Status Validate(const State& state, const wire::ReduceCommitted& record) {
    if (record.attempt.task.phase != Phase::kReduce)
      return Refuse("a reduce commit names a task that is not a reduce");
    MR_ASSIGN_OR_RETURN(const TaskEntry* task, OpenTask(state, record.attempt));
    return RequireGrant(*task, record.attempt);
  }
  static void Apply(State& state, const wire::ReduceCommitted& record) {
    state.At(record.attempt.task).completion =
        Completion{record.attempt, record.result, record.counters,
                   record.times,   record.event,  record.worker_name};
    state.At(record.attempt.task).completion->PackCounters();
    ForgetDeathsOf(state, record.attempt.task);
    ++state.At(record.attempt.task.job).reduces_completed;
  }
  static std::string Describe(const wire::ReduceCommitted& record) {
    return StrCat("ReduceCommitted ", ToString(record.attempt));
  }
  static void Save(const JobEntry& job, const TaskId& id, SnapshotWriter& snapshot) {
    const TaskEntry& task = job.At(id);
    if (!task.completion || id.phase != Phase::kReduce) return;
    const Completion& won = *task.completion;
    snapshot.Add(wire::ReduceCommitted{won.attempt, std::get<wire::ReduceResult>(won.result),
                                       won.AllCounters(), won.times, won.event, won.worker_name});
  }
};

template <>
struct Rules<wire::ReducesDiscarded> {
  static Status Validate(const State& state, const wire::ReducesDiscarded& record) {
    MR_ASSIGN_OR_RETURN(const JobEntry* job, FindIn(state, record.job, JobStage::kActive));
    for (const uint32_t partition : record.partitions) {
      const TaskId reduce{record.job, Phase::kReduce, partition};
      if (const TaskEntry* task = job->Find(reduce); task == nullptr || !task->granted)
        return Refuse(StrCat(ToString(reduce), " has nothing to discard"));
    }
    return {};
  }
  static void Apply(State& state, const wire::ReducesDiscarded& record) {
    JobEntry& job = state.At(record.job);
    job.reduces_discarded = true;
    for (const uint32_t partition : record.partitions) {
      TaskEntry& task = job.At({record.job, Phase::kReduce, partition});
      if (task.completion) --job.reduces_completed;
      task.completion.reset();
      task.granted.reset();
    }
  }
  static std::string Describe(const wire::ReducesDiscarded& record) {
    return StrCat("ReducesDiscarded ", ToString(record.job), ": ", record.partitions.size());
  }
  static void Save(const JobEntry& job, SnapshotWriter& snapshot) {
    if (job.reduces_discarded) snapshot.Add(wire::ReducesDiscarded{job.id, {}});
  }
};

}  // namespace mr::coordinator
