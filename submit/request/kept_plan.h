// Decides whether a job keeps its finished tasks, and which kept work it continues
// (common/output/kept_work.h).
//
// The name of kept work is "<digest>-<random>-<number>-…". The digest covers the recipe, and the
// numbers are the settings from which the coordinator plans the splits. So one listing tells a
// command all that it needs, and it writes nothing.
#pragma once

#include <cstdint>
#include <string>

#include "common/io/env.h"
#include "common/wire/job.h"

namespace mr::submit {

struct KeptPlan {
  std::string name;  // empty: there is nothing to continue
  uint64_t tasks = 0;
};

// `config` must already have its recipe labels, if any, and its number of reduce tasks.
KeptPlan FindKeptPlan(Env& env, const wire::JobConfig& config);

// Call it after each sizing. If the job can keep its work, gives it the name and the splits of
// `plan`, or else a new name.
void FollowKeptPlan(const KeptPlan& plan, wire::JobConfig& config);

// The note about kept tasks that follows an unsuccessful job. Empty if nothing is kept.
std::string DescribeKeptWork(Env& env, const wire::JobConfig& config);

}  // namespace mr::submit
