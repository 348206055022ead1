#include "test/unit/coordinator/support/brief.h"

#include "common/base/strings.h"
#include "coordinator/core/state/split_planner.h"

namespace mr::coordinator {
namespace {

std::string AttemptList(const std::vector<AttemptId>& attempts) {
  std::string text;
  for (const AttemptId& attempt : attempts)
    text += StrCat(text.empty() ? "" : ",", ToString(attempt));
  return StrCat("[", text, "]");
}

// " j1-m0.0@w1", and "+NAME" if it has a copy.
std::string SourceText(const wire::MapOutput& source) {
  return StrCat(" ", ToString(source.attempt), "@", source.endpoint, source.copy.empty() ? "" : "+",
                source.copy);
}

struct WorkPrinter {
  std::string operator()(const wire::MapWork& work) const { return DescribeSplits(work); }
  std::string operator()(const wire::ReduceWork& work) const {
    std::string text = StrCat("partition ", work.partition, " from");
    for (const wire::MapOutput& source : work.sources) text += SourceText(source);
    return work.complete ? text : StrCat(text, " and more to come after ", work.position);
  }
  std::string operator()(const wire::FinishWork& work) const {
    if (work.is_paged) return work.success ? "commit, in pages" : "cleanup, in pages";
    return StrCat(work.success ? "commit of " : "cleanup of ", work.files.size(), " files",
                  work.bad_records.empty()
                      ? std::string()
                      : StrCat(" and ", work.bad_records.size(), " of bad records"));
  }
};

std::string SkipText(const std::vector<wire::BadRecord>& skip) {
  std::string text;
  for (const wire::BadRecord& record : skip) {
    text += record.input_path.empty() ? StrCat(" without key ", Printable(record.data))
                                      : StrCat(" without ", record.input_path, "@", record.offset);
  }
  return text;
}

std::string UpdatesText(const std::vector<wire::SourceUpdate>& updates) {
  std::string text;
  for (const wire::SourceUpdate& update : updates) {
    text += StrCat(text.empty() ? "" : "; ", "for ", ToString(update.attempt), ":");
    for (const wire::MapOutput& source : update.sources) text += SourceText(source);
    for (const uint32_t map : update.gone) text += StrCat(" m", map, " is gone");
    text += update.complete ? std::string(" and that is all")
                            : StrCat(" and more to come after ", update.position);
  }
  return text.empty() ? "nothing" : text;
}

struct ResponsePrinter {
  std::string operator()(const wire::ErrorResponse& response) const {
    return StrCat("error ", ErrorCodeName(response.code), ": ", response.text);
  }
  std::string operator()(const wire::ClusterResponse& response) const {
    std::string text =
        StrCat("cluster ", response.jobs_running, " running ", response.jobs_queued, " queued");
    for (const wire::WorkerView& worker : response.workers) {
      text += StrCat("; ", ToString(worker.ref), " ", worker.name,
                     !worker.alive        ? " lost "
                     : worker.quarantined ? " quarantined "
                                          : " alive ",
                     worker.busy, "/", worker.slots);
    }
    return text;
  }
  std::string operator()(const wire::PutBlobResponse& response) const {
    return StrCat("stored ", response.received_bytes, response.complete ? " complete" : "");
  }
  std::string operator()(const wire::GetBlobResponse& response) const {
    return StrCat("blob ", response.bytes.size(), " of ", response.total_bytes);
  }
  std::string operator()(const wire::SubmitJobResponse& response) const {
    return StrCat("submitted ", ToString(response.job), ": ", response.map_count, " maps, ",
                  response.reduce_count, " reduces, ", response.input_bytes, " bytes",
                  response.reusable_maps > 0
                      ? StrCat(", ", response.reusable_maps, " maps reusable")
                      : std::string(),
                  response.resume_note.empty() ? "" : "; ", response.resume_note);
  }
  std::string operator()(const wire::JobResponse& response) const { return Brief(response.job); }
  std::string operator()(const wire::ListJobsResponse& response) const {
    std::string text = "jobs";
    for (const wire::JobView& job : response.jobs) text += StrCat("\n    ", Brief(job));
    return text;
  }
  std::string operator()(const wire::ListTasksResponse& response) const {
    std::string text = StrCat("tasks ", response.total);
    for (const wire::TaskView& task : response.tasks) text += StrCat("\n    ", Brief(task));
    return text;
  }
  std::string operator()(const wire::GetLogResponse& response) const {
    return StrCat("log of ", ToString(response.attempt), " from ", response.offset, ": ",
                  Printable(response.text), response.more ? " (more follows)" : "");
  }
  std::string operator()(const wire::KillResponse& response) const {
    return StrCat("kill: ", StateName(response.state), response.already_ended ? " already" : "");
  }
  std::string operator()(const wire::GetSpecResponse& response) const {
    return StrCat("spec with ", response.spec.inputs.size(), " inputs");
  }
  std::string operator()(const wire::ExplainResponse& response) const {
    std::string text = response.summary;
    for (const wire::WaitingTasks& group : response.waiting) {
      text += StrCat("\n    ", group.count, " ", PhaseName(group.phase), ":");
      for (const TaskId& task : group.tasks) text += StrCat(" ", ToString(task));
      text += StrCat(": ", group.reason);
      if (!group.fix.empty()) text += StrCat(" -> ", group.fix);
    }
    return text;
  }
  std::string operator()(const wire::GetTaskResponse& response) const {
    std::string text = StrCat("rerun ", ToString(response.assignment.attempt), " ",
                              std::visit(WorkPrinter{}, response.assignment.work),
                              SkipText(response.assignment.skip));
    for (const wire::TaskSource& source : response.sources) {
      text += StrCat(" ", ToString(source.output.attempt),
                     source.held ? StrCat("@", source.output.endpoint) : std::string(" (gone)"));
    }
    if (response.awaits_workers) text += ", whose workers may return";
    if (response.failure)
      text += StrCat("; failed on ", response.worker_name, ": ", response.failure->message);
    return text;
  }
  std::string operator()(const wire::ProbePathResponse& response) const {
    std::string text = StrCat("path, awaiting [", Join(response.awaited, ","), "]");
    for (const auto& [worker, file] : response.workers)
      text += StrCat("; ", worker, " sees ", Printable(file.text), file.problem);
    return text;
  }
  std::string operator()(const wire::ListReplaysResponse& response) const {
    std::string text = StrCat("reruns ", response.attempts.size());
    for (const wire::GetTaskResponse& attempt : response.attempts)
      text += StrCat("\n    ", (*this)(attempt));
    return text;
  }
  std::string operator()(const wire::GetWorkerResponse& response) const {
    return StrCat("worker ", response.worker.name, " attempts ", response.attempts.size());
  }
  std::string operator()(const wire::ListFailuresResponse& response) const {
    std::string text = StrCat("failures ", response.failures.size());
    for (const wire::FailureReport& group : response.failures) {
      text += StrCat("\n    ", ToString(group.attempt), " ×", group.attempts_failed, " ",
                     DescribeFailure(group.failure));
    }
    return text;
  }
  std::string operator()(const wire::ListEventsResponse& response) const {
    std::string text = StrCat("events ", response.events.size());
    for (const wire::JobEvent& event : response.events) {
      text += StrCat("\n    ", NameOf(event.kind));
      if (event.job.value != 0)
        text += StrCat(" ", event.task ? ToString(*event.task) : ToString(event.job));
      if (event.attempt) text += StrCat(".", *event.attempt);
      if (!event.worker_name.empty()) text += StrCat(" ", event.worker_name);
      if (!event.text.empty()) text += StrCat(": ", event.text);
    }
    return text;
  }
  std::string operator()(const wire::DrainResponse& response) const {
    const wire::WorkerView& worker = response.worker;
    return StrCat("worker ", worker.name, worker.taken_out ? " taken out" : " put back", ", busy ",
                  worker.busy, ", holds ", worker.outputs_held, worker.note.empty() ? "" : ": ",
                  worker.note);
  }
  std::string operator()(const wire::SetJobResponse& response) const {
    return StrCat("set: ", StateName(response.state), response.resumed ? " resumed" : "", ", kept ",
                  response.maps_kept, " maps, ", response.reduces_kept, " reduces");
  }
  std::string operator()(const wire::NotLeaderResponse& response) const {
    return StrCat("not the leader; of term ", response.term, " it is ", response.endpoint);
  }
  std::string operator()(const wire::GcResponse& response) const {
    std::string text =
        StrCat("gc: ", response.map_outputs, " map outputs (", response.map_output_bytes,
               " bytes), ", response.plugins, " plugins (", response.plugin_bytes, " bytes), ",
               response.workers, " workers");
    for (const wire::ClaimAnswer& claim : response.claims)
      text += claim.ended ? " ended" : claim.known ? " active" : " unknown";
    return text;
  }
  std::string operator()(const wire::RegisterResponse& response) const {
    std::string text = StrCat("registered ", ToString(response.worker));
    if (!response.keep_running.empty())
      text += StrCat(" keep running ", AttemptList(response.keep_running));
    if (!response.keep_outputs.empty())
      text += StrCat(" keep outputs ", AttemptList(response.keep_outputs));
    return text;
  }
  std::string operator()(const wire::WorkResponse& response) const {
    if (const auto& page = response.finish_page)
      return StrCat("page of ", ToString(page->attempt), " at ", page->offset);
    if (!response.ended_jobs.empty()) {
      std::string text = "ended";
      for (const JobId job : response.ended_jobs) text += StrCat(" ", ToString(job));
      return text;
    }
    if (response.verdict == wire::WorkVerdict::kNothing) return UpdatesText(response.updates);
    if (response.verdict == wire::WorkVerdict::kLeave) return "leave";
    std::string text;
    for (const wire::Assignment& one : response.assignments) {
      text += StrCat(text.empty() ? "assigned " : ", ", ToString(one.attempt), " ",
                     std::visit(WorkPrinter{}, one.work),
                     one.earlier ? StrCat(" from ", ToString(one.earlier->attempt)) : std::string(),
                     SkipText(one.skip));
    }
    return text;
  }
  std::string operator()(const wire::ReportResponse& response) const {
    std::string text = "ok";
    if (!response.recorded.empty()) text += StrCat(" recorded ", AttemptList(response.recorded));
    if (!response.commit_granted.empty())
      text += StrCat(" granted ", AttemptList(response.commit_granted));
    if (!response.cancel.empty()) text += StrCat(" cancel ", AttemptList(response.cancel));
    if (!response.recall.empty()) text += StrCat(" recall ", AttemptList(response.recall));
    if (!response.drop_outputs.empty())
      text += StrCat(" drop ", AttemptList(response.drop_outputs));
    for (const JobId job : response.ended_jobs) text += StrCat(" ended ", ToString(job));
    for (const JobId job : response.kept_jobs) text += StrCat(" keep ", ToString(job));
    if (response.sweep) text += " sweep";
    for (const wire::PathProbe& probe : response.probes) text += StrCat(" look at ", probe.file);
    for (const wire::MapComparison& pair : response.comparisons) {
      text +=
          StrCat(" compare ", ToString(pair.now.attempt), " with ", ToString(pair.before.attempt),
                 "@", pair.before.endpoint, " in partition ", pair.partition);
    }
    for (const wire::CopyOrder& order : response.copies)
      text += order.kind == wire::CopyKind::kWrite
                  ? StrCat(" copy ", AttemptList(order.maps), " to ", order.name)
              : order.kind == wire::CopyKind::kRestore
                  ? StrCat(" restore ", order.copy, " as ", order.name)
                  : StrCat(" evict as ", order.name);
    if (response.all_copied) text += " all copied";
    if (response.log_bytes_granted > 0)
      text += StrCat(" send ", response.log_bytes_granted, " bytes of logs");
    return text + (response.leave ? " leave" : "");
  }
};

}  // namespace

std::string Brief(const wire::ResponseBody& body) { return std::visit(ResponsePrinter{}, body); }

std::string Brief(const wire::TaskView& task) {
  std::string text = StrCat(ToString(task.id), " ", StateName(task.state));
  for (const wire::AttemptView& attempt : task.attempts) {
    text += StrCat("; .", attempt.id.number, " ", StateName(attempt.state), " ",
                   attempt.worker_name, attempt.backup ? " backup" : "");
    if (!attempt.cause.empty()) text += StrCat(" (", attempt.cause, ")");
  }
  return text;
}

}  // namespace mr::coordinator
