// A daemon's interface to the operating system: signals as a descriptor, pid file, host name.
// Process-wide; call it from main's thread.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "common/base/descriptor.h"
#include "common/base/result.h"
#include "common/io/env.h"

namespace mr {

// Blocks these signals in this thread and in threads that it starts later, so that a SignalQueue
// receives them. Also ignores SIGPIPE. Call it before any thread starts.
void BlockSignals(std::span<const int> numbers);

// Receives blocked signals, one number per read.
class SignalQueue {
 public:
  static Result<std::unique_ptr<SignalQueue>> Open(std::span<const int> numbers);

  int descriptor() const { return descriptor_.get(); }  // readable when a signal is pending
  int Next();                                           // 0: none is pending

 private:
  explicit SignalQueue(int descriptor) : descriptor_(descriptor) {}
  const Descriptor descriptor_;
};

// Writes "PID\n". The destructor removes the file.
class PidFile {
 public:
  static Result<std::unique_ptr<PidFile>> Create(Env& env, const std::string& path);
  ~PidFile();
  PidFile(const PidFile&) = delete;
  PidFile& operator=(const PidFile&) = delete;

 private:
  PidFile(Env& env, std::string path, std::string text)
      : env_(env), path_(std::move(path)), text_(std::move(text)) {}
  Env& env_;
  const std::string path_;
  const std::string text_;  // the content that was written
};

// Makes the kernel end other processes first when memory runs out. Needs privileges; without them,
// nothing changes. Child processes inherit it. Call it before CloseToDebuggers, which forbids it.
void SurviveMemoryShortage();

// Closes this process, and those that it forks, to debuggers and other programs of the same
// account: its memory may hold keys. It leaves no core files either.
void CloseToDebuggers();

}  // namespace mr
