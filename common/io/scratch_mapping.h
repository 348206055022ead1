// Writable memory that is backed by a file, and so does not count against RLIMIT_DATA.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "common/base/result.h"

namespace mr {

// Creates the file `path` with this size, and maps it. The caller removes the file.
Result<std::shared_ptr<void>> MapScratchFile(const std::string& path, uint64_t bytes);

}  // namespace mr
