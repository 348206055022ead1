// The operators: they query the cluster, drain workers, kill attempts and change settings.
#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "test/sim/cluster.h"

namespace mr::sim {
namespace {

constexpr uint64_t kOperator = 8;

}  // namespace

// Any answer is fine: the job may have ended, or the worker may be unknown.
void Cluster::Tell(wire::RequestBody body, bool until_answered) {
  const uint64_t request_id = next_request_++;
  if (!until_answered) told_.insert(request_id);
  TellAgain(request_id, body);
}

void Cluster::TellAgain(uint64_t request_id, const wire::RequestBody& body) {
  wire::Request request;
  request.client = kOperator;
  request.request_id = request_id;
  request.body = body;
  history_.Asks(request, coordinator_->NameOf(kOperatorHost), world_.events());
  const auto hear = [this, request, now = world_.events()](const std::string& bytes) {
    Result<wire::Response> response = wire::Decode<wire::Response>(bytes);
    if (!response)
      return world_.Blame(StrCat("an answer cannot be decoded: ", response.error().text));
    history_.Hears(request, response->body, now, world_.events());
    told_.insert(request.request_id);
  };
  Ask(kOperatorHost, wire::Encode(request), hear);
  if (told_.contains(request_id)) return;
  world_.After(kPatience, nullptr, [this, request_id, body] {
    if (!told_.contains(request_id)) TellAgain(request_id, body);
  });
}

const Cluster::Wanted* Cluster::AnyJob() {
  const Wanted& job = wanted_[world_.random().Below(wanted_.size())];
  return job.id ? &job : nullptr;
}

void Cluster::Drain() {
  const auto drained = drained_.insert(AnyWorker().host());
  const std::string worker = StrCat("w", *drained);
  Tell(wire::DrainRequest{worker, false, "a new disk"}, false);
  world_.After(world_.Uniform(std::chrono::seconds(1), std::chrono::seconds(20)), nullptr,
               [this, worker, drained] {
                 drained_.erase(drained);
                 PutBack(worker);
               });
}

void Cluster::PutBack(const std::string& worker) {
  Tell(wire::DrainRequest{worker, true, ""}, true);
  WatchDrain(worker);
}

// The request to drain may still be on its way, and take effect after the undo. The operator then
// asks for the workers first, so that the judge can tell this from an undo that was lost.
void Cluster::WatchDrain(const std::string& worker) {
  world_.After(std::chrono::seconds(10), nullptr, [this, worker] {
    const auto& marks = coordinator_->state().workers;
    const auto mark = marks.find(worker);
    if (mark == marks.end() || !mark->second.drained) return WatchDrain(worker);
    Tell(wire::GetClusterRequest{}, true);
    world_.After(kPatience, nullptr, [this, worker] { PutBack(worker); });
  });
}

void Cluster::KillAttempt() {
  const Wanted* job = AnyJob();
  if (job == nullptr) return;
  const bool map = job->spec.config.shuffle.reducers == 0 || world_.random().Chance(0.5);
  const uint32_t count = map ? job->maps : job->spec.config.shuffle.reducers;
  const TaskId task{*job->id, map ? Phase::kMap : Phase::kReduce,
                    static_cast<uint32_t>(world_.random().Below(count))};
  Tell(wire::KillRequest{*job->id, task, "it takes too long"}, false);
}

void Cluster::Set() {
  const Wanted* job = AnyJob();
  if (job == nullptr) return;
  wire::SetJobRequest request;
  request.job = *job->id;
  if (world_.random().Chance(0.5))
    request.max_running = static_cast<uint32_t>(world_.random().Below(4));
  else
    request.priority = static_cast<wire::Priority>(world_.random().Below(3));
  Tell(request, world_.random().Chance(0.5));
  world_.After(world_.Uniform({}, std::chrono::seconds(10)), nullptr,
               [this, id = *job->id] { Tell(wire::GetSpecRequest{id}, false); });
}

void Cluster::Look() {
  const Wanted* job = AnyJob();
  const JobId id = job == nullptr ? JobId{1} : *job->id;
  const std::vector<wire::RequestBody> looks{wire::GetClusterRequest{},
                                             wire::ListJobsRequest{},
                                             wire::ListTasksRequest{id, {}, {}, false, 0, 1000},
                                             wire::GetLogRequest{{id, Phase::kMap, 0}, {}, 0},
                                             wire::GetSpecRequest{id},
                                             wire::ExplainRequest{id, {}},
                                             wire::GetTaskRequest{{id, Phase::kReduce, 0}, {}},
                                             wire::WatchJobRequest{id, "", 0, 1000}};
  Tell(looks[world_.random().Below(looks.size())], false);
}

}  // namespace mr::sim
