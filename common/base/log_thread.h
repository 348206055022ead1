// Keeps a log that cannot be written from blocking the program: a pipe that is not read, a paused
// terminal, a network file system that does not answer.
#pragma once

namespace mr {

// Starts a thread that writes the log. LOG waits for each write, so that a crash loses nothing, but
// for at most 100 ms, and not at all while the thread has a backlog. Up to 1 MiB of lines are
// queued; further lines are dropped, and the next line says how many. Call this once, after all
// forks and after signals have been blocked.
void StartLogThread();

}  // namespace mr
