// Bad records, which tasks skip (--skip-bad-records), and the reports about them. Everything is
// derived from recorded failures, so nothing else has to be durable. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/wire/job.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {

// Of the records that have cost an attempt. The coordinator keeps the failure at each one.
inline constexpr uint32_t kMaxBadRecordsPerJob = 10'000;

struct BadRecords {
  // The task's next attempts skip these. Ordered by discovery.
  std::vector<wire::BadRecord> skip;
  // The task's failures that count against max_attempts.
  std::vector<const FailedAttempt*> charged;
  bool newest_charged = false;  // includes the last failure
  // Another record was bad, but the task may not skip any more.
  bool used_up = false;
  // The last failure is the first at its record, and a second one would let the task skip that.
  bool awaits_second_failure = false;
};

// A record is bad if an attempt reports it with mr::BadRecord, or if two attempts fail at it by an
// exception, a crash, a timeout or the memory limit.
BadRecords FindBadRecords(const wire::FaultPolicy& faults, const TaskEntry& task);

// The number of records that the job's attempts must skip, over all tasks.
uint32_t CountBadRecords(const JobEntry& job);

// The number of different records. A task that reads a file twice skips each bad record twice.
size_t CountPlaces(const std::vector<wire::BadRecord>& skipped);

// Why the task may not skip the record at which it has failed, as the end of a sentence. Empty if
// the job skips no records, or the task has not reached a limit.
std::string WhyNoMoreSkips(const wire::FaultPolicy& faults, const BadRecords& bad);

// Why the job must fail, if the completed tasks of the phase have skipped more than the share that
// it allows. Without a share, only a job with map_batch() has such a limit: it may not skip all of
// its records. Otherwise empty. Call it when the phase is done, so that splits make no difference.
std::string WhyShareIsExceeded(const JobEntry& job, Phase phase);

// Shortens a map's list of skipped records to what the job's finish task has room for, if the job
// may skip any number. `finish_bytes`: what it must take already; see FinishBytesOf().
void FitSkipped(const wire::JobConfig& config, const TaskId& task, uint64_t finish_bytes,
                std::vector<wire::BadRecord>& skipped);

// Records that completed tasks have skipped: as JSON lines, one file per task, and their number.
// If some are not listed, one further line has their number.
std::vector<wire::BadRecordFile> BadRecordFiles(const JobEntry& job);
uint64_t CountSkipped(const JobEntry& job);
uint64_t CountSkipped(const Completion& completion);
// The text of one such file.
std::string BadRecordText(const wire::JobCode& code, const TaskId& task,
                          const Completion& completion);

}  // namespace mr::coordinator
