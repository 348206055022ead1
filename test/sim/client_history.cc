#include "test/sim/client_history.h"

#include <utility>

#include "common/base/hash.h"
#include "common/base/strings.h"

namespace mr::sim {
namespace {

// How far a job has come. It may be paused and continued, and it waits again after a restart.
uint64_t StageOf(wire::JobState state) {
  switch (state) {
    case wire::JobState::kQueued:
    case wire::JobState::kRunning:
    case wire::JobState::kPaused:
      return 1;
    case wire::JobState::kFinishing:
      return 2;
    default:
      return 3 + static_cast<uint64_t>(state);
  }
}

std::string KeyOf(uint64_t nonce) { return StrCat("the job with nonce ", nonce); }
std::string OwnerOf(uint64_t nonce) { return StrCat("the owner of ", KeyOf(nonce)); }
std::string PriorityOf(uint64_t nonce) { return StrCat("the priority of ", KeyOf(nonce)); }
std::string LimitOf(uint64_t nonce) { return StrCat("--max-running of ", KeyOf(nonce)); }
std::string DrainOf(const std::string& worker) { return StrCat("the drain of ", worker); }

// The checker's registers begin with 0, and it reserves the highest bit.
uint64_t ValueOf(const std::string& name) { return 1 + Hash64(name) % 1'000'000; }
uint64_t ValueOf(wire::Priority priority) { return 1 + static_cast<uint64_t>(priority); }
uint64_t ValueOf(uint32_t limit) { return uint64_t{1} + limit; }

}  // namespace

void ClientHistory::Asks(const wire::Request& request, const std::string& sender, uint64_t now) {
  const uint64_t id = request.request_id;
  if (changes_.contains(id)) return;
  asked_at_ = now;
  if (const auto* submit = std::get_if<wire::SubmitJobRequest>(&request.body)) {
    const wire::JobConfig& config = submit->spec.config;
    nonces_.insert(submit->nonce);
    changes_[id].push_back(operations_.size());
    operations_.push_back(
        {.kind = test::OpKind::kSubmit, .key = KeyOf(submit->nonce), .called_at = now});
    Write(id, OwnerOf(submit->nonce), ValueOf(sender.empty() ? config.user : sender));
    Write(id, PriorityOf(submit->nonce), ValueOf(config.limits.priority));
    Write(id, LimitOf(submit->nonce), ValueOf(config.limits.max_running));
  } else if (const auto* set = std::get_if<wire::SetJobRequest>(&request.body)) {
    if (set->priority) Write(id, PriorityOf(set->job.nonce), ValueOf(*set->priority));
    if (set->max_running) Write(id, LimitOf(set->job.nonce), ValueOf(*set->max_running));
  } else if (const auto* drain = std::get_if<wire::DrainRequest>(&request.body)) {
    Write(id, DrainOf(drain->worker), drain->undo ? 0 : 1);
  }
}

void ClientHistory::Hears(const wire::Request& request, const wire::ResponseBody& answer,
                          uint64_t asked_at, uint64_t now) {
  if (std::holds_alternative<wire::ErrorResponse>(answer)) return;
  asked_at_ = asked_at;
  answered_at_ = now;
  for (const size_t index : changes_[request.request_id]) {
    test::Operation& change = operations_[index];
    if (change.returned_at != test::kNever) continue;
    change.returned_at = now;
    if (change.kind == test::OpKind::kSubmit)
      change.result = std::get<wire::SubmitJobResponse>(answer).job.value;
  }

  if (const auto* view = std::get_if<wire::JobResponse>(&answer)) {
    See(view->job);
  } else if (const auto* list = std::get_if<wire::ListJobsResponse>(&answer)) {
    SeeAll(list->jobs);
  } else if (const auto* killed = std::get_if<wire::KillResponse>(&answer)) {
    See(std::get<wire::KillRequest>(request.body).job, killed->state);
  } else if (const auto* set = std::get_if<wire::SetJobResponse>(&answer)) {
    See(std::get<wire::SetJobRequest>(request.body).job, set->state);
  } else if (const auto* spec = std::get_if<wire::GetSpecResponse>(&answer)) {
    Read(LimitOf(std::get<wire::GetSpecRequest>(request.body).job.nonce),
         ValueOf(spec->spec.config.limits.max_running));
  } else if (const auto* drained = std::get_if<wire::DrainResponse>(&answer)) {
    See(drained->worker);
  } else if (const auto* cluster = std::get_if<wire::ClusterResponse>(&answer)) {
    for (const wire::WorkerView& worker : cluster->workers) See(worker);
  }
}

void ClientHistory::Write(uint64_t request_id, std::string key, uint64_t value) {
  changes_[request_id].push_back(operations_.size());
  operations_.push_back({test::OpKind::kSwap, std::move(key), value, asked_at_});
}

void ClientHistory::Read(std::string key, uint64_t value) {
  operations_.push_back({test::OpKind::kStatus, std::move(key), 0, asked_at_, answered_at_, value});
}

void ClientHistory::See(const JobId& job, wire::JobState state) {
  operations_.push_back({test::OpKind::kFollow, KeyOf(job.nonce),
                         wire::IsEnded(state) ? uint64_t{1} : 0, asked_at_, answered_at_,
                         StageOf(state)});
}

void ClientHistory::See(const wire::JobView& job) {
  See(job.id, job.state);
  Read(OwnerOf(job.id.nonce), ValueOf(job.user));
  Read(PriorityOf(job.id.nonce), ValueOf(job.priority));
}

void ClientHistory::See(const wire::WorkerView& worker) {
  Read(DrainOf(worker.name), worker.taken_out ? 1 : 0);
}

// The list also tells which jobs do not exist.
void ClientHistory::SeeAll(const std::vector<wire::JobView>& jobs) {
  std::map<uint64_t, uint64_t> numbers;
  for (const wire::JobView& job : jobs) {
    See(job);
    numbers[job.id.nonce] = job.id.value;
  }
  for (const uint64_t nonce : nonces_) Read(KeyOf(nonce), numbers[nonce]);
}

std::string ClientHistory::FindContradiction() const {
  const test::Judgement judgement = test::Judge(operations_);
  return judgement.verdict == test::Verdict::kNot ? judgement.reason : "";
}

}  // namespace mr::sim
