// Runs the attempt in a capsule, as mrworker would have it run, but without a cluster.
#pragma once

#include <optional>
#include <string>

#include "common/base/result.h"
#include "common/io/env.h"
#include "common/wire/capsule.h"
#include "worker/task/tools/capsule.h"

namespace mr::worker {

enum class ReplayIn : uint8_t {
  kChild,        // a child process, whose death is explained
  kSilentChild,  // the same, but nothing that it prints is passed on
  kHere,         // this process, for debuggers
};

// The outcome may be a failure of user code. Everything that the attempt writes is in the capsule.
// Errors: kNotFound if a map output is missing; those of starting a process.
Result<wire::AttemptOutcome> Replay(Env& env, const Capsule& capsule, ReplayIn place);

// Compares the outputs of two replays of one map. `earlier`: the directory of the other capsule.
// Errors: those of FindDifference.
Result<std::optional<wire::RecordDifference>> CompareReplays(Env& env, const std::string& earlier,
                                                             const Capsule& capsule);

}  // namespace mr::worker
