#include "submit/errors/exit_codes.h"

namespace mr::submit {
namespace {

constexpr ExitCodeRow kExitCodeRows[] = {
    {kExitDone, "done: the job succeeded, or the command did what was asked"},
    {kExitFailed,
     "the job ran and failed, a check found a problem (test, replay, verify, doctor), or mrsubmit "
     "could not write its output"},
    {kExitUsage, "wrong command line or configuration; nothing was sent"},
    {kExitKilled, "the job was killed"},
    {kExitStillRunning,
     "still running when mrsubmit stopped watching (--wait-timeout, wait --timeout, detached)"},
    {kExitNotFound, "no such job, task, worker or output"},
    {kExitRefused,
     "refused before start: input missing, output exists, plugin unusable, wrong parameter"},
    {kExitUnreachable, "the coordinator or a store could not be reached in time, or was lost"},
    {kExitNotAllowed, "not allowed"},
    {kExitBug, "internal error (please report it)"},
    {kExitInterrupted, "interrupted: Ctrl-C killed the job, or came before it was submitted"},
    {kExitTerminated, "the same for SIGTERM, or for SIGHUP before the job was submitted"},
};

}  // namespace

std::span<const ExitCodeRow> ExitCodeRows() { return kExitCodeRows; }

int ExitCodeOf(const Error& error) {
  if (error.code == kUsage) return kExitUsage;
  switch (error.code) {
    case ErrorCode::kOk:
      return kExitDone;
    case ErrorCode::kNotFound:
      return kExitNotFound;
    case ErrorCode::kTimeout:
    case ErrorCode::kUnavailable:
      return kExitUnreachable;
    case ErrorCode::kFenced:
    case ErrorCode::kPermission:
      return kExitNotAllowed;
    case ErrorCode::kCancelled:
      return kExitInterrupted;
    case ErrorCode::kInternal:
      return kExitBug;
    case ErrorCode::kInvalidArgument:
    case ErrorCode::kAlreadyExists:
    case ErrorCode::kDataLoss:
    case ErrorCode::kNoSpace:
    case ErrorCode::kIo:
    case ErrorCode::kUnsupported:
      return kExitRefused;
  }
  return kExitBug;
}

int ExitCodeOf(wire::JobState state) {
  switch (state) {
    case wire::JobState::kSucceeded:
      return kExitDone;
    case wire::JobState::kFailed:
      return kExitFailed;
    case wire::JobState::kKilled:
      return kExitKilled;
    case wire::JobState::kQueued:
    case wire::JobState::kRunning:
    case wire::JobState::kFinishing:
    case wire::JobState::kPaused:
      return kExitStillRunning;
  }
  return kExitBug;
}

}  // namespace mr::submit
