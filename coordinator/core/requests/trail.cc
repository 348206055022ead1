#include "coordinator/core/requests/trail.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "common/base/ids.h"
#include "common/base/strings.h"

namespace mr::coordinator {
namespace {

constexpr size_t kMaxTargetBytes = 255;

// What a request asks for, in the words of the command line.
struct Deed {
  std::string_view request;
  std::string target = {};
  bool changes = false;  // something, if it is granted
};

// ---- one function for each kind of request, so that none can be forgotten -----------------------

Deed DeedOf(const wire::GetClusterRequest&) { return {"status"}; }
Deed DeedOf(const wire::GetWorkerRequest& get) { return {"workers", get.worker}; }
Deed DeedOf(const wire::PutBlobRequest& put) {
  // Inputs belong to the submission that follows, which has its own line.
  return put.is_input_page ? Deed{"store inputs", put.sha256}
                           : Deed{"store plugin", put.sha256, true};
}
Deed DeedOf(const wire::GetBlobRequest& get) { return {"read plugin", get.sha256}; }
Deed DeedOf(const wire::SubmitJobRequest& submit) {
  return {"submit", submit.spec.config.name, !submit.dry_run};
}
Deed DeedOf(const wire::WatchJobRequest& watch) { return {"watch", ToString(watch.job)}; }
Deed DeedOf(const wire::ListJobsRequest&) { return {"ls"}; }
Deed DeedOf(const wire::ListTasksRequest& list) { return {"tasks", ToString(list.job)}; }
Deed DeedOf(const wire::GetLogRequest& log) { return {"logs", ToString(log.task)}; }
Deed DeedOf(const wire::KillRequest& kill) {
  return {"kill", kill.task ? ToString(*kill.task) : ToString(kill.job), true};
}
Deed DeedOf(const wire::GetSpecRequest& get) { return {"describe", ToString(get.job)}; }
Deed DeedOf(const wire::ExplainRequest& explain) { return {"explain", ToString(explain.job)}; }
Deed DeedOf(const wire::DrainRequest& drain) {
  return {drain.undo ? "drain --undo" : "drain", drain.worker, true};
}
Deed DeedOf(const wire::SetJobRequest& set) {
  return set.pipeline_report.empty() ? Deed{"set", ToString(set.job), true}
                                     : Deed{"report pipeline", ToString(set.job)};
}
Deed DeedOf(const wire::GcRequest& gc) {
  return {"gc", gc.forget ? "ended jobs" : "", !gc.dry_run};
}
Deed DeedOf(const wire::GetTaskRequest& get) { return {"replay", ToString(get.task)}; }
Deed DeedOf(const wire::ListReplaysRequest& list) { return {"replay", ToString(list.job)}; }
Deed DeedOf(const wire::ListFailuresRequest& list) { return {"report", ToString(list.job)}; }
Deed DeedOf(const wire::ListEventsRequest& list) { return {"events", ToString(list.job)}; }
Deed DeedOf(const wire::ProbePathRequest& probe) { return {"doctor --paths", probe.probe.file}; }
Deed DeedOf(const wire::RegisterRequest& worker) { return {"register", worker.name, true}; }
Deed DeedOf(const wire::WorkRequest& work) { return {"ask for work", ToString(work.worker)}; }
Deed DeedOf(const wire::ReportRequest& report) { return {"report work", ToString(report.worker)}; }

// ---- what has become of it ----------------------------------------------------------------------

template <class Record>
bool Has(const Actions& actions) {
  return std::any_of(actions.records.begin(), actions.records.end(), [](const wire::Record& each) {
    return std::holds_alternative<Record>(each.body);
  });
}

// A repeated request, and one that comes too late, are granted without a change.
bool HasChanged(const wire::RequestBody& request, const wire::ResponseBody& answer,
                const Actions& actions) {
  if (std::holds_alternative<wire::SubmitJobRequest>(request))
    return Has<wire::JobSubmitted>(actions);
  const auto* kill = std::get_if<wire::KillRequest>(&request);
  return kill == nullptr || (!std::get<wire::KillResponse>(answer).already_ended &&
                             (kill->task || !actions.records.empty()));
}

bool IsForbidden(ErrorCode code) {
  return code == ErrorCode::kPermission || code == ErrorCode::kFenced;
}

void AddRequest(const RequestReceived& event, Actions& actions) {
  const auto reply = std::ranges::find(actions.replies, event.token, &Reply::token);
  if (reply == actions.replies.end()) return;  // it is held
  const wire::ResponseBody& answer = reply->response.body;
  const auto* error = std::get_if<wire::ErrorResponse>(&answer);
  // By far the most frequent requests.
  const wire::RequestBody& body = event.request.body;
  if (error == nullptr && (std::holds_alternative<wire::WorkRequest>(body) ||
                           std::holds_alternative<wire::ReportRequest>(body)))
    return;
  Deed deed = std::visit([](const auto& each) { return DeedOf(each); }, body);
  const bool matters = error != nullptr ? deed.changes || IsForbidden(error->code)
                                        : deed.changes && HasChanged(body, answer, actions);
  if (!matters) return;
  if (const auto* submitted = std::get_if<wire::SubmitJobResponse>(&answer))
    deed.target = ToString(submitted->job);
  actions.trail.push_back({event.principal.name, event.address, std::string(deed.request),
                           Printable(deed.target, kMaxTargetBytes),
                           error == nullptr ? "" : Printable(error->text, 1000)});
}

}  // namespace

void AddTrail(const Event& event, Actions& actions) {
  if (const auto* request = std::get_if<RequestReceived>(&event)) AddRequest(*request, actions);
  const auto* blob = std::get_if<BlobStored>(&event);
  if (blob != nullptr && Has<wire::PluginStored>(actions))
    actions.trail.push_back({blob->owner, "", "store plugin", blob->sha256, ""});
  for (const std::string& sha256 : actions.removed_plugins)
    actions.trail.push_back({"", "", "remove plugin", sha256, ""});
}

}  // namespace mr::coordinator
