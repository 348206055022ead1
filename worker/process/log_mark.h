// The end of an attempt in the log of its process. The next attempt may begin before the worker has
// read the log, so the worker could not tell their texts apart without it.
#pragma once

#include <sys/types.h>

#include <string_view>

namespace mr::worker {

// User code that prints it moves the end of its own log, but harms no other job.
inline constexpr std::string_view kLogMark = "\x1e\x02mr-attempt-ended\x03\x1e";

// mrtask's end of the log pipe. One thread.
class LogMarker {
 public:
  // Keeps a copy of the descriptor, because user code may redirect its stderr.
  explicit LogMarker(int log);
  ~LogMarker();
  LogMarker(const LogMarker&) = delete;
  LogMarker& operator=(const LogMarker&) = delete;

  // Does nothing if the log is no pipe, or if user code has closed the copy.
  void EndAttempt();

 private:
  int log_ = -1;
  ino_t pipe_ = 0;
};

}  // namespace mr::worker
