// Runs a capsule under gdb, valgrind or pdb.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/io/env.h"
#include "submit/replay/capsule.h"

namespace mr::submit {

enum class Tool : uint8_t { kNone, kGdb, kValgrind, kPdb };

// The commands that gdb executes first. They run the program into the user's function, with
// the order's last record or group, and make it stop at exceptions. `sources`: a command for people
// who read the script, or empty. Pure.
std::string GdbScript(const wire::CapsuleOrder& order, const std::string& sources = "");

// A source file, as the plugin's debug information names it.
struct SourcePlace {
  std::string file;
  std::string directory;  // that has probably moved if the file is missing
  friend bool operator==(const SourcePlace&, const SourcePlace&) = default;
};
// Reads what gdb prints for `info types` and `info source`. Empty if it does not know the file.
// Pure.
SourcePlace ParseSourcePlace(std::string_view info);

// If the source of the capsule's job is not where it was when the plugin was compiled: the gdb
// command that says where it is now, "set substitute-path /build/totals DIR". Otherwise empty.
std::string MovedSources(Env& env, const Capsule& capsule);

// Runs the tool on this terminal with `arguments` of the user, and returns its exit code. For
// `sources`, see GdbScript. Errors: kInvalidArgument if the tool is not installed.
Result<int> RunTool(Env& env, Capsule& capsule, Tool tool, const std::string& sources,
                    const std::vector<std::string>& arguments);

}  // namespace mr::submit
