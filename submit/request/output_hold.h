// Checks and claims a run's output directory before anything starts.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/io/env.h"
#include "common/wire/job.h"

namespace mr::submit {

// A local run's hold on its output directory. It ends with this process, even if that is killed;
// the next run can then take the directory.
class OutputHold {
 public:
  // Creates the directory if it is missing. `nonce` is that of the job that will write there.
  // Errors: kAlreadyExists if another job holds the directory; those of Env if it is not writable.
  static Result<std::unique_ptr<OutputHold>> Acquire(Env& env, const std::string& output_dir,
                                                     uint64_t nonce);
  // Releases the directory, and removes it if Take created it and it is still empty.
  ~OutputHold();
  uint64_t nonce() const { return nonce_; }

 private:
  OutputHold(Env& env, std::string output_dir, uint64_t nonce, bool made)
      : env_(env), output_dir_(std::move(output_dir)), nonce_(nonce), made_(made) {}

  Env& env_;
  const std::string output_dir_;
  const uint64_t nonce_;
  const bool made_;
  std::unique_ptr<FileLock> lock_;
};

// For a run on a cluster, where tasks claim the directory themselves. Errors: kAlreadyExists if
// this machine sees the claim of another job, in the directory or in that of a stage. `is_over`
// tells whether the cluster has ended and cleaned up a job. The claim of such a job was made by a
// late task, and this run's tasks will replace it.
Status CheckNotHeld(Env& env, const std::string& output_dir,
                    const std::function<bool(JobId)>& is_over);

// For a dry run: the errors that OutputHold::Acquire would report, as far as they show without
// writing anything.
Status CheckCanHold(Env& env, const std::string& output_dir);

// Checks that the output in `stage_dir` is that of `job`, the stage of a chain that has just
// succeeded. If this machine does not see a receipt there yet, the check passes. Errors:
// kAlreadyExists naming the other job.
Status CheckStageOutput(Env& env, const std::string& stage_dir, JobId job);

// Checks that --overwrite does not replace files that the job reads. Errors: kInvalidArgument
// naming the input, side file or --job-dir. Files in OUT/_work are never replaced.
Status CheckReadsNoOutput(const wire::JobSpec& spec);

// Sets needs_minor if the job's output directory has a _work, or may get one. Workers of protocol
// 1.0 refuse such a directory in a file system, and --overwrite makes them empty it in a store.
void ProtectWorkDirectory(Env& env, wire::JobConfig& config);

// A note for the user if only the workers can see the output of a successful job on a cluster, else
// "".
std::string TellIfElsewhere(Env& env, JobId job, const wire::WritingConfig& writing);

}  // namespace mr::submit
