// The rules for each kind of record, side by side in one struct:
//   Validate   may the record follow this state? The error names the broken rule
//   Apply      changes the state; only for a valid record
//   Describe   one line for logs and scenarios
//   Save       adds the record to a snapshot if the state needs it
// The fields are in common/wire/records.h. A record without rules does not compile.
//
// Pure. Only records.cc includes these headers.
#pragma once

#include <string>
#include <utility>

#include "common/base/result.h"
#include "common/base/strings.h"
#include "common/wire/records.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {

template <class Record>
struct Rules;

// Collects the records of a snapshot, in the order in which they will be applied.
class SnapshotWriter {
 public:
  explicit SnapshotWriter(std::string& out) : out_(out) {}
  void Add(const wire::Record& record);
  void Add(wire::RecordBody body) { Add(wire::Record{std::move(body)}); }
  // A job can have a million of these, and the coordinator answers no requests meanwhile. So the
  // memory of one record is reused.
  void AddMapCompleted(const Completion& won);

 private:
  std::string& out_;
  wire::Record map_completed_{wire::MapCompleted{}};
};

inline tl::unexpected<Error> Refuse(std::string text) {
  return Fail(ErrorCode::kInternal, std::move(text));
}

inline Result<const JobEntry*> FindIn(const State& state, JobId id, JobStage stage) {
  const JobEntry* job = state.Find(id);
  if (job == nullptr)
    return Refuse(StrCat("a record names job ", ToString(id), ", which does not exist"));
  if (job->stage != stage)
    return Refuse(StrCat("a record for job ", ToString(id), " comes in the wrong stage"));
  return job;
}

// The attempt's task, if its job is active and the task has neither been won nor given up.
inline Result<const TaskEntry*> OpenTask(const State& state, const AttemptId& attempt) {
  MR_ASSIGN_OR_RETURN(const JobEntry* job, FindIn(state, attempt.task.job, JobStage::kActive));
  const TaskEntry* task = job->Find(attempt.task);
  if (task == nullptr)
    return Refuse(StrCat("a record names task ", ToString(attempt.task), ", which does not exist"));
  if (task->completion) {
    return Refuse(StrCat("a record for ", ToString(attempt), " comes after ",
                         ToString(task->completion->attempt), " won the task"));
  }
  if (task->given_up)
    return Refuse(StrCat("a record for ", ToString(attempt), " comes after the task was given up"));
  return task;
}

inline Status RequireGrant(const TaskEntry& task, const AttemptId& attempt) {
  if (task.granted != attempt)
    return Refuse(StrCat(ToString(attempt), " does not hold the commit grant"));
  return {};
}

}  // namespace mr::coordinator
