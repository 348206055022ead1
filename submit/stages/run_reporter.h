// Keeps the coordinator informed about the stages of a pipeline or a chain, for its web page. The
// reports are not part of any recipe, and send errors are ignored. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "common/web/api/pipeline_report.h"
#include "submit/stages/run_stages.h"

namespace mr::submit {

class RunReporter {
 public:
  // All arguments must outlive the reporter. `progress` is read for each report.
  RunReporter(const RunSite& site, const RunOptions& whole, std::span<const RunnableStage> stages,
              const std::vector<StageProgress>& progress);

  // Adds the labels to a job of `stage` that is about to be submitted.
  void Label(size_t stage, wire::JobConfig& config);
  // `attached`: another command has submitted the job.
  void Watches(JobId job, bool attached);
  // Records the final state of a watched job.
  void Ended(size_t stage, const wire::JobView& job);
  void Completed(size_t stage, uint64_t result_bytes);

  // Sends a report if the state of a stage has changed since the last one.
  void SendIfChanged();
  void SendEnd(int exit_code);

 private:
  // The stage that copies a loop's result is always last, and shares the loop's report.
  api::StageReport& ReportOf(size_t stage);
  api::StageReport::State StateOf(size_t stage) const;
  // Returns whether the state of a stage has changed.
  bool Update();
  Labels Encode();
  void Send();

  const RunSite& site_;
  const std::span<const RunnableStage> stages_;
  const std::vector<StageProgress>& progress_;
  const bool is_needed_;  // a local cluster has no page
  Labels labels_;         // of all jobs
  api::PipelineReport report_;
  std::map<uint64_t, JobId> own_watched_;  // by number
  JobId last_ended_;                       // of the jobs that this command has submitted
  bool has_news_ = false;
};

}  // namespace mr::submit
