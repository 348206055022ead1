// Decides whether several tasks read each large CSV file of a job.
#pragma once

#include <string>

#include "common/io/env.h"
#include "common/wire/job.h"

namespace mr::submit {

// Both texts are empty unless a file that is worth several tasks gets only one.
struct UnsplitCsv {
  std::string reason;  // for the plan
  std::string note;    // only if the file is very large
};

// Sets spec.config.plan.split_csv, which a cluster with protocol 1.0 ignores.
//
// A job that gets a header as a record may take the first record of its task for it, and would
// lose a row in each further split. So a file that seems to begin with a header is split only if
// the job reads it as such or leaves it out. With `has_own_size`, a split size that the user has
// chosen, that does not matter, and small files are split too. Errors: those of reading the files.
Result<UnsplitCsv> DecideCsvSplits(Env& env, bool reads_header, bool has_own_size,
                                   wire::JobSpec& spec);

}  // namespace mr::submit
