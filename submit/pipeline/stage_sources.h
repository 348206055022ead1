// Turns the references of a stage into files and values: those of the user's inputs, and those of
// the outputs that earlier stages have.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/io/env.h"
#include "submit/pipeline/batches.h"
#include "submit/pipeline/pipeline.h"
#include "submit/pipeline/stage_options.h"
#include "submit/pipeline/stored_output.h"

namespace mr::submit {

using WarningSink = std::function<void(const std::vector<std::string>&)>;

struct ResolvedJob {
  RunOptions options = {};  // without inputs
  std::vector<RecipeFile> inputs = {};
  bool has_empty_reference = false;  // to a named output that was never written
};

class StageSources {
 public:
  // Inputs skip the content of `output_dir` and of `stage_dirs`.
  StageSources(Env& env, std::string output_dir, std::vector<std::string> stage_dirs,
               WarningSink warn);

  // From here on, references to the stage mean this output, or these batches. All must be whole.
  void SetResult(size_t stage, StoredOutput output);
  void SetResult(size_t stage, const std::vector<Batch>& batches, bool per_file);
  // The output of a stage that is not incremental.
  const StoredOutput& OutputOf(size_t stage) const;

  // Errors: those of ExpandInputs() and OptionsOfStage().
  Result<ResolvedJob> Resolve(const StageJob& job);
  // Lists the files that the job names itself. Each list is made once, so all stages and rounds get
  // the same files, and a job fails if one of them has changed since.
  Status ListOwnInputs(const StageJob& job);
  // Checks that the job names no file twice, also through a symbolic link or with another tag, and
  // no directory that contains the pipeline's output.
  Status CheckUniqueInputs(const StageJob& job);
  // Checks that no other command has replaced an output that the job has as a side file. Call it
  // after the job's recipe is made, which looks at these directories by itself.
  Status CheckSideOutputs(const StageJob& job) const;

 private:
  struct StageResult {
    std::vector<Batch> batches;  // one, unless the stage is incremental
    bool is_incremental = false;
    bool per_file = false;
  };

  Result<const std::vector<RecipeFile>*> List(const std::vector<InputPattern>& patterns);
  std::vector<RecipeFile> Parts(const OutputReference& output, const std::string& tag) const;
  ReferencedFiles AsSideFile(const OutputReference& output) const;

  Env& env_;
  const std::string output_dir_;
  std::vector<std::string> skipped_dirs_;
  const WarningSink warn_;
  std::map<size_t, StageResult> results_;
  std::set<std::pair<size_t, std::string>> checked_counters_;  // not again in each round
  std::vector<std::pair<std::vector<InputPattern>, std::vector<RecipeFile>>> lists_;
};

}  // namespace mr::submit
