// The report in which mrsubmit describes all stages of a pipeline or chain to the coordinator. The
// coordinator knows only jobs, and forgets old ones, so each job carries a whole report in its
// labels. Between submissions, wire::SetJobRequest::pipeline_report updates the report. Pure.
//
//   mr.pipeline-run        random; the same for all jobs of one command
//   mr.pipeline-report     FORMAT SEQUENCE PIECES
//   mr.pipeline-report-0   the text of the report, cut into pieces that fit into labels
//   mr.pipeline-report-1   …
//
// The text is a record for the run and one for each stage, with ';' between records and ' ' between
// fields. The fields are in the order of VisitFields() in pipeline_report.cc. Empty fields and
// zeros at the end of a record are left out. A reader ignores further fields, so a new field needs
// no new FORMAT. Lists have commas, and names have %XX for all bytes but letters, digits and "_-.".
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/output/labels.h"
#include "common/wire/views.h"

namespace mr::api {

inline constexpr char kRunLabel[] = "mr.pipeline-run";
inline constexpr char kReportLabel[] = "mr.pipeline-report";
// A chain's jobs have this label instead of kPipelineLabel, which other programs also act on.
inline constexpr char kChainOutputLabel[] = "mr.pipeline-output";
inline constexpr size_t kReportPiecesMax = 64;
inline constexpr size_t kReportStagesMax = 1000;

struct StageReport {
  // The numbers of both enumerations are part of the format.
  enum class Kind : uint8_t { kPlain, kLoop, kCopiedLoop, kIncremental };
  enum class State : uint8_t { kWaiting, kLeftOut, kBegun, kDone, kReused, kFailed, kUnknown };

  std::string name = {};             // the kStageLabel of its jobs
  std::vector<uint64_t> after = {};  // indexes of earlier stages, ascending
  State state = State::kWaiting;
  Kind kind = Kind::kPlain;   // kCopiedLoop: a job that copies the last round follows the rounds
  uint64_t result_bytes = 0;  // with kDone and kReused
  // Totals of the jobs that the command has seen end.
  uint64_t jobs = 0;
  uint64_t started_unix_ms = 0;
  uint64_t elapsed_ms = 0;  // until the end of the last job
  uint64_t input_bytes = 0;
  uint64_t output_bytes = 0;
  uint64_t cpu_ms = 0;
  // Units are rounds or batches.
  uint64_t units_done = 0;
  uint64_t units_reused = 0;
  uint64_t units_max = 0;    // a loop's `at-most`, or the total number of batches
  std::string counter = {};  // a loop's `until-zero`

  bool is_loop() const { return kind == Kind::kLoop || kind == Kind::kCopiedLoop; }
  // Adds a job to the totals. One that has not ended counts until `now_unix_ms`.
  void Count(const wire::JobView& job, int64_t now_unix_ms);
  friend bool operator==(const StageReport&, const StageReport&) = default;
};

struct PipelineReport {
  uint64_t sequence = 0;  // the report with the highest number supersedes the run's others
  // The totals lack the jobs above `newest_job`, and those in `watched_jobs`. Another command may
  // have submitted a watched job.
  uint64_t newest_job = 0;
  std::vector<uint64_t> watched_jobs = {};
  bool has_ended = false;  // whether the command has ended
  uint64_t exit_code = 0;
  uint64_t stages_omitted = 0;  // because they did not fit
  std::vector<StageReport> stages = {};
  friend bool operator==(const PipelineReport&, const PipelineReport&) = default;
};

// Returns at most kReportPiecesMax + 1 labels. If not all stages fit, it keeps the stages around
// the first unfinished stage.
Labels EncodeReport(const PipelineReport& report);
// None if there is no report, or it is malformed or in a newer format.
std::optional<PipelineReport> DecodeReport(const Labels& labels);
// The report's sequence number, without reading the rest. 0 if there is none.
uint64_t ReportSequenceOf(const Labels& labels);

// The id of the job's run; empty without kRunLabel. It depends on the user, so that no one can add
// jobs to the run of another.
std::string RunIdOf(const wire::JobView& job);
// Derives the URL of the run's page from the job's. Empty if the job has no page or no run.
std::string RunPageOf(const wire::JobView& job, const std::string& job_page);

// What the job's completed tasks have written.
uint64_t OutputBytesOf(const wire::JobView& job);

}  // namespace mr::api
