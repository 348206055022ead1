// Checks the laws of a job on the beginning of its input, for `mrsubmit test`.
#pragma once

#include <string>

#include "common/abi/mr_abi.h"
#include "common/io/env.h"
#include "common/wire/law_check.h"

namespace mr::worker {

struct LawPlace {
  std::string scratch_dir;  // exists; for user code
  std::string program;      // mrtask, which examines a process that died
};

// All user code runs in forked copies of this process. After 20 s of reducing the input, uses the
// smallest one found so far. Errors: those of reading the input; kInvalidArgument if all of the
// input is needed and is too large.
Result<wire::LawReport> CheckLaws(Env& env, const mr_job_def& job, const wire::LawOrder& order,
                                  const LawPlace& place);

}  // namespace mr::worker
