#include "submit/request/chain.h"

#include <algorithm>
#include <charconv>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/io/env.h"
#include "common/options/job_options.h"
#include "common/wire/chain_output.h"
#include "submit/errors/error_codes.h"
#include "submit/request/csv_options.h"
#include "submit/request/table_job.h"
#include "submit/request/work_places.h"

namespace mr::submit {
namespace {

constexpr uint32_t kStagesMax = 100;

struct StageValue {
  uint32_t stage = 0;
  std::string value;
};

// "2:NAME=VALUE"
Result<StageValue> ParseStageValue(const std::string& option, const std::string& text,
                                   size_t stages) {
  const size_t colon = text.find(':');
  StageValue parsed;
  if (colon == std::string::npos || !ParseWhole(text.substr(0, colon), parsed.stage)) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("--", option, ": '", text,
                       "' does not begin with a stage number and a colon, as in 2:…"));
  }
  if (parsed.stage < 2 || parsed.stage > stages) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("--", option, ": '", text, "' is for stage ", parsed.stage, ", but ",
                       stages == 1 ? std::string("there is no --then")
                                   : StrCat("the stages after --then are 2 to ", stages)));
  }
  parsed.value = text.substr(colon + 1);
  return parsed;
}

// ":JOB" names another job of the previous stage's plugin.
std::string PluginOf(const RunOptions& whole, uint32_t stage) {
  const std::string& own = stage == 1 ? whole.plugin : whole.then[stage - 2].plugin;
  if (stage == 1 || own.front() != ':') return own;
  return ParsePluginReference(PluginOf(whole, stage - 1)).plugin + own;
}

}  // namespace

Result<std::vector<StageOptions>> ReadStages(const Settings& settings) {
  std::vector<StageOptions> stages;
  for (const std::string& plugin : settings.All("then")) {
    if (plugin.empty()) return Fail(ErrorCode::kInvalidArgument, "--then: name a PLUGIN[:JOB]");
    stages.push_back({plugin, {}, std::nullopt});
  }
  if (stages.size() >= kStagesMax) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("--then was given ", stages.size(), " times; a chain has at most ",
                       kStagesMax, " stages"));
  }
  for (const std::string& text : settings.All("then-param")) {
    MR_ASSIGN_OR_RETURN(StageValue parsed, ParseStageValue("then-param", text, stages.size() + 1));
    stages[parsed.stage - 2].params.push_back(std::move(parsed.value));
  }
  for (const std::string& text : settings.All("then-reducers")) {
    MR_ASSIGN_OR_RETURN(const StageValue parsed,
                        ParseStageValue("then-reducers", text, stages.size() + 1));
    MR_ASSIGN_OR_RETURN(stages[parsed.stage - 2].reducers,
                        ParseReducers("then-reducers", parsed.value));
  }
  return stages;
}

std::string HomeOfStages(const RunOptions& whole, const std::string& output) {
  return whole.config.dataset_layout ? BesideOutput(output, wire::kStagesSuffix) : output;
}

std::string StageName(uint32_t stage) { return StrCat("_stage", stage); }

std::string StageDirectory(const std::string& home, uint32_t stage) {
  return JoinPath(home, StageName(stage));
}

RunOptions StageRunOptions(const RunOptions& whole, uint32_t stage) {
  const auto stages = static_cast<uint32_t>(whole.then.size() + 1);
  RunOptions options = whole;
  wire::JobConfig& config = options.config;
  options.then.clear();
  config.stage = stage;
  config.stages = stages;
  if (stage > 1) {
    const StageOptions& own = whole.then[stage - 2];
    options.plugin = PluginOf(whole, stage);
    options.params = own.params;
    options.reducers = own.reducers;
    options.inputs.clear();
    options.stdin_is_input = false;
    options.input_format_given = false;
    if (options.combiner == "on") options.combiner = "auto";
    config = WithoutFirstStageOptions(std::move(config));
  }
  if (stage < stages) {
    // The next stage reads this output at once, and compressed files cannot be split.
    config.output_dir = StageDirectory(HomeOfStages(whole, whole.config.output_dir), stage);
    config.output_compression = wire::Compression::kNone;
    config.partition_by.clear();
    options.compression_given = false;
    options.output = whole.output == "-" ? config.output_dir
                                         : StageDirectory(HomeOfStages(whole, whole.output), stage);
  }
  return options;
}

Status ConnectStages(std::span<const PluginJob> jobs, std::span<RunOptions> stages) {
  CHECK_EQ(jobs.size(), stages.size());
  // A filter passes on the format and the columns that it gets. So what counts for a stage is the
  // nearest one before it, and the nearest one after it, that is no filter.
  std::optional<size_t> writer;
  for (size_t i = 0; i < jobs.size(); ++i) {
    const PluginJob& job = jobs[i];
    RunOptions& options = stages[i];
    if (const Status tags = i > 0 ? CheckInputTags(job, {""}) : Status(); !tags)
      return Fail(InContext(StrCat("stage ", i + 1), tags.error()));
    if (writer) {
      const auto params = CheckParams(job, options.params);
      const std::string why = WhyColumnsDiffer(jobs[*writer].output_columns,
                                               params ? ChosenColumnsOf(job, "", *params) : "");
      if (!why.empty()) {
        return Refuse(kCodeTable, ErrorCode::kInvalidArgument,
                      StrCat("stage ", i + 1, " (", job.name, ") cannot read the output of stage ",
                             *writer + 1, " (", jobs[*writer].name, "), which ", why));
      }
    } else {
      PassOnCsvOptions(stages.front().config, job, options.config);
    }
    const std::span<const PluginJob> later = jobs.subspan(i + 1);
    const auto reader = std::ranges::find(later, false, &PluginJob::keeps_rows);
    options.next_stage_reads_text = reader != later.end() && ReadsText(*reader);
    // --output-format is for the result. Other stages follow it as far as they can.
    std::string& format = options.output_format;
    if (job.keeps_rows) {
      if (!later.empty() || writer) format.clear();
      continue;
    }
    writer = i;
    if (reader == later.end()) continue;
    if (WritesRows(job))
      format = options.next_stage_reads_text || format == "jsonl" ? "jsonl" : "";
    else if (format == "parquet" || format == "csv")
      format.clear();
  }
  return {};
}

}  // namespace mr::submit
