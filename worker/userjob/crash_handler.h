// Records in the black box how this process dies, as far as a dying process can: signal, fault
// address, stack, and the first bytes of the current record. If user code calls exit(), records the
// status.
#pragma once

#include <csignal>

#include "worker/userjob/black_box.h"

namespace mr::worker {

// The worker sends this signal to get the stack of a running task (BlackBox::live_frames). The task
// continues.
inline int StackSignal() { return SIGRTMAX - 1; }

// Installs a hook on exit(), and handlers for SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT and
// SIGQUIT. The worker sends SIGQUIT to get the stack of a task that it is about to kill. The
// handlers run on a separate stack; then the signal's earlier action takes place. Threads that user
// code starts lack such a stack: if one of them uses up its own, only the signal and the record are
// known. `box` must live as long as the process. Call it once, from the main thread, which runs all
// attempts.
void InstallCrashHandler(BlackBox& box);
// From now on, SIGQUIT in user code also makes the Python interpreter that the main thread has
// started write its stack to the log, and end.
void AskInterpreterForStackOnQuit();

}  // namespace mr::worker
