// The labels from which the coordinator makes the page of a pipeline (common/web/api/pipeline_*.h).
#include <set>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/web/api/pipeline_answers.h"
#include "test/fuzz/fuzz.h"

namespace mr::fuzz {

// A line for each job: its state, and its labels with '|' between them.
void OneInput(std::string_view bytes) {
  constexpr int64_t kNow = 1'700'000'000'000;
  const char* const names[] = {api::kRunLabel, api::kReportLabel, "mr.pipeline-report-0",
                               kPipelineLabel, kStageLabel,       kAfterLabel,
                               kRoundLabel,    kBatchLabel};
  std::vector<wire::JobView> jobs;
  for (const std::string_view line : Split(bytes, '\n')) {
    if (line.empty()) continue;
    wire::JobView& job = jobs.emplace_back();
    job.id.value = jobs.size();
    job.state = static_cast<wire::JobState>(static_cast<uint8_t>(line[0]) %
                                            std::size(wire::kJobStateNames));
    job.submitted_unix_ms = kNow;
    const std::vector<std::string_view> values = Split(line.substr(1), '|');
    for (size_t i = 0; i < std::min(values.size(), std::size(names)); ++i) {
      if (!values[i].empty()) job.labels[names[i]] = Printable(values[i]);
    }
    if (const std::optional<api::PipelineReport> report = api::DecodeReport(job.labels))
      CHECK(api::DecodeReport(api::EncodeReport(*report)) == report);
  }
  const std::vector<api::RunJobs> runs = api::GroupRuns(jobs);
  CHECK(api::PipelinesPage(runs, jobs, {}, kNow));
  for (const api::RunJobs& run : runs) {
    CHECK(api::FindRun(runs, ToString(run.jobs.front()->id)) == &run);
    // The page draws the graph in one pass, so a stage must follow those that it reads.
    const Json answer = api::PipelineAnswer(run, jobs, kNow);
    std::set<std::string> earlier;
    for (const Json& stage : answer.at("stages")) {
      for (const Json& name : stage.at("after")) CHECK(earlier.contains(name));
      CHECK(earlier.insert(stage.at("name").get<std::string>()).second);
    }
  }
}

std::vector<std::string> Seeds() {
  return {
      "0r|1 1 1|;a  2;b 0|/out|a\n"
      "3r|1 2 1|1 1,2 1 130;a  3  9 1 1700000000000 5;b 0 2 1        1 9 x%20y|/out|b|a|2",
      "1|||/out|b|a,c|1\n2|||/out|a|b||77\n4|||/out|b|a"};
}

}  // namespace mr::fuzz
