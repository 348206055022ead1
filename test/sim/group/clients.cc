#include "test/sim/group/clients.h"

#include <algorithm>

#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "test/sim/plugins.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::sim {
namespace {

using std::chrono::milliseconds;

constexpr Duration kPatience = milliseconds(1500);
constexpr Duration kReportEvery = milliseconds(300);

}  // namespace

void Caller::Call(uint64_t epoch, wire::RequestBody body,
                  std::function<void(const wire::Response&)> take) {
  request_ = {};
  request_.client = client_;
  request_.request_id = next_request_++;
  request_.epoch = epoch;
  request_.body = std::move(body);
  take_ = std::move(take);
  Send();
}

void Caller::Send() {
  const uint64_t number = ++try_;
  group_.Ask(target_, wire::Encode(request_), [this, number](const std::string& bytes) {
    if (number == try_) Hear(bytes);
  });
  group_.world().After(kPatience, nullptr, [this, number] {
    if (number != try_) return;
    target_ = target_ % 3 + 1;
    Send();
  });
}

void Caller::Hear(const std::string& bytes) {
  const auto response = wire::Decode<wire::Response>(bytes);
  if (!response) return group_.world().Blame(response.error().text);
  const uint64_t number = ++try_;
  const auto* elsewhere = std::get_if<wire::NotLeaderResponse>(&response->body);
  if (elsewhere == nullptr) {
    const auto take = std::move(take_);  // it may call Call again
    return take(*response);
  }
  target_ = elsewhere->endpoint.empty() ? target_ % 3 + 1
                                        : static_cast<uint64_t>(elsewhere->endpoint.back() - '0');
  group_.world().After(group_.world().Uniform(milliseconds(5), milliseconds(100)), nullptr,
                       [this, number] {
                         if (number == try_) Send();
                       });
}

// ---- a client -----------------------------------------------------------------------------------

void JobClient::SubmitNext() {
  if (!submits_) return;
  job_ = JobId{};
  if (!has_sent_plugin_) return SendPlugin();
  output_ = StrCat("/out-", number_, "-", ++submitted_);
  wire::JobSpec spec = coordinator::test::MakeSpec(3, 0, output_);
  spec.config.code.plugin_sha256 = kFaultyPlugin.sha256;
  spec.config.faults.max_attempts = 100;
  caller_.Call(
      0, wire::SubmitJobRequest{spec, false, group_.world().random().Next() | 1},
      [this](const wire::Response& response) {
        const auto* submitted = std::get_if<wire::SubmitJobResponse>(&response.body);
        if (submitted == nullptr)
          return group_.world().Blame(StrCat("a job was refused: ", wire::Describe(response)));
        job_ = submitted->job;
        Watch();
      });
}

// Again after an error of the leader's disk.
void JobClient::SendPlugin() {
  const auto& [bytes, sha256] = kFaultyPlugin;
  caller_.Call(0, wire::PutBlobRequest{sha256, bytes.size(), 0, bytes},
               [this](const wire::Response& response) {
                 has_sent_plugin_ = std::holds_alternative<wire::PutBlobResponse>(response.body);
                 job_.reset();
                 SubmitNext();
               });
}

void JobClient::Watch() {
  caller_.Call(0, wire::WatchJobRequest{*job_, "", 0, 0}, [this](const wire::Response& response) {
    const auto* view = std::get_if<wire::JobResponse>(&response.body);
    if (view == nullptr)
      return group_.world().Blame(StrCat("a job was forgotten: ", wire::Describe(response)));
    if (view->job.output_dir != output_)
      return group_.world().Blame(
          StrCat(ToString(*job_), " is another's job: ", view->job.output_dir, ", not ", output_));
    if (!wire::IsEnded(view->job.state)) {
      group_.world().After(milliseconds(200), nullptr, [this] {
        if (job_) Watch();
      });
      return;
    }
    if (view->job.state != wire::JobState::kSucceeded)
      return group_.world().Blame(StrCat(ToString(*job_), " did not succeed: ", view->job.reason));
    ++succeeded_;
    job_.reset();
    SubmitNext();
  });
}

