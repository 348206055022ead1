// Runs user code in a forked copy of this process, so that a crash, an endless loop or a call of
// exit() ends only the copy. Global variables that user code has changed are lost with it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/base/clock.h"
#include "common/base/result.h"
#include "worker/diagnosis/death.h"
#include "worker/userjob/black_box.h"

namespace mr::worker {

// One thread, which must be the only one of this process.
class ForkedProcess {
 public:
  // Errors: kIo if there is no memory to share.
  static Result<std::unique_ptr<ForkedProcess>> Make();
  ~ForkedProcess();
  ForkedProcess(const ForkedProcess&) = delete;
  ForkedProcess& operator=(const ForkedProcess&) = delete;

  struct End {
    std::string answer;  // of `work`; empty if the process died first
    int wait_status = 0;
    uint64_t peak_memory_bytes = 0;
    std::optional<KillReason> killed = {};  // by this process
    std::string log;                        // the last 64 KiB that it printed
  };
  // Whether to pass on what the process prints to the standard output and error of this one.
  enum class Output : bool { kKept = false, kShown = true };
  // Calls `work` in a new process, which is killed if user code makes no progress for `patience`.
  // `work` must not return an empty answer. `memory_bytes`: limit for that process; 0 = none.
  // Errors: kIo if it cannot be started.
  Result<End> Run(const std::function<std::string(BlackBox&)>& work, Duration patience,
                  uint64_t memory_bytes, Output output = Output::kKept);

  // Of the last run.
  const BlackBox& black_box() const { return *black_box_; }
  // Why the last run returned no answer. `program`: mrtask, which finds the cause. `memory_bytes`:
  // as for Run().
  wire::Failure Explain(const End& end, const std::string& program,
                        const wire::Assignment& assignment, uint64_t memory_bytes) const;

 private:
  explicit ForkedProcess(BlackBox* black_box) : black_box_(black_box) {}
  BlackBox* black_box_;
};

}  // namespace mr::worker
