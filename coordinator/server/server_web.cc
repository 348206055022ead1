// The part of the server that works for the web pages: it passes their requests to the core, and
// publishes snapshots.
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "common/io/process_use.h"
#include "coordinator/server/server.h"

namespace mr::coordinator {
namespace {

constexpr Duration kSnapshotInterval = std::chrono::milliseconds(100);
constexpr Duration kIdleSnapshotInterval = std::chrono::seconds(1);
constexpr Duration kInterestLasts = std::chrono::seconds(10);
constexpr uint32_t kSnapshotJobs = 200;
// The snapshots of a large cluster are less frequent, so that they take 0.5 % of the time.
constexpr int kSnapshotTimesCost = 200;

// The newest jobs and all active ones, newest first.
std::vector<wire::JobView> JobsOfSnapshot(const CoordinatorCore& core, size_t active) {
  wire::ListJobsRequest request;
  request.limit = kSnapshotJobs;
  std::vector<wire::JobView> jobs = core.JobViews(request);
  const auto is_active = [](const wire::JobView& job) { return !wire::IsEnded(job.state); };
  if (static_cast<size_t>(std::ranges::count_if(jobs, is_active)) >= active) return jobs;
  const JobId oldest = jobs.back().id;
  request.limit = UINT32_MAX;
  using enum wire::JobState;
  for (const wire::JobState state : {kQueued, kRunning, kPaused, kFinishing}) {
    request.state = state;
    for (wire::JobView& job : core.JobViews(request)) {
      if (job.id < oldest) jobs.push_back(std::move(job));
    }
  }
  std::ranges::sort(jobs, [](const auto& a, const auto& b) { return a.id > b.id; });
  return jobs;
}

}  // namespace

// Requests that are left wake the main loop again.
void Server::HandleWebRequests(bool is_busy) {
  if (parts_.http == nullptr || parts_.replica.congested()) return;
  const Time began = parts_.clock.Read().mono;
  const Time end = began + web_time_.Allowance(began, is_busy);
  Time now = began;
  while (now < end) {
    std::optional<CoreClient::Queued> next = parts_.http->TakeRequest();
    if (!next) break;
    lead_.OnRequest({next->token, std::move(next->request), std::move(next->principal)});
    now = parts_.clock.Read().mono;
  }
  web_time_.Add(now - began);
}

void Server::PublishSnapshot() {
  if (parts_.http == nullptr) return;
  const Now now = parts_.clock.Read();
  if (parts_.http->TakeInterest()) last_interest_ = now.mono;
  const Duration interval = now.mono - last_interest_ < kInterestLasts
                                ? std::clamp(snapshot_cost_ * kSnapshotTimesCost, kSnapshotInterval,
                                             kIdleSnapshotInterval)
                                : kIdleSnapshotInterval;
  // Whether this member leads decides where it sends viewers.
  const bool has_news = std::exchange(snapshot_epoch_, lead_.epoch()) != lead_.epoch();
  if (!has_news && now.mono - last_snapshot_ < interval) return;
  last_snapshot_ = now.mono;
  auto snapshot = std::make_shared<WebSnapshot>();
  snapshot->unix_ms = now.unix_ms;
  if (const CoordinatorCore* core = lead_.core()) {
    snapshot->cluster = core->ClusterView();
    snapshot->totals = core->totals();
    snapshot->active_memory = core->active_memory();
    snapshot->ended_memory = core->ended_memory();
    snapshot->task_log_bytes = core->logs().total_bytes();
    snapshot->jobs =
        JobsOfSnapshot(*core, snapshot->cluster.jobs_running + snapshot->cluster.jobs_queued);
    snapshot->users = UserLoadsOf(*core);
    snapshot->slots_wanted = core->WantedSlots();
  } else {
    const CoreOptions options = parts_.core_options();
    snapshot->cluster.cluster = options.cluster;
    snapshot->cluster.version = options.version;
    snapshot->cluster.started_unix_ms = options.started_unix_ms;
    snapshot->cluster.http = options.http;
  }
  ShowMembers(snapshot->cluster);
  snapshot->levels = LevelsOf(snapshot->cluster.workers, snapshot->users);
  // A new leader would otherwise count all that its jobs have ever done.
  if (has_news || lead_.core() == nullptr) load_ = {};
  if (lead_.core() != nullptr) load_.Add(now, snapshot->levels, snapshot->jobs);
  snapshot->history = load_.samples();
  snapshot->stalled_jobs = load_.Stalled();
  activity_.Add(now.mono, static_cast<uint32_t>(snapshot->levels.slots_busy), load_.input_bytes());
  snapshot->slots_busy = activity_.slots_busy();
  snapshot->bytes_per_second = activity_.bytes_per_second();
  snapshot->replica = ViewOfReplica();
  snapshot->accept_failures_total = accept_failures_;
  snapshot->refused_connections = parts_.requests.refused_connections();
  snapshot->malformed_requests = dispatcher_.malformed_requests();
  snapshot->refused_requests = refused_;
  snapshot->turn_times = turn_times_;
  snapshot->cpu_ms = CpuMilliseconds();
  snapshot->resident_bytes = ResidentBytes(::getpid());
  snapshot->steps_total = lead_.steps_total();
  snapshot->step_times = lead_.step_times();
  snapshot->records_total = lead_.records_total();
  snapshot->replies_total = lead_.replies_total();
  parts_.http->Publish(std::move(snapshot));
  snapshot_cost_ = parts_.clock.Read().mono - now.mono;
  web_time_.Add(snapshot_cost_);
}

// Always healthy: a disk that does not answer holds up the main loop, which then does not get here.
ServiceNotify::Report Server::ReportToService() const {
  const CoordinatorCore* core = lead_.core();
  if (core == nullptr) {
    const uint64_t leader = parts_.replica.leader().node.value;
    return {true, leader == 0 ? "no leader is known" : StrCat("member ", leader, " leads")};
  }
  const wire::ClusterResponse cluster = core->ClusterView();
  return {true, StrCat(Counted(cluster.jobs_running + cluster.jobs_queued, "active job"), ", ",
                       Counted(wire::CountLive(cluster.workers).count, "worker"))};
}

ReplicaView Server::ViewOfReplica() const {
  const Replica& replica = parts_.replica;
  const ReplicaCounts counts = replica.counts();
  std::function<Duration()> disk_wait;
  if (replica.disk() != nullptr) disk_wait = [disk = replica.disk()] { return disk->waiting(); };
  const bool leads = lead_.core() != nullptr && replica.hears_majority();
  const bool has_lost = replica.leader().node == replica.self() && !replica.hears_majority();
  return {
      .replicated = !alone(),
      .node = replica.self().value,
      .leader = has_lost ? 0 : replica.leader().node.value,
      .leads = leads,
      .term = replica.term().value,
      .commit_index = replica.commit().value,
      .applied_index = replica.applied().value,
      .elections = counts.elections,
      .leader_changes = counts.leader_changes,
      .proposals = counts.proposals,
      .snapshots_saved = counts.snapshots_saved,
      .snapshots_loaded = counts.snapshots_loaded,
      .syncs = counts.syncs,
      .sync_us = std::chrono::duration_cast<std::chrono::microseconds>(counts.sync_time).count(),
      .longest_sync_us =
          std::chrono::duration_cast<std::chrono::microseconds>(counts.longest_sync).count(),
      .sync_times = counts.sync_times,
      .dropped_messages = replica.dropped_messages(),
      .refused_entries = parts_.state.refused().count,
      .ignored = replica.is_ignored(),
      .disk_wait = std::move(disk_wait)};
}

}  // namespace mr::coordinator
