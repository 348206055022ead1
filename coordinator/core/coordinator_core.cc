#include "coordinator/core/coordinator_core.h"

#include <algorithm>
#include <optional>
#include <set>
#include <variant>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "coordinator/core/requests/permit.h"
#include "coordinator/core/requests/trail.h"

namespace mr::coordinator {
namespace {

// Requests that are valid only for the epoch in which the worker registered.
bool NeedsEpoch(const wire::RequestBody& body) {
  return std::holds_alternative<wire::WorkRequest>(body) ||
         std::holds_alternative<wire::ReportRequest>(body);
}

// Takeovers are so quick that any delay looks like a straggler, but a backup would run the map.
bool AwaitsTakeover(const CoreContext& core, const JobRun& run) {
  if (core.takeovers.CountFor(run.id) == 0) return false;
  return std::ranges::any_of(run.pool.running_tasks(), [&](const TaskId& task) {
    return core.takeovers.SourceOf(task) != nullptr &&
           core.now.mono < run.pool.At(task).attempts.back().assigned_at + Takeovers::kPatience;
  });
}

// Packing a block takes about a millisecond.
constexpr size_t kBlocksPerTick = 4;

}  // namespace

CoordinatorCore::CoordinatorCore(CoreOptions options, Now now, State recovered)
    : core_(std::move(options), now, std::move(recovered)), last_tick_(now.mono) {}

void CoordinatorCore::SetLimits(const CoreOptions& options) {
  core_.options.others_submit = options.others_submit;
  core_.options.view_logs = options.view_logs;
  core_.options.max_jobs = options.max_jobs;
  core_.options.history = options.history;
  core_.options.state_memory = options.state_memory;
  core_.options.active_memory = options.active_memory;
  core_.options.history_age = options.history_age;
  core_.options.forget_workers = options.forget_workers;
  core_.options.scheduling = options.scheduling;
  core_.options.user_weights = options.user_weights;
  core_.options.max_jobs_per_user = options.max_jobs_per_user;
  core_.options.max_slots_per_user = options.max_slots_per_user;
  ++core_.supply;
}

void CoordinatorCore::ExpectWorkers(uint32_t count) {
  core_.options.expected_workers = count;
  core_.recovery.CountWorkers(core_.workers.alive_count(), count, core_.now.mono);
}

Actions CoordinatorCore::Step(Now now, const Event& event) {
  CHECK(now.mono >= core_.now.mono) << "time goes backwards";
  core_.now = now;
  core_.actions = {};
  std::visit([this](const auto& happened) { On(happened); }, event);
  AddTrail(event, core_.actions);
  CHECK_EQ(core_.runs.size(), core_.state().jobs.size()) << "each job has one run";
  lifecycle_.ExpireHistory();
  outputs_.ReviewCopies();
  // A step that refuses a request must not change the state.
  const std::vector<Reply>& replies = core_.actions.replies;
  if (replies.empty() || !std::holds_alternative<wire::ErrorResponse>(replies.back().response.body))
    balancer_.ReviewJobs();
  scheduler_.Schedule();
  DCHECK(core_.ask_again.empty()) << "a worker that has freed a slot was not offered a task";
  sessions_.TellSources();
  clients_.AnswerWatches();
  core_.actions.next_deadline = NextDeadline();
  return std::exchange(core_.actions, {});
}

void CoordinatorCore::On(const RequestReceived& event) {
  const wire::Request& request = event.request;
  const CoreOptions& options = core_.options;
  const Asker asker{event.token,     request.client, request.request_id,
                    event.principal, event.address,  request.minor};
  if (const Status allowed =
          Permit(event.principal, request.body, core_.state(), options.view_logs);
      !allowed)
    return core_.AnswerError(asker, allowed.error());
  if (const Status works = wire::CheckSender(request.protocol, request.minor); !works)
    return core_.AnswerError(asker, works.error());
  if (!request.cluster.empty() && !options.cluster.empty() && request.cluster != options.cluster) {
    return core_.AnswerError(
        asker, {ErrorCode::kInvalidArgument,
                StrCat("this is cluster '", options.cluster, "', not '", Printable(request.cluster),
                       "'; check the coordinator's address")});
  }
  if (NeedsEpoch(request.body) && request.epoch != 0 && request.epoch != options.epoch) {
    return core_.AnswerError(asker, {ErrorCode::kFenced, options.succession + "; register again"});
  }
  // This may be a repeated request, and the job may have run to its end. It would get the same id
  // again, and its tasks would find their output complete.
  const auto* submission = std::get_if<wire::SubmitJobRequest>(&request.body);
  if (options.forgets && submission != nullptr && !submission->dry_run && request.epoch != 0 &&
      request.epoch != options.epoch) {
    return core_.AnswerError(
        asker, {ErrorCode::kUnavailable,
                "the coordinator was restarted without its state during the submission, so the job "
                "may have run. Check its output directory, then submit again"});
  }
  std::visit(
      [&](const auto& body) {
        if constexpr (requires { sessions_.Handle(asker, body); })
          sessions_.Handle(asker, body);
        else
          clients_.Handle(asker, body);
      },
      request.body);
  // Fast tasks can report many times the limit between two ticks.
  if (std::holds_alternative<wire::ReportRequest>(request.body)) lifecycle_.EnforceReportedBytes();
}

void CoordinatorCore::On(const BlobStored& event) {
  const State& state = core_.state();
  core_.plugins.Uploaded(event.sha256, core_.now.mono);
  if (state.HasPlugin(event.sha256)) return;
  core_.Commit(wire::PluginStored{event.sha256, event.size_bytes, event.owner});
  // Members of every release require an entry for the plugin of each job in the history.
  for (const std::string& sha256 : core_.plugins.FindEvictions(state, event.sha256)) {
    core_.Commit(wire::PluginStored{sha256, /*size_bytes=*/0, event.owner});
    core_.actions.removed_plugins.push_back(sha256);
  }
  for (const std::string& sha256 : core_.plugins.FindUnused(state, core_.now.mono)) {
    if (!state.HasPlugin(sha256)) core_.Commit(wire::PluginRemoved{sha256});
  }
}

void CoordinatorCore::On(const StopAsked&) {
  const Error error{
      ErrorCode::kUnavailable,
      "the coordinator is shutting down; jobs in its --state-dir continue after a restart"};
  for (Worker& worker : core_.workers.workers()) {
    sessions_.TellEndedJobs(worker);
    core_.AnswerHeld(worker, wire::ErrorResponse{error.code, error.text});
  }
  clients_.AnswerAllWatches(error);
  core_.actions.stop = true;
}

void CoordinatorCore::On(const VersionAgreed& event) {
  if (event.minor > core_.state().minor) core_.Commit(wire::VersionRaised{event.minor});
}

// ---- time passes --------------------------------------------------------------------------------

void CoordinatorCore::On(const Tick&) {
  ForgiveStall();
  sessions_.ExpireLeases();
  sessions_.WithdrawUnanswered();
  sessions_.ForgetLost();
  clients_.KillUntied();
  clients_.RemoveStaleUploads();
  lifecycle_.EndRecovery();
  lifecycle_.EndComparisons(core_.comparisons.Overdue(core_.workers, core_.now.mono));
  lifecycle_.ReviewQuarantines();
  sessions_.QuarantineUnresponsive();
  lifecycle_.EnforceScratchSpace();
  lifecycle_.EnforceReportedBytes();
  LookAfterJobs();
  PackHistory();
  for (const AttemptId& guest : scheduler_.MakeRoom())
    lifecycle_.Abort(guest, "preempted by a task that does not wait for maps");
  outputs_.DropExpired();
  sessions_.ReleaseHeld();
  WatchIdle();
  sessions_.UpdateDeadline();
}

// After a stall (suspended or starved), reports of workers and clients may still be queued.
void CoordinatorCore::ForgiveStall() {
  const Time last = std::exchange(last_tick_, core_.now.mono);
  const Duration half = core_.options.lease / 2;
  if (core_.now.mono - last <= half) return;
  sessions_.ExtendLeases(half);
  clients_.ExtendTies(half);
  core_.recovery.ForgiveStall(last, core_.now.mono + half);
  for (const JobId job : core_.active) core_.AwaitKeptOutputs(job);
}

void CoordinatorCore::LookAfterJobs() {
  const Time now = core_.now.mono;
  const bool others = core_.workers.alive_count() > 1;
  std::vector<JobId> overdue;
  for (const JobId id : core_.active) {
    JobRun& run = core_.RunOf(id);
    run.pool.ReleaseDelayed(now);
    const bool possible = others && !core_.recovery.Awaits(id) && !AwaitsTakeover(core_, run);
    if (core_.backups.Look(core_.JobOf(id), run, core_.suspects, possible, now,
                           core_.options.heartbeat))
      scheduler_.OfferAgain(id);
    lifecycle_.PreemptStalledGuess(id);
    lifecycle_.CommitIfQuiet(run);
    lifecycle_.CleanUpIfQuiet(run);
    if (run.finish_by && *run.finish_by <= now) overdue.push_back(id);
  }
  for (const JobId id : overdue) lifecycle_.EndUncleaned(id, "no worker cleaned up in time");
}

// Also packs again what clients have asked for since the last tick.
void CoordinatorCore::PackHistory() {
  size_t left = kBlocksPerTick - PackEndedJobs(core_.state(), kBlocksPerTick);
  for (const auto& [id, run] : core_.runs) {
    if (left == 0) return;
    if (!core_.active.contains(id)) left -= run.pool.PackTasks(left);
  }
}

void CoordinatorCore::WatchIdle() {
  const CoreOptions& options = core_.options;
  const Time now = core_.now.mono;
  if (!options.exit_when_idle) return;
  if (!core_.leave_by) {
    if (!core_.active.empty() || now < core_.idle_since + *options.exit_when_idle) return;
    core_.leave_by = now + options.leave_timeout;
  }
  DCHECK(core_.active.empty()) << "no job may start while workers are asked to exit";
  bool all_gone = true;
  for (Worker& worker : core_.workers.workers()) {
    if (worker.held) {
      core_.AnswerHeld(worker, wire::WorkVerdict::kLeave);
      worker.told_to_leave = true;
      ++core_.supply;
    }
    // The answer may have been lost. A worker that still reports gets it again.
    if (worker.alive && (!worker.told_to_leave || !core_.IsSilent(worker))) all_gone = false;
  }
  if (all_gone || now >= *core_.leave_by) core_.actions.stop = true;
}

Time CoordinatorCore::NextDeadline() const {
  const CoreOptions& options = core_.options;
  const Duration tick = std::clamp<Duration>(options.lease / 4, std::chrono::milliseconds(20),
                                             std::chrono::seconds(1));
  // Not from now: requests would put the tick off, and ForgiveStall() would take that for a stall.
  Time next = last_tick_ + tick;
  const auto consider = [&next](Time time) { next = std::min(next, time); };
  consider(sessions_.next_deadline());
  consider(clients_.next_deadline());
  for (const JobId id : core_.active) {
    const JobRun& run = core_.RunOf(id);
    if (run.finish_by) consider(*run.finish_by);
    if (run.tied_until && core_.JobOf(id).stage == JobStage::kActive) consider(*run.tied_until);
    if (const auto deadline = run.pool.next_deadline()) consider(*deadline);
    // Only a review lets idle workers take the reduces of other homes.
    const Balance& balance = run.balance;
    if (balance.keeps_homes && balance.maps_were_done && balance.next_review > core_.now.mono)
      consider(balance.next_review);
  }
  consider(core_.backups.next_deadline());
  consider(core_.sources.next_deadline());
  consider(core_.recovery.next_deadline());
  if (core_.leave_by) consider(*core_.leave_by);
  if (options.exit_when_idle && !core_.leave_by && core_.active.empty())
    consider(core_.idle_since + *options.exit_when_idle);
  return std::max(next, core_.now.mono);
}

}  // namespace mr::coordinator
