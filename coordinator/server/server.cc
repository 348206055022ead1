#include "coordinator/server/server.h"

#include <signal.h>

#include <malloc.h>
#include <algorithm>
#include <utility>

#include "common/base/logging.h"
#include "common/base/open_files.h"
#include "common/base/strings.h"
#include "common/io/process_use.h"
#include "common/net/connection_owners.h"
#include "common/wire/codec.h"
#include "coordinator/core/describe.h"
#include "coordinator/core/permit.h"
#include "coordinator/server/keys.h"
#include "coordinator/server/read_request.h"
#include "coordinator/server/trail_json.h"

namespace mr::coordinator {
namespace {

constexpr int kRequestsKey = 1;
constexpr int kSignalsKey = 2;
constexpr int kPeersKey = 3;
constexpr int kWebKey = 4;
// Requests per sync: enough to amortize it, few enough to keep the latency low.
constexpr size_t kMaxBatch = 1000;
// After this long without an entry, the log does its deferred work.
constexpr Duration kIdleAfter = std::chrono::seconds(1);
// Plugin pieces that may wait for an upload slot, and for how long.
constexpr size_t kMaxHeldPieces = 64;
constexpr Duration kHoldPiece = std::chrono::seconds(20);
// Share of the open-file limit that new clients may use; the rest is reserved for connected ones
// and for the log.
constexpr uint64_t kCrowdedPercent = 80;
constexpr Duration kSlowRequest = std::chrono::milliseconds(50);
constexpr Duration kCheckStateEvery = std::chrono::seconds(1);
constexpr Duration kCountEvery = std::chrono::seconds(1);
constexpr Duration kComplainEvery = std::chrono::minutes(1);

// The worker that sends this with its session; null for all other requests.
const WorkerRef* WorkerOf(const wire::RequestBody& body) {
  if (const auto* work = std::get_if<wire::WorkRequest>(&body)) return &work->worker;
  const auto* report = std::get_if<wire::ReportRequest>(&body);
  return report == nullptr ? nullptr : &report->worker;
}

}  // namespace

Server::Server(ServerParts parts)
    : parts_(std::move(parts)),
      lead_({.clock = parts_.clock,
             .replica = parts_.replica,
             .state = parts_.state,
             .options = parts_.core_options,
             .send = [this](const std::string& token,
                            std::string_view response) { Send(token, response); },
             .complete = [this](wire::ClusterResponse& cluster) { ShowMembers(cluster); },
             // In a group, PluginExchange removes the bytes after the record is committed.
             .remove_plugin =
                 [this](const std::string& sha256) {
                   if (alone()) parts_.blobs.Forget(sha256);
                 },
             .trail =
                 [this](const TrailLine& line, uint64_t index, bool is_certain) {
                   if (!line.refusal.empty()) ++refused_[line.request];
                   if (parts_.audit == nullptr) return;
                   const int64_t now = parts_.clock.Read().unix_ms;
                   parts_.audit->Write(TrailJson(line, now, lead_.epoch(), index, is_certain));
                 },
             // Uploads whose record may have been lost in a crash. In a group, the log names every
             // plugin that a majority has.
             .found = alone() ? parts_.blobs.found() : std::vector<BlobStored>()}),
      open_file_limit_(OpenFileLimit()) {
  poller_.Add(parts_.requests, kRequestsKey);
  poller_.AddFd(parts_.signals.descriptor(), kSignalsKey);
  if (parts_.http != nullptr) poller_.AddFd(parts_.http->descriptor(), kWebKey);
  if (PeerTransport* links = parts_.replica.links()) {
    parts_.replica.AddTo(poller_, kPeersKey);
    exchange_ = std::make_unique<PluginExchange>(parts_.blobs, *links, parts_.replica.group(),
                                                 parts_.replica.self());
  }
}

Status Server::Run() {
  MR_RETURN_IF_ERROR(Flush());
  PublishSnapshot();
  while (!lead_.done()) {
    // While the group is congested, requests stay in the socket's queue and do not wake this loop.
    poller_.Hold(kRequestsKey, parts_.replica.congested());
    poller_.Hold(kWebKey, parts_.replica.congested());
    const Result<std::vector<int>> ready = poller_.Wait(TimeToSleep());
    if (!ready) return Fail(ready.error());
    const Time woke = parts_.clock.Read().mono;
    MR_RETURN_IF_ERROR(HandlePeers());
    const bool heard_everybody = HandleRequests();
    const bool is_busy =
        std::any_of(ready->begin(), ready->end(), [](int key) { return key != kWebKey; });
    HandleWebRequests(is_busy);
    // Handle signals after the requests, so that earlier requests are still accepted.
    if (std::find(ready->begin(), ready->end(), kSignalsKey) != ready->end()) HandleSignals();
    const Time now = parts_.clock.Read().mono;
    parts_.replica.Tick(now);
    if (exchange_) exchange_->Tick(now);
    lead_.Tick(heard_everybody);
    MR_RETURN_IF_ERROR(Flush());
    WatchConnections(now);
    MR_RETURN_IF_ERROR(CheckState(now));
    PublishSnapshot();
    if (parts_.service != nullptr) parts_.service->Tick(now, [this] { return ReportToService(); });
    turn_times_.Add(parts_.clock.Read().mono - woke);
  }
  return {};
}

Duration Server::TimeToSleep() const {
  Time due = lead_.next_deadline();
  if (!alone()) due = std::min(due, parts_.replica.next_tick());
  const Time now = parts_.clock.Read().mono;
  return due <= now ? Duration::zero() : std::min<Duration>(due - now, std::chrono::seconds(1));
}

void Server::HandleSignals() {
  while (const int number = parts_.signals.Next()) {
    if (number == SIGTERM || number == SIGINT) {
      LOG(INFO) << "stopping: signal " << number;
      if (parts_.service != nullptr) parts_.service->Stopping();
      lead_.End();
    } else if (number == SIGHUP) {
      ReopenLog();
      if (parts_.reload) parts_.reload();
      if (parts_.audit != nullptr) {
        parts_.audit->Reopen();
        const TrailLine reload{"", "", "reload", "options and keys", ""};
        const int64_t now = parts_.clock.Read().unix_ms;
        parts_.audit->Write(TrailJson(reload, now, lead_.epoch(), 0, /*is_certain=*/true));
      }
      if (!lead_.takes_requests()) continue;
      lead_.core()->SetLimits(parts_.core_options());
      lead_.Step(Tick{});  // apply the new limits
    } else if (number == SIGUSR1) {
      DumpState();
    } else if (number == SIGCHLD && parts_.dev_workers != nullptr) {
      parts_.dev_workers->Reap();
    }
  }
}

// False: more may be in the queue.
bool Server::HandleRequests() {
  if (parts_.replica.congested()) return false;
  for (size_t i = 0; i < kMaxBatch; ++i) {
    const auto incoming = parts_.requests.Receive();
    if (!incoming) return true;
    HandleRequest(*incoming);
  }
  return false;
}

void Server::HandleRequest(const net::RequestServer::Incoming& incoming) {
  const std::string& token = incoming.token.envelope;
  const Time begin = parts_.clock.Read().mono;
  Result<wire::Request> request = ReadRequest(incoming.bytes, incoming.principal);
  if (!request) {
    ++malformed_;
    const Error& why = request.error();
    if (const auto more = log_pace_.Next(incoming.address))
      LOG(WARNING) << "refused a request from " << Printable(incoming.address, 64) << ": "
                   << why.text << *more;
    return lead_.Answer(token, 0, wire::ErrorResponse{why.code, why.text});
  }
  const std::string_view kind =
      std::visit([](const auto& body) { return MrName(body); }, request->body);
  Dispatch(incoming, std::move(*request));
  const Duration took = parts_.clock.Read().mono - begin;
  if (took <= kSlowRequest) return;
  if (const auto more = log_pace_.Next(kind)) {
    LOG(WARNING) << "a " << kind << " of " << FormatSize(incoming.bytes.size()) << " took "
                 << std::chrono::duration_cast<std::chrono::milliseconds>(took).count()
                 << " ms, and other requests waited meanwhile" << *more;
  }
}

void Server::Dispatch(const net::RequestServer::Incoming& incoming, wire::Request request) {
  const std::string& token = incoming.token.envelope;
  // The core asks this for all other requests. It also answers those that are not allowed, so that
  // the audit trail has them.
  const bool is_blob = std::holds_alternative<wire::GetBlobRequest>(request.body) ||
                       std::holds_alternative<wire::PutBlobRequest>(request.body);
  const CoordinatorCore* core = lead_.core();
  const State& state = core != nullptr ? core->state() : parts_.state.state();
  if (is_blob && !Permit(incoming.principal, request.body, state))
    return lead_.OnRequest({token, std::move(request), incoming.principal, incoming.address});
  std::optional<Error> refused = RefuseOneTooMany(incoming, request.body);
  if (!refused) refused = RefuseNewcomer(incoming, request.body);
  if (refused)
    return lead_.Answer(token, request.request_id,
                        wire::ErrorResponse{refused->code, refused->text});
  if (const auto* get = std::get_if<wire::GetBlobRequest>(&request.body)) {
    if (exchange_ && !parts_.blobs.Has(get->sha256) &&
        parts_.state.state().plugins.contains(get->sha256)) {
      return lead_.Answer(token, request.request_id,
                          wire::ErrorResponse{ErrorCode::kUnavailable,
                                              "the plugin is on its way from another member"});
    }
    Result<wire::GetBlobResponse> got = parts_.blobs.Get(*get);
    if (!got)
      return lead_.Answer(token, request.request_id,
                          wire::ErrorResponse{got.error().code, got.error().text});
    return lead_.Answer(token, request.request_id, std::move(*got));
  }
  auto* put = std::get_if<wire::PutBlobRequest>(&request.body);
  if (put != nullptr && !put->is_input_page && lead_.takes_requests())
    return Put({token, request.client, request.request_id, std::move(*put),
                parts_.clock.Read().mono + kHoldPiece, incoming.principal.name});
  if (auto* submit = std::get_if<wire::SubmitJobRequest>(&request.body)) {
    if (const Status made = SetJobKey(*submit, parts_.encrypts); !made)
      return lead_.Answer(token, request.request_id,
                          wire::ErrorResponse{made.error().code, made.error().text});
  }
  lead_.OnRequest({token, std::move(request), incoming.principal, incoming.address});
}

// Refuses one more connection of a registered worker that has many, and one more program of a user
// who has many, unless it is an operator.
std::optional<Error> Server::RefuseOneTooMany(const net::RequestServer::Incoming& incoming,
                                              const wire::RequestBody& body) {
  const wire::Principal& sender = incoming.principal;
  const WorkerRef* worker = WorkerOf(body);
  std::string text;
  if (worker != nullptr && !parts_.requests.ServesWorker(incoming, ToString(worker->worker))) {
    text = StrCat("worker ", ToString(worker->worker), " has ", net::kMaxConnectionsOfWorker,
                  " other connections to this coordinator, which is the limit");
  } else if (incoming.one_too_many && !sender.roles.Has(wire::Role::kOperate) &&
             !sender.roles.Has(wire::Role::kWorker)) {
    text = StrCat(sender.name, " has ", net::kMaxConnectionsOfUser,
                  " other programs connected to this coordinator, which is the limit. Try again "
                  "when one has ended");
  } else {
    return std::nullopt;
  }
  if (const auto more = log_pace_.Next(text))
    LOG(WARNING) << "refused a request from " << Printable(incoming.address, 64) << ": " << text
                 << *more;
  return Error{ErrorCode::kUnavailable, text};
}

// Refuses all new clients while most of the open files are in use, so that a connection is left to
// send the error on. Requests of registered workers are always accepted, whatever descriptor they
// come over.
std::optional<Error> Server::RefuseNewcomer(const net::RequestServer::Incoming& incoming,
                                            const wire::RequestBody& body) {
  const uint64_t max = open_file_limit_ * kCrowdedPercent / 100;
  if (incoming.connection < 0 || static_cast<uint64_t>(incoming.connection) < max)
    return std::nullopt;
  if (std::holds_alternative<wire::WorkRequest>(body) ||
      std::holds_alternative<wire::ReportRequest>(body) ||
      std::holds_alternative<wire::GetBlobRequest>(body))
    return std::nullopt;
  const Time now = parts_.clock.Read().mono;
  if (now - open_files_counted_ > kCountEvery) {
    open_files_ = OpenFileCount();
    open_files_counted_ = now;
  }
  if (open_files_ < max) return std::nullopt;
  return Error{ErrorCode::kUnavailable,
               StrCat("the coordinator has ", open_files_, " of ", open_file_limit_,
                      " open files in use and accepts no new "
                      "clients above ",
                      kCrowdedPercent,
                      "%. Try again later, or raise its limit (ulimit -n, or LimitNOFILE= "
                      "of its systemd unit) and restart it")};
}

void Server::WatchConnections(Time now) {
  if (now < next_look_at_connections_) return;
  next_look_at_connections_ = now + kCountEvery;
  const std::optional<std::string> why = parts_.requests.AcceptFailure();
  if (!why) return;
  next_look_at_connections_ = now + kComplainEvery;
  ++accept_failures_;
  LOG(WARNING) << "new connections cannot be accepted: " << *why << " (" << OpenFileCount()
               << " of " << open_file_limit_
               << " open files are in use). Raise the limit (ulimit -n, or LimitNOFILE= of the "
                  "systemd unit) and restart the "
                  "coordinator";
}

// Detects a deleted state directory: writes to deleted files succeed, but the data is lost.
Status Server::CheckState(Time now) {
  if (now < next_look_at_state_) return {};
  next_look_at_state_ = now + kCheckStateEvery;
  ReturnMemory();
  return parts_.check_state ? parts_.check_state() : Status();
}

// The allocator keeps what forgotten jobs and old snapshots have used. Giving it back takes some
// milliseconds, so it waits for a second in which nothing has changed.
void Server::ReturnMemory() {
  const std::pair<uint64_t, uint64_t> changes{parts_.replica.applied().value,
                                              parts_.replica.counts().snapshots_saved};
  const bool is_calm = std::exchange(changes_seen_, changes) == changes;
  const size_t jobs = parts_.state.state().jobs.size();
  most_jobs_ = std::max(most_jobs_, jobs);
  if (!is_calm || std::exchange(changes_at_trim_, changes) == changes) return;
  ::malloc_trim(0);
  // Forgotten jobs are still in the snapshot and in the log.
  if (2 * jobs >= most_jobs_) return;
  most_jobs_ = jobs;
  parts_.replica.AskForSnapshot();
}

void Server::Put(HeldPiece held) {
  const Time now = parts_.clock.Read().mono;
  const wire::PutBlobRequest& piece = held.piece;
  const Result<BlobStore::PutResult> result = parts_.blobs.Put(piece, now);
  if (!result && result.error().code == ErrorCode::kUnavailable && now < held.until &&
      held_pieces_.size() < kMaxHeldPieces) {
    // Replaces an earlier copy of the same request: the client has timed out and retried.
    std::erase_if(held_pieces_, [&](const HeldPiece& other) {
      return other.client == held.client && other.request_id == held.request_id;
    });
    held_pieces_.push_back(std::move(held));
    return;
  }
  if (!result)
    return lead_.Answer(held.token, held.request_id,
                        wire::ErrorResponse{result.error().code, result.error().text});
  if (!result->response.complete)
    return lead_.Answer(held.token, held.request_id, result->response);
  waiting_puts_.push_back(
      {held.token, held.request_id, piece.sha256, result->response, held.sender});
  if (exchange_) exchange_->Offer(piece.sha256, now);
}

void Server::RetryHeldPieces() {
  for (HeldPiece& held : std::exchange(held_pieces_, {})) {
    if (lead_.takes_requests())
      Put(std::move(held));
    else
      lead_.AnswerNotLeader(held.token, held.request_id);
  }
}

Status Server::Flush() {
  RetryHeldPieces();
  if (lead_.takes_requests()) FinishPuts();
  MR_RETURN_IF_ERROR(lead_.Flush());
  if (!lead_.takes_requests()) {
    for (const WaitingPut& put : std::exchange(waiting_puts_, {}))
      lead_.AnswerNotLeader(put.token, put.request_id);
  }
  KeepPlugins();
  if (lead_.settled()) {
    const Status removed = parts_.blobs.RemoveForgotten();
    if (!removed) LOG(WARNING) << "a plugin's file remains: " << removed.error().text;
  }
  return Tidy();
}

// Deferred work of the log. Runs after the replies are sent, so that it delays none of them.
Status Server::Tidy() {
  const Time now = parts_.clock.Read().mono;
  const raft::Index applied = parts_.replica.applied();
  if (std::exchange(applied_seen_, applied) != applied) idle_from_ = now + kIdleAfter;
  if (now < idle_from_) return {};
  idle_from_ = Time::max();
  return parts_.replica.Idle();
}

void Server::Send(const std::string& token, std::string_view response) {
  if (CoreClient::IsToken(token)) return parts_.http->Deliver(token, response);
  const Status sent = parts_.requests.Reply({token}, response);
  // A client that has disconnected retries if it still needs the answer.
  if (!sent) VLOG(1) << "an answer was dropped: " << sent.error().text;
}

void Server::DumpState() const {
  LOG(INFO) << "log: " << raft::RoleName(parts_.replica.role()) << " in term "
            << parts_.replica.term().value << ", applied up to entry "
            << parts_.replica.applied().value << ", " << lead_.steps_total() << " steps, "
            << lead_.records_total() << " records, " << lead_.open_requests() << " requests open";
  const CoordinatorCore* core = lead_.core();
  if (core == nullptr) return;
  const wire::ClusterResponse cluster = core->ClusterView();
  LOG(INFO) << "state: " << cluster.workers.size() << " workers, " << cluster.jobs_running
            << " jobs running, " << cluster.jobs_queued << " queued";
  for (const wire::WorkerView& worker : cluster.workers) {
    LOG(INFO) << "  " << ToString(worker.ref) << " " << worker.name
              << (worker.alive ? " alive " : " lost ") << worker.busy << "/" << worker.slots
              << " slots busy" << (worker.draining ? ", draining" : "");
  }
  for (const wire::JobView& job : core->JobViews({})) {
    LOG(INFO) << "  " << Printable(Brief(job), 1000);
  }
}

}  // namespace mr::coordinator
