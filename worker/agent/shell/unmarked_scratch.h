// Adopts the scratch directories of release 41193ea, which wrote no mark:
//
//   lock                      the worker's process id
//   map/j5-m0.0@1.run         map outputs; with .tmp while they are written
//   tmp/j5-m2.0@1/            working directories of attempts
//   tmp/j5-workdir/           and of jobs
//   plugins/<SHA-256>.so      cached plugins
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/io/env.h"

namespace mr::worker {

// If `root` has lock, map and tmp, and holds nothing but the entries above, removes the map outputs
// and working directories, which no later worker can use, and marks it. Leaves any other directory
// as it is. After a crash, the next call finishes the work. Errors: kUnavailable if a worker is
// still using the directory; those of CheckPrivateDirectory and Env.
Status AdoptUnmarkedScratch(Env& env, const std::string& root, std::string_view version);

}  // namespace mr::worker
