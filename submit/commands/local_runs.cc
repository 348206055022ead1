// How commands find local runs.
#include "common/base/strings.h"
#include "submit/commands/commands.h"

namespace mr::submit {
namespace {

// The coordinator or cluster that the command line names; empty if it names none.
std::string GivenCluster(const Settings& settings) {
  for (const char* option : {"coordinator", "cluster"}) {
    if (settings.IsOnCommandLine(option)) return settings.Get(option);
  }
  return "";
}

// The local run that `name` means, as a run or as one of its tasks; none for jobs of a cluster.
// "last" is the user's newest run, unless the command line names a cluster.
std::optional<JobId> LocalRunNamed(const Invocation& invocation, const std::string& name) {
  const std::string cluster = GivenCluster(invocation.settings);
  // The report of a paused run asks users to resume it through its private coordinator.
  if (cluster.starts_with("ipc://")) return std::nullopt;
  const std::string job = name.substr(0, name.find('-'));
  if (job == "last") {
    if (!cluster.empty()) return std::nullopt;
    const Result<LocalHistory> history = HistoryOf(invocation);
    return history ? history->last() : std::nullopt;
  }
  const Result<JobId> id = ParseJobId(job);
  return id && id->local() ? std::optional(*id) : std::nullopt;
}

}  // namespace

Result<std::unique_ptr<Cluster>> ConnectFor(const Invocation& invocation, const std::string& name) {
  const std::optional<JobId> local = LocalRunNamed(invocation, name);
  if (!local) return Cluster::Connect(invocation.settings);
  if (local->not_kept()) {
    return Fail(ErrorCode::kNotFound,
                StrCat(ToString(*local),
                       " is a local run that was not kept, because mrsubmit could not write to its "
                       "history: 'mrsubmit doctor' says why. Then run the job again"));
  }
  MR_ASSIGN_OR_RETURN(LocalHistory history, HistoryOf(invocation));
  return Cluster::OfLocalRuns(std::move(history));
}

Status RefuseLocalRun(const Invocation& invocation, const std::string& name) {
  const std::optional<JobId> id = LocalRunNamed(invocation, name);
  if (!id) return {};
  MR_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> history, ConnectFor(invocation, name));
  MR_ASSIGN_OR_RETURN(const wire::JobView job, history->Watch(*id, 0, 0));
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(ToString(*id), " is a local run; ",
                     wire::IsEnded(job.state) ? "it has ended" : job.reason));
}

}  // namespace mr::submit
