// Fetches the map outputs that a reduce in a capsule reads: from the workers that still have them,
// or from the directories that its order names.
#pragma once

#include "common/base/result.h"
#include "common/io/env.h"
#include "worker/task/tools/capsule.h"

namespace mr::worker {

// Writes a run file for each source into the capsule's maps/, unless it is already there. All its
// partitions are empty, except for the one that this reduce reads. The outcome lists the sources
// that could not be fetched, and the first failure. Errors: kInvalidArgument if the attempt is not
// a reduce; kNoSpace, kIo.
Result<wire::CapsuleOutcome> CollectMapOutputs(Env& env, const Capsule& capsule);

}  // namespace mr::worker
