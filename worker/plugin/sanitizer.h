// Plugins that were built with a sanitizer. Its runtime must be in the process from the start, so
// mrtask runs itself again with the runtime preloaded.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/io/env.h"
#include "worker/plugin/elf_file.h"

namespace mr::worker {

// MR_FLAG_* of the sanitizers in this process, whether it was built with them or they were
// preloaded.
uint32_t LoadedSanitizers();

// Only those that were preloaded. They have their own crash handlers and need much memory.
uint32_t PreloadedSanitizers();

// The runtimes that a plugin loads as shared libraries: "libasan.so.8".
std::vector<std::string> NeededSanitizers(const ElfFile& plugin);

// Runs this program again, with the same arguments and the runtimes that the plugin needs. Returns
// if they are loaded already, or if it needs none. Errors: kInvalidArgument if a runtime cannot be
// loaded here. Call it before user code runs and before there are threads.
Status PreloadSanitizers(Env& env, const std::string& plugin, char* const* arguments);

}  // namespace mr::worker
