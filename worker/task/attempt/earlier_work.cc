#include "worker/task/attempt/earlier_work.h"

#include <string>
#include <utility>
#include <variant>

#include "common/base/strings.h"
#include "common/io/wait_meter.h"
#include "common/output/kept_work.h"
#include "common/output/side_stamp.h"
#include "worker/output/kept_results.h"
#include "worker/run/map_result.h"
#include "worker/shuffle/run_files.h"
#include "worker/task/attempt/job_user.h"

namespace mr::worker {
namespace {

// Takes over the output of a finished map of an earlier job, if it is still here unchanged. The
// file stays on its disk, even if this attempt was assigned another one.
std::optional<wire::MapResult> TakeOverRun(Env& env, const wire::TaskHello& hello,
                                           const AttemptContext& context,
                                           const wire::EarlierOutput& earlier) {
  const Result<OpenRun> run = OpenRunFile(env, OutputFoldersOf(hello), earlier.attempt);
  if (!run) return std::nullopt;
  wire::MapResult result = earlier.result;
  if (!run->index.is_merged() && run->index.file_bytes() != result.output_bytes)
    return std::nullopt;
  if (result.banded_partitions > 0) {  // only the file knows the size of each partition
    const auto extents = run->index.ReadExtents(*run->file, run->place);
    if (!extents || extents->size() != result.banded_partitions) return std::nullopt;
    SetPartitions(*extents, result);
  }
  const std::string& path = run->file->path();
  if (!env.RenameNoReplace(path, RunFilePath(ParentPath(path), context.assignment.attempt)))
    return std::nullopt;
  return result;
}

// `mrsubmit set` may have replaced the plugin that the job's recipe names.
bool SharesKeptWork(const wire::Assignment& assignment) {
  const wire::JobConfig& config = assignment.config;
  return !config.plan.kept_name.empty() && config.code.plugin_sha256 == config.plan.kept_plugin &&
         std::holds_alternative<wire::MapWork>(assignment.work);
}

void CountAsReused(const wire::EarlierOutput& earlier, AttemptContext& context) {
  context.counters = earlier.counters;
  context.counters["mr.reused_map_tasks"] = 1;
  context.log(MR_LOG_INFO, StrCat("taking over the output of ", ToString(earlier.attempt)));
}

}  // namespace

Attempted<std::optional<wire::MapResult>> AdoptEarlierWork(Env& env, const wire::TaskHello& hello,
                                                           AttemptContext& context) {
  const wire::Assignment& assignment = context.assignment;
  if (assignment.earlier) {
    std::optional<wire::MapResult> taken = TakeOverRun(env, hello, context, *assignment.earlier);
    if (taken) CountAsReused(*assignment.earlier, context);
    return taken;
  }
  if (!SharesKeptWork(assignment)) return std::nullopt;
  std::optional<wire::EarlierOutput> kept =
      FindKeptResult(context.outputs(), assignment, [&context] { context.black_box.Beat(); });
  if (!kept) return std::nullopt;
  if (const Status granted = context.wait_for_commit(); !granted)
    return tl::unexpected(FailureOf(granted.error()));
  if (const Status prepared = PrepareForKeptFiles(context.outputs(), assignment); !prepared)
    return tl::unexpected(FailureOfOutput(prepared.error()));
  CountAsReused(*kept, context);
  return std::optional(std::move(kept->result));
}

Status KeepForLaterJobs(AttemptContext& context, wire::MapResult& result) {
  const wire::Assignment& assignment = context.assignment;
  if (assignment.config.plan.kept_name.empty()) return {};
  const WaitScope keeping(WaitKind::kOutput);
  MR_RETURN_IF_ERROR(KeepFiles(context.outputs(), assignment, result));
  // The task may have read a side file that has changed since the submission.
  if (!SharesKeptWork(assignment) || !CheckSideStamp(context.env, assignment.config)) return {};
  const Status offered =
      KeepResult(context.outputs(), assignment, {assignment.attempt, result, context.counters});
  if (!offered)  // this job does not need it
    context.log(MR_LOG_WARNING,
                StrCat("a later job cannot reuse this task: ", offered.error().text));
  return {};
}

void RemoveStaleWork(const AttemptContext& context) {
  const wire::JobConfig& config = context.assignment.config;
  if (config.plan.kept_name.empty()) return;
  [[maybe_unused]] const Status removed =
      RemoveOtherKeptWork(context.outputs(), config.writing.output_dir,
                          context.assignment.attempt.task.job.nonce, config.plan.kept_name);
}

}  // namespace mr::worker
