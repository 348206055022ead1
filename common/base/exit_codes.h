// The exit codes of mrcoordinator, mrworker and mrtask. mrsubmit uses the same ones, and some more
// (submit/errors/exit_codes.h).
#pragma once

#include <string_view>

namespace mr {

inline constexpr int kExitIncomplete = 1;     // output was lost, or a disk hung while stopping
inline constexpr int kExitUsage = 2;          // command line or configuration
inline constexpr int kExitCannotStart = 6;    // also: the coordinator refuses this worker
inline constexpr int kExitNoCoordinator = 7;  // no answer from it within --death-timeout
inline constexpr int kExitNotAllowed = 8;     // the key does not permit it
inline constexpr int kExitBug = 70;           // EX_SOFTWARE of sysexits.h

struct ExitCodeRow {
  int code;
  std::string_view meaning;
};

// The last lines of `mrcoordinator --help` and `mrworker --help`.
inline constexpr ExitCodeRow kDaemonExitCodes[] = {
    {0, "stopped as requested"},
    {kExitIncomplete, "output could not be written, or a disk did not respond while stopping"},
    {kExitUsage, "wrong command line or configuration"},
    {kExitCannotStart, "cannot start or continue; the error says why"},
    {kExitNoCoordinator, "mrworker: no answer from the coordinator within --death-timeout"},
    {kExitNotAllowed, "mrworker: its key does not allow it to be a worker of this name"},
    {kExitBug, "internal error (please report it)"},
};

}  // namespace mr
