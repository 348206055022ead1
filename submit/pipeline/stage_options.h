// The options with which a stage runs, once the stages that it refers to have their results. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "submit/pipeline/pipeline.h"
#include "submit/request/job_request.h"

namespace mr::submit {

struct ReferencedFiles {
  std::vector<std::string> parts = {};  // absolute paths, in order
  // A name for exactly these parts as a side file, such as their directory; empty if there is none.
  std::string as_side_file = {};
};

// What references stand for. A loop stands for its last round, but in its own rounds for the
// previous one.
struct ReferenceValues {
  std::function<Result<ReferencedFiles>(const OutputReference&)> files;
  // As text; "0" if it was never counted.
  std::function<Result<std::string>(size_t stage, const std::string& counter)> counter;
};

// `round` counts from 1, and is ignored for a stage without `repeat`.
const StageJob& JobOfRound(const Stage& stage, uint32_t round);

// The options of `job` with its inputs, side files and parameters complete. The caller adds the
// output, the labels and --overwrite. There are no inputs if they are all named outputs that
// were never written. Errors: those of `values`; kInvalidArgument if a side file needs to be one
// file and is not.
Result<RunOptions> OptionsOfStage(const StageJob& job, const ReferenceValues& values);

}  // namespace mr::submit
