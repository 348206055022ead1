// The exit codes of mrsubmit, which `mrsubmit help exit-codes` shows. New codes may be added:
// scripts should treat any unknown non-zero code as a failure.
#pragma once

#include <span>

#include "common/base/exit_codes.h"
#include "common/base/result.h"
#include "common/wire/control.h"

namespace mr::submit {

inline constexpr int kExitDone = 0;    // the job succeeded / the command did what was asked
inline constexpr int kExitFailed = 1;  // the job ran and failed, or output was lost
using mr::kExitUsage;                  // 2: bad command line or configuration; nothing was sent
inline constexpr int kExitKilled = 3;  // the job was killed
inline constexpr int kExitStillRunning = 4;  // stopped watching; the job still runs
inline constexpr int kExitNotFound = 5;      // no such job, task, worker or output
inline constexpr int kExitRefused = 6;       // refused before start
inline constexpr int kExitUnreachable = 7;   // no answer from the coordinator or a store in time
using mr::kExitBug;                          // 70
using mr::kExitNotAllowed;                   // 8
// Ctrl-C killed the job, or came before it was submitted
inline constexpr int kExitInterrupted = 130;
inline constexpr int kExitTerminated = 143;  // the same for SIGTERM

// The command line, a variable or a configuration file is invalid. Only mrsubmit uses this code,
// and never sends it. kInvalidArgument is different: the coordinator or a plugin rejects a
// well-formed request.
inline constexpr ErrorCode kUsage{100};

// All of them, with what `mrsubmit help exit-codes` says.
std::span<const ExitCodeRow> ExitCodeRows();

// For an error from any source.
int ExitCodeOf(const Error& error);
// For a job in `state`; kExitStillRunning if it has not ended.
int ExitCodeOf(wire::JobState state);

}  // namespace mr::submit
