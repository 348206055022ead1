// Files that a program writes to a path chosen by the user: a process id, an address, an export.
// Such a file replaces only a file of the same kind, and the program removes it only if the content
// is still its own.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/io/env.h"

namespace mr {

// Checks the first 4 KiB of the file at `path`. Errors: kAlreadyExists if the file is neither empty
// nor of this kind, or if it is not a regular file (for instance, a device or a link).
Status CheckOwnKind(Env& env, const std::string& path, std::string_view kind,
                    const std::function<bool(std::string_view)>& is_kind);

// Removes the file if its content is still `text`; otherwise leaves it alone.
Status RemoveIfHolds(Env& env, const std::string& path, std::string_view text);

// When the process started, in clock ticks since boot; none if it has ended, or only its parent
// still remembers it.
std::optional<uint64_t> StartTicks(Env& env, uint64_t pid);

// Returns the text that it has written, for RemoveIfHolds. Errors: also those of CheckOwnKind.
Result<std::string> WritePidFile(Env& env, const std::string& path, int64_t pid);

}  // namespace mr
