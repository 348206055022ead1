// A capsule (common/wire/capsule.h) on disk, as mrtask sees it.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/io/env.h"
#include "common/wire/capsule.h"

namespace mr::worker {

// In a capsule while mrtask works on it: scratch files.
inline constexpr char kCapsuleScratchDirectory[] = "tmp";

struct Capsule {
  std::string directory;     // absolute
  wire::CapsuleOrder order;  // with absolute paths

  // Errors: kNotFound if there is no order in `path`; kInvalidArgument if it is damaged;
  // kUnsupported if a newer version wrote it.
  static Result<Capsule> Open(Env& env, const std::string& path);

  std::string Path(std::string_view name) const { return JoinPath(directory, name); }
  Status Write(Env& env, const wire::CapsuleOutcome& outcome) const;
};

}  // namespace mr::worker
