// Keeps the result of a finished task for later jobs, and finds it again
// (common/output/kept_work.h). Kept files are deferred: only a finish task publishes them.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "common/io/env.h"
#include "common/wire/job.h"

namespace mr::worker {

// Describes the job in its directory, unless another task has. Call it after claiming the output.
Status NoteJob(Env& env, const wire::Assignment& assignment);

// For a job with a PlanResults::kept_name: moves the files of a granted attempt out of the job's
// directory, and changes `result` to match.
Status KeepFiles(Env& env, const wire::Assignment& assignment, wire::MapResult& result);
// Records the result of a task that has published or kept its files. `maps_digest`: of a reduce.
Status KeepResult(Env& env, const wire::Assignment& assignment, const wire::EarlierOutput& kept,
                  uint64_t maps_digest);

// The result that an earlier job has kept for exactly this task, if all its files are intact.
// Reads them to find out, and calls `on_progress` meanwhile. For a reduce that has a kept result,
// `await_digest` must return ReduceWork::maps_digest once all maps are done.
std::optional<wire::EarlierOutput> FindKeptResult(Env& env, const wire::Assignment& assignment,
                                                  const std::function<uint64_t()>& await_digest,
                                                  const std::function<void()>& on_progress);
// Creates the directories that the finish task expects. Call it before reporting a kept result.
Status PrepareForKeptFiles(Env& env, const wire::Assignment& assignment);

// For the finish task in a file system: moves the directories with kept `files` into that of the
// job. They are then deferred files like any others. Idempotent.
Status TakeKeptFiles(Env& env, JobId job, const wire::JobConfig& config,
                     const std::vector<wire::OutputFile>& files);

}  // namespace mr::worker
