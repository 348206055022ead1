// Resolves a stage's references to the user's inputs and to earlier stages into files and values.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/io/env.h"
#include "common/wire/diagnostic.h"
#include "submit/pipeline/batches.h"
#include "submit/pipeline/counter_names.h"
#include "submit/pipeline/damaged_files.h"
#include "submit/pipeline/pipeline.h"
#include "submit/pipeline/stored_output.h"
#include "submit/request/input_selection.h"

namespace mr::submit {

using WarningSink = std::function<void(const wire::Diagnostics&)>;

struct ResolvedJob {
  RunOptions options = {};  // without inputs
  std::vector<RecipeFile> inputs = {};
  bool has_empty_reference = false;  // to a named output that was never written
};

class StageSources {
 public:
  // Inputs skip the content of `output_dir` and of `stage_dirs`.
  // `keeps_dead_links`: see ExpandInputs().
  StageSources(Env& env, std::string output_dir, std::vector<std::string> stage_dirs,
               std::vector<std::string> stage_names, WarningSink warn, bool keeps_dead_links);

  // From here on, references to the stage mean this output, or these batches. All must be whole.
  void SetResult(size_t stage, StoredOutput output);
  void SetResult(size_t stage, const std::vector<Batch>& batches, bool per_file);
  // The output of a stage that is not incremental.
  const StoredOutput& OutputOf(size_t stage) const;

  // The external input files of all stages, without duplicates or tags.
  Result<std::vector<RecipeFile>> AllOwnInputs(const std::vector<Stage>& stages);
  // From here on, no job gets the files that this stage has found to be damaged.
  Status LeaveOutDamaged(size_t check_stage);
  const DamagedFiles& damaged() const { return damaged_; }
  // Warns once if the stage has never counted this counter.
  void CheckCounter(size_t stage, const std::string& reference, const StoredCounters& counters);

  // Errors: those of ExpandInputs(), SelectInputs() and FindFilesWithoutRows(); kInvalidArgument
  // if a side file must be one file and is not. The caller adds the output and the labels.
  Result<ResolvedJob> Resolve(const StageJob& job);
  // Lists the job's external input files. Listings are cached, so all stages and rounds with equal
  // conditions get the same files, and a job fails if one of them has changed since.
  Status ListOwnInputs(const StageJob& job);
  // Checks that the job names no file twice, also through a symbolic link or with another tag, and
  // no directory that contains the pipeline's output.
  Status CheckUniqueInputs(const StageJob& job);
  // Checks that no other command has replaced an output that the job has as a side file. Call it
  // after MakeRecipe(), which lists these directories again.
  Status CheckSideOutputs(const StageJob& job) const;

 private:
  struct StageResult {
    std::vector<Batch> batches;  // one, unless the stage is incremental
    bool is_incremental = false;
    bool per_file = false;
  };

  struct Listing {
    std::vector<InputPattern> patterns;
    std::vector<std::string> where;  // the conditions, and the options that affect them
    std::vector<RecipeFile> files;
    SkippedInputs skipped;
    where::TypesByTag condition_types;
    std::optional<std::set<std::string>> without_rows = {};   // known once a job reads rows
    std::set<std::vector<std::string>> member_patterns = {};  // of each job that reads members
    uint32_t record_lines = 0;                                // see RecordLinesToCheck()
  };

  Result<Listing*> List(const std::vector<InputPattern>& patterns, const StageJob& job);
  Result<std::vector<wire::InputFile>> Expand(const std::vector<InputPattern>& patterns,
                                              DirectoryFilter* filter,
                                              wire::Diagnostics& warnings) const;
  Status SelectParts(wire::JobConfig& config, std::vector<RecipeFile>& parts,
                     SkippedInputs& skipped) const;
  Status AddListed(Listing& listing, RowReading reading, std::vector<RecipeFile>& inputs);
  std::vector<RecipeFile> Parts(const OutputReference& output, const std::string& tag) const;
  Status AddSideFile(const StageSideFile& side, wire::JobConfig& config) const;
  std::string CounterValueOf(const CounterParam& param);

  Env& env_;
  const std::string output_dir_;
  std::vector<std::string> skipped_dirs_;
  const std::vector<std::string> stage_names_;
  const WarningSink warn_;
  const bool keeps_dead_links_;
  DamagedFiles damaged_;
  std::map<size_t, StageResult> results_;
  std::set<std::pair<size_t, std::string>> checked_counters_;  // so that a loop warns only once
  std::deque<Listing> lists_;  // adding one does not move the others
};

}  // namespace mr::submit
