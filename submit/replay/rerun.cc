#include "submit/replay/rerun.h"

#include <algorithm>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "submit/views/report.h"

namespace mr::submit {
namespace {

constexpr Duration kWorkerPatience = std::chrono::seconds(15);
constexpr Duration kAskAgain = std::chrono::milliseconds(100);

// ---- map outputs that no longer exist

using Sources = std::vector<const wire::TaskSource*>;

uint64_t InputBytes(const Sources& sources) {
  uint64_t bytes = 0;
  for (const wire::TaskSource* source : sources) bytes += source->input_bytes;
  return bytes;
}

// "the outputs of j43-m9 (worker w2) and 3 more map tasks are gone"
std::string MissingText(const Sources& missing) {
  const wire::TaskSource& first = *missing.front();
  const bool one = missing.size() == 1;
  std::string text =
      StrCat(one ? "the output of " : "the outputs of ", ToString(first.output.attempt.task));
  if (!first.worker_name.empty()) text += StrCat(" (worker ", first.worker_name, ")");
  if (!one) text += StrCat(" and ", Counted(missing.size() - 1, "more map task"));
  return StrCat(text, one ? " is gone" : " are gone");
}

// Adds the remedy: "--rebuild runs these 4 map tasks here first (256.0 MiB of input)".
Error CannotGather(const std::string& reason, const Sources& missing) {
  return {ErrorCode::kNotFound,
          StrCat(reason, ". --rebuild runs ",
                 missing.size() == 1 ? std::string("this map task")
                                     : StrCat("these ", FormatCount(missing.size()), " map tasks"),
                 " here first (", FormatSize(InputBytes(missing)), " of input)")};
}

// ---- the segments that a reduce reads

// Copies the segments of `sources` into the capsule of the reduce. The outcome has those that could
// not be copied, and why.
Result<wire::CapsuleOutcome> Collect(const RerunSite& site, std::vector<wire::MapOutput> sources,
                                     Capsule& reduce) {
  if (sources.empty()) return wire::CapsuleOutcome();
  std::get<wire::ReduceWork>(reduce.order.assignment.work).sources = std::move(sources);
  return RunCapsule(site.env, reduce, "collect", TaskOutput::kDropped);
}

// Runs one map again, and keeps only the segment of its output that the reduce reads.
Status Rebuild(const RerunSite& site, const AttemptId& map, Capsule& reduce) {
  MR_ASSIGN_OR_RETURN(const wire::GetTaskResponse task,
                      FetchTask(site.cluster, map.task, map.number));
  if (task.result) {
    const uint64_t bytes = std::get<wire::MapResult>(*task.result).output_bytes;
    MR_RETURN_IF_ERROR(CheckRoom(site.env, reduce.directory, bytes));
  }
  MR_ASSIGN_OR_RETURN(Capsule capsule, MakeWholeCapsule(site, task));
  capsule.order.assignment.attempt = map;  // names the output
  MR_ASSIGN_OR_RETURN(const wire::CapsuleOutcome end,
                      RunCapsule(site.env, capsule, "replay", TaskOutput::kDropped));
  std::optional<wire::Failure> failure = end.outcome.failure;
  if (!failure) {
    reduce.order.map_directories = {JoinPath(capsule.directory, wire::kCapsuleOutDirectory)};
    MR_ASSIGN_OR_RETURN(const wire::CapsuleOutcome copied,
                        Collect(site, {{map, {}, wire::kCapsuleEndpoint}}, reduce));
    failure = copied.outcome.failure;
  }
  if (failure) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("cannot rebuild the output of ", ToString(map.task), ": it failed with ",
                       DescribeFailure(*failure)));
  }
  return site.env.RemoveTree(capsule.directory);
}

Status RebuildAll(const RerunSite& site, const Sources& missing, Capsule& reduce) {
  uint64_t done = 0;
  for (const wire::TaskSource* source : missing) {
    const AttemptId& map = source->output.attempt;
    site.tell(StrCat("running ", ToString(map.task), " again for its output (", FormatSize(done),
                     " of ", FormatSize(InputBytes(missing)), " of input done)"));
    MR_RETURN_IF_ERROR(Rebuild(site, map, reduce));
    done += source->input_bytes;
  }
  return {};
}

}  // namespace

Result<wire::GetTaskResponse> FetchTask(Cluster& cluster, const TaskId& task,
                                        std::optional<uint32_t> attempt) {
  const Time deadline = std::chrono::steady_clock::now() + kWorkerPatience;
  for (;;) {
    MR_ASSIGN_OR_RETURN(wire::GetTaskResponse answer,
                        cluster.Ask<wire::GetTaskResponse>(wire::GetTaskRequest{task, attempt}));
    if (!answer.awaits_workers || std::chrono::steady_clock::now() >= deadline) return answer;
    std::this_thread::sleep_for(kAskAgain);
  }
}

Result<Capsule> MakeWholeCapsule(const RerunSite& site, const wire::GetTaskResponse& task) {
  MR_ASSIGN_OR_RETURN(const std::string plugin,
                      site.cluster.Download(task.assignment.config.code.plugin_sha256));
  wire::CapsuleOrder order = OrderOf(task);
  MR_ASSIGN_OR_RETURN(const auto changes, AdoptInputs(site.env, order.assignment));
  for (const std::string& change : changes)
    site.tell(StrCat(change, ": the record may be a different one"));
  return MakeCapsule(site.env, std::move(order), plugin);
}

Status GatherMaps(const RerunSite& site, const wire::GetTaskResponse& task, bool rebuild,
                  Capsule& capsule) {
  if (task.assignment.attempt.task.phase != Phase::kReduce) return {};
  Sources missing;
  std::vector<wire::MapOutput> remote, all;
  std::set<std::string> directories;
  uint64_t bytes = 0;  // of the copied segments
  for (const wire::TaskSource& source : task.sources) {
    const std::string& endpoint = source.output.endpoint;
    all.push_back({source.output.attempt, source.output.worker, wire::kCapsuleEndpoint});
    if (source.held && endpoint.starts_with('/')) {
      directories.insert(endpoint);
      continue;
    }
    bytes += source.bytes;
    if (source.held)
      remote.push_back(source.output);
    else if (!source.output.copy.empty())  // without an endpoint, only the copy is read
      remote.push_back({source.output.attempt, source.output.worker, "", source.output.copy});
    else
      missing.push_back(&source);
  }
  if (!missing.empty() && !rebuild) return Fail(CannotGather(MissingText(missing), missing));
  MR_RETURN_IF_ERROR(CheckRoom(site.env, capsule.directory, bytes));
  MR_ASSIGN_OR_RETURN(const wire::CapsuleOutcome end, Collect(site, std::move(remote), capsule));
  for (const wire::TaskSource& source : task.sources) {
    if (std::ranges::count(end.missing, source.output.attempt, &wire::MapOutput::attempt) > 0)
      missing.push_back(&source);
  }
  // A worker or a copy should have them, so say what has failed.
  if (!missing.empty() && !rebuild) {
    const std::optional<wire::Failure>& failure = end.outcome.failure;
    return Fail(CannotGather(failure ? failure->message : MissingText(missing), missing));
  }
  MR_RETURN_IF_ERROR(RebuildAll(site, missing, capsule));
  capsule.order.map_directories.assign(directories.begin(), directories.end());
  std::get<wire::ReduceWork>(capsule.order.assignment.work).sources = std::move(all);
  return {};
}

}  // namespace mr::submit
