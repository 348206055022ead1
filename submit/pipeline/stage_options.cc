#include "submit/pipeline/stage_options.h"

#include <utility>

#include "common/base/strings.h"
#include "submit/errors/error_codes.h"

namespace mr::submit {

const StageJob& JobOfRound(const Stage& stage, uint32_t round) {
  return stage.repeat && round > 1 ? stage.repeat->later : stage.job;
}

Result<RunOptions> OptionsOfStage(const StageJob& job, const ReferenceValues& values) {
  RunOptions options = job.options;
  for (const StageInput& input : job.inputs) {
    if (!input.output) {
      options.inputs.push_back(input.pattern);
      continue;
    }
    MR_ASSIGN_OR_RETURN(ReferencedFiles files, values.files(*input.output));
    for (std::string& part : files.parts)
      options.inputs.push_back({std::move(part), input.pattern.tag});
  }
  for (const StageSideFile& side : job.side_files) {
    MR_ASSIGN_OR_RETURN(const ReferencedFiles files, values.files(side.output));
    if (side.is_table && !files.as_side_file.empty()) {
      options.config.side_files[side.name] = files.as_side_file;
    } else if (files.parts.size() == 1) {
      options.config.side_files[side.name] = files.parts.front();
    } else if (side.required || !files.parts.empty()) {
      return Refuse(kCodeSideFile, ErrorCode::kInvalidArgument,
                    StrCat(side.origin, ": the side file ", side.name,
                           " must be one file, but the output that it refers to has ",
                           Counted(files.parts.size(), "file"),
                           ". Let a stage with reducers = 1 write it as its main output"));
    }
  }
  for (const CounterParam& param : job.counters) {
    MR_ASSIGN_OR_RETURN(const std::string value, values.counter(param.stage, param.counter));
    options.params.push_back(StrCat(param.name, "=", value));
  }
  return options;
}

}  // namespace mr::submit
