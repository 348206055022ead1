// One run of `run --local`, as a directory of files:
//
//   origin               the mrsubmit process that runs it, and the SHA-256 of its plugin
//   pipeline             only for a job of `make`: the id of the first job of that command
//   JobResponse, …       what its private coordinator answered when it ended; each file is one
//                        encoded wire::Response, named after its body
//   logs/m0.1.log        what an attempt wrote; only if it wrote anything
//   maps/                run files of the map outputs, if the job failed
//   use                  locked while another program needs these files
//
// Nothing is synced: after a power loss, a run may be damaged. Readers report that.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/io/env.h"
#include "common/wire/control.h"
#include "submit/history/process_mark.h"

namespace mr::submit {

struct RunOrigin {
  ProcessMark process;
  std::string plugin_sha256;
  friend bool operator==(const RunOrigin&, const RunOrigin&) = default;
};

class KeptRun {
 public:
  KeptRun(Env& env, std::string directory) : env_(env), directory_(std::move(directory)) {}

  bool exists() const { return env_.Exists(directory_); }

  Status WriteOrigin(const RunOrigin& origin) const;
  Result<RunOrigin> ReadOrigin() const;

  Status WritePipeline(JobId first_job) const;
  std::string ReadPipeline() const;  // the same text for all jobs of one command; else empty

  // Replaces the answer of the same type.
  Status WriteAnswer(wire::ResponseBody answer) const;
  // Errors: kNotFound if there is none; kDataLoss if it is damaged, or if another version wrote it.
  template <class R>
  Result<R> ReadAnswer() const {
    MR_ASSIGN_OR_RETURN(wire::ResponseBody answer, ReadAnswerNamed(MrName(R{})));
    if (R* wanted = std::get_if<R>(&answer)) return std::move(*wanted);
    return Fail(Damaged("another kind of message"));
  }
  // The job as it is now. If its process was killed, the job counts as killed, and the time of its
  // end is unknown. Errors: kDataLoss if the run is damaged; others say nothing about it.
  Result<wire::JobView> ReadJob() const;

  Status WriteLog(const AttemptId& attempt, std::string_view text) const;
  // At most `max` bytes from `offset`; none if the attempt wrote nothing.
  Result<std::string> ReadLog(const AttemptId& attempt, uint64_t offset, size_t max) const;

  // Takes over the files in `directory`: all of them, or none if they have more than kMapBytesMax
  // together or there is no room for them.
  static constexpr uint64_t kMapBytesMax = 1u << 30;
  Status TakeMaps(const std::string& directory) const;
  std::string maps() const { return JoinPath(directory_, "maps"); }
  bool has_maps() const { return env_.Exists(maps()); }

  // While the lock is held, the run is not removed. Errors: kUnavailable if it is locked already.
  Result<std::unique_ptr<FileLock>> Hold() const;
  const std::string& directory() const { return directory_; }

 private:
  Result<wire::ResponseBody> ReadAnswerNamed(std::string_view name) const;
  Result<wire::JobView> ReadJobAsWritten() const;
  Error Damaged(std::string_view why) const;
  Error WithoutFile(const Error& error) const;
  std::string LogPath(const AttemptId& attempt) const;

  Env& env_;
  std::string directory_;
};

}  // namespace mr::submit
