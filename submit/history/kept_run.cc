#include "submit/history/kept_run.h"

#include <algorithm>
#include <map>
#include <span>
#include <vector>

#include "common/base/strings.h"
#include "common/io/paths.h"
#include "common/output/claim.h"
#include "common/wire/codec.h"

namespace mr::submit {
namespace {

constexpr std::string_view kOriginFile = "origin";
constexpr std::string_view kPipelineFile = "pipeline";
constexpr std::string_view kUseFile = "use";
constexpr std::string_view kLogsDirectory = "logs";

std::string AnswerFile(std::string_view name) { return StrCat(name, ".msgpack"); }

}  // namespace

Error KeptRun::Damaged(std::string_view why) const {
  const std::string id = BaseName(directory_);
  return {ErrorCode::kDataLoss, StrCat("the files of ", id, " in ", directory_,
                                       " are damaged, or another version of mrsubmit wrote them (",
                                       why, "). 'mrsubmit gc --local' removes them")};
}

// `error`: of reading a file that every run has from the start.
Error KeptRun::WithoutFile(const Error& error) const {
  return error.code == ErrorCode::kNotFound && exists() ? Damaged(error.text) : error;
}

// ---- origin and answers -------------------------------------------------------------------------

Status KeptRun::WriteOrigin(const RunOrigin& origin) const {
  return ReplaceFile(env_, JoinPath(directory_, kOriginFile),
                     StrCat(ToText(origin.process), "\n", origin.plugin_sha256, "\n"));
}

Result<RunOrigin> KeptRun::ReadOrigin() const {
  const auto text = ReadWholeFile(env_, JoinPath(directory_, kOriginFile), 4096);
  if (!text) return Fail(WithoutFile(text.error()));
  const std::vector<std::string_view> lines = Split(*text, '\n');
  const std::optional<ProcessMark> process = ParseProcessMark(lines.front());
  if (!process || lines.size() != 3) return Fail(Damaged(kOriginFile));
  return RunOrigin{*process, std::string(lines[1])};
}

Status KeptRun::WritePipeline(JobId first_job) const {
  return ReplaceFile(env_, JoinPath(directory_, kPipelineFile), ToString(first_job) + "\n");
}

std::string KeptRun::ReadPipeline() const {
  return ReadWholeFile(env_, JoinPath(directory_, kPipelineFile), 4096).value_or("");
}

Status KeptRun::WriteAnswer(wire::ResponseBody answer) const {
  const auto name = std::visit([](const auto& body) { return MrName(body); }, answer);
  wire::Response response;
  response.body = std::move(answer);
  return ReplaceFile(env_, JoinPath(directory_, AnswerFile(name)), wire::Encode(response));
}

Result<wire::ResponseBody> KeptRun::ReadAnswerNamed(std::string_view name) const {
  MR_ASSIGN_OR_RETURN(const std::string bytes,
                      ReadWholeFile(env_, JoinPath(directory_, AnswerFile(name))));
  Result<wire::Response> response = wire::Decode<wire::Response>(bytes, bytes.size());
  if (!response) return Fail(Damaged(response.error().text));
  return std::move(response->body);
}

Result<wire::JobView> KeptRun::ReadJobAsWritten() const {
  Result<wire::JobResponse> answer = ReadAnswer<wire::JobResponse>();
  if (!answer) return Fail(WithoutFile(answer.error()));
  return std::move(answer->job);
}

Result<wire::JobView> KeptRun::ReadJob() const {
  MR_ASSIGN_OR_RETURN(wire::JobView job, ReadJobAsWritten());
  if (wire::IsEnded(job.state)) return job;
  MR_ASSIGN_OR_RETURN(const RunOrigin origin, ReadOrigin());
  if (IsRunning(env_, origin.process)) {
    job.state = wire::JobState::kRunning;  // it was queued when this was written
    job.reason = StrCat("it is controlled by the mrsubmit that started it (process ",
                        origin.process.pid, ")");
    return job;
  }
  // The process may have written the result just before it ended.
  MR_ASSIGN_OR_RETURN(job, ReadJobAsWritten());
  if (wire::IsEnded(job.state)) return job;
  job.state = wire::JobState::kKilled;
  job.reason = "mrsubmit ended unexpectedly";
  // Several machines may share a home directory.
  if (origin.process.boot_id != CurrentBootId()) job.reason += ", or runs on another machine";
  return job;
}

Result<std::unique_ptr<FileLock>> KeptRun::Hold() const {
  return env_.Lock(JoinPath(directory_, kUseFile));
}

// ---- logs and map outputs -----------------------------------------------------------------------

std::string KeptRun::LogPath(const AttemptId& attempt) const {
  const std::string name = ToString(attempt);
  return JoinPath(JoinPath(directory_, kLogsDirectory),
                  StrCat(name.substr(name.find('-') + 1), ".log"));
}

Status KeptRun::WriteLog(const AttemptId& attempt, std::string_view text) const {
  MR_RETURN_IF_ERROR(env_.CreateDirectories(JoinPath(directory_, kLogsDirectory)));
  return ReplaceFile(env_, LogPath(attempt), text);
}

Result<std::string> KeptRun::ReadLog(const AttemptId& attempt, uint64_t offset, size_t max) const {
  const auto file = env_.OpenForRead(LogPath(attempt));
  if (!file && file.error().code == ErrorCode::kNotFound) return std::string();
  if (!file) return Fail(file.error());
  std::string text(max, '\0');
  MR_ASSIGN_OR_RETURN(const size_t got, (*file)->ReadAt(offset, text));
  text.resize(got);
  return text;
}

Status KeptRun::TakeMaps(const std::string& directory) const {
  std::vector<std::string> names =
      env_.ListDirectory(directory).value_or(std::vector<std::string>());
  std::erase_if(names, [](const std::string& name) { return !name.ends_with(".run"); });
  // The outputs in a merged run are hard links to it.
  std::map<uint64_t, std::vector<std::string>> names_by_inode;
  uint64_t bytes = 0;
  for (const std::string& name : names) {
    MR_ASSIGN_OR_RETURN(const FileStat stat, env_.Stat(JoinPath(directory, name)));
    if (!names_by_inode.contains(stat.inode)) bytes += stat.size_bytes;
    names_by_inode[stat.inode].push_back(name);
  }
  if (names.empty() || bytes > kMapBytesMax) return {};
  // A reader must find all of them or none.
  const std::string unfinished = JoinPath(directory_, ".maps");
  const auto take = [&]() -> Status {
    MR_RETURN_IF_ERROR(env_.CreateDirectories(unfinished));
    for (const auto& [inode, links] : names_by_inode) {
      const std::string first = JoinPath(unfinished, links.front());
      for (const std::string& name : links) {
        const std::string from = JoinPath(directory, name), to = JoinPath(unfinished, name);
        if (env_.Rename(from, to)) continue;  // it fails between file systems
        MR_RETURN_IF_ERROR(to == first ? CopyFile(env_, from, to) : MakeHardLink(first, to));
      }
    }
    return env_.Rename(unfinished, maps());
  };
  if (take()) return {};
  // There is no room for them. Everything else about the run can still be kept.
  return env_.RemoveTree(unfinished);
}

}  // namespace mr::submit