// ---- a worker -----------------------------------------------------------------------------------

void JobWorker::Register() {
  wire::RegisterRequest request;
  request.name = StrCat("w", number_);
  request.host = "here";
  request.slots = 2;
  request.abi_major = 1;
  for (const auto& [attempt, running] : running_) request.running.push_back(attempt);
  const uint64_t session = ++session_;
  work_.Stop();
  reports_.Call(0, std::move(request), [this, session](const wire::Response& response) {
    const auto* registered = std::get_if<wire::RegisterResponse>(&response.body);
    if (session != session_) return;
    if (registered == nullptr)
      return group_.world().Blame(StrCat("a worker was refused: ", wire::Describe(response)));
    ref_ = registered->worker;
    epoch_ = response.epoch;
    std::erase_if(running_, [&](const auto& running) {
      return std::find(registered->keep_running.begin(), registered->keep_running.end(),
                       running.first) == registered->keep_running.end();
    });
    Report();
    AskForWork();
  });
}

void JobWorker::Stop() {
  ++session_;
  reports_.Stop();
  work_.Stop();
}

bool JobWorker::Fenced(const wire::Response& response, uint64_t session) {
  if (session != session_) return true;
  if (!std::holds_alternative<wire::ErrorResponse>(response.body)) return false;
  Register();
  return true;
}

void JobWorker::Report() {
  wire::ReportRequest report;
  report.worker = ref_;
  report.scratch_free_bytes = 1 << 30;
  const Time now = group_.world().now().mono;
  for (auto& [attempt, running] : running_) {
    wire::AttemptProgress progress;
    progress.attempt = attempt;
    const bool done = now >= running.done_at;
    if (done && running.publishes && !running.granted) report.commit_requests.push_back(attempt);
    if (done && (!running.publishes || running.granted))
      report.outcomes.push_back(coordinator::test::MakeSuccess(attempt, 0));
    else
      report.progress.push_back(std::move(progress));
  }
  reports_.Call(epoch_, std::move(report),
                [this, session = session_](const wire::Response& response) {
                  if (Fenced(response, session)) return;
                  OnReport(std::get<wire::ReportResponse>(response.body));
                  group_.world().After(kReportEvery, nullptr, [this, session] {
                    if (session == session_) Report();
                  });
                });
}

void JobWorker::OnReport(const wire::ReportResponse& response) {
  for (const AttemptId& attempt : response.recorded) running_.erase(attempt);
  for (const AttemptId& attempt : response.cancel) running_.erase(attempt);
  for (const AttemptId& attempt : response.commit_granted)
    if (const auto running = running_.find(attempt); running != running_.end())
      running->second.granted = true;
}

void JobWorker::AskForWork() {
  wire::WorkRequest request;
  request.worker = ref_;
  request.free_slots = static_cast<uint32_t>(running_.size() < 2 ? 2 - running_.size() : 0);
  for (const auto& [attempt, running] : running_) request.accepted.push_back(attempt);
  work_.Call(
      epoch_, std::move(request), [this, session = session_](const wire::Response& response) {
        if (Fenced(response, session)) return;
        OnWork(std::get<wire::WorkResponse>(response.body));
        group_.world().After(milliseconds(running_.size() < 2 ? 1 : 100), nullptr, [this, session] {
          if (session == session_) AskForWork();
        });
      });
}

void JobWorker::OnWork(const wire::WorkResponse& response) {
  World& world = group_.world();
  for (const wire::Assignment& assignment : response.assignments) {
    const AttemptId& attempt = assignment.attempt;
    running_.try_emplace(
        attempt, Running{world.now().mono + world.Uniform(milliseconds(10), milliseconds(800)),
                         attempt.task.phase == Phase::kMap, false});
  }
}

}  // namespace mr::sim
