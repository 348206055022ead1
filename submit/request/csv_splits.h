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
// A job that handles the header itself may drop the first record of each task, losing a row in
// every later split. So a file that seems to have a header is split only if the job declares or
// skips the header. `has_own_size` (the user chose the split size) overrides this rule, and also
// splits small files. Errors: those of reading the files.
Result<UnsplitCsv> DecideCsvSplits(Env& env, bool reads_header, bool has_own_size,
                                   wire::JobSpec& spec);

}  // namespace mr::submit
