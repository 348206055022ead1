#include "worker/shuffle/merged_files.h"

#include <unistd.h>

#include <cerrno>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/io/paths.h"
#include "worker/shuffle/merged_run.h"
#include "worker/shuffle/run_files.h"

namespace mr::worker {

Result<std::string> WriteMergedFile(Env& env, const std::vector<std::string>& output_dirs,
                                    const std::string& directory,
                                    const std::vector<AttemptId>& maps,
                                    const std::function<bool()>& stopped) {
  CHECK(!maps.empty());
  // The folder is not created here: if it is missing, the job has ended.
  const std::string folder = JoinPath(directory, JobFileName(maps.front().task.job));
  MR_ASSIGN_OR_RETURN(const FileStat owner, env.Stat(folder));
  // With this name, the sweep for orphaned files attributes the file to that attempt, and keeps it.
  std::string path = RunFilePath(folder, maps.front()) + ".merging";
  MR_ASSIGN_OR_RETURN(const auto file, env.CreateNew(path));
  const auto append = [&](std::string_view bytes) -> Status {
    if (stopped()) return Fail(ErrorCode::kCancelled, "the merged run is no longer needed");
    return file->Append(bytes);
  };
  Status written = WriteMergedRun(env, output_dirs, maps, append);
  if (written) written = file->Close();
  // With --run-as, the outputs belong to another user, whose reduces must be able to read them.
  if (written && owner.uid != ::geteuid() &&
      ::lchown(path.c_str(), owner.uid, static_cast<gid_t>(-1)) != 0)
    written = FailErrno(errno, StrCat("cannot give ", path, " to user ", owner.uid));
  if (written) return path;
  ReleaseMergedFile(env, path);
  return Fail(written.error());
}

Status LinkToMergedFile(Env& env, const std::vector<std::string>& output_dirs,
                        const std::string& merged, const AttemptId& map) {
  if (!env.Exists(FindRunFile(env, output_dirs, map))) return {};
  const std::string name = RunFilePath(ParentPath(merged), map), link = name + ".link";
  MR_RETURN_IF_ERROR(MakeHardLink(merged, link));
  if (const Status renamed = env.Rename(link, name); !renamed) {
    [[maybe_unused]] const Status removed = env.RemoveFile(link);
    return renamed;
  }
  for (const std::string& directory : output_dirs) {
    const std::string other = RunFilePath(JoinPath(directory, JobFileName(map.task.job)), map);
    // An original that cannot be removed has the same segments, and is deleted with its job.
    if (other != name) [[maybe_unused]]
      const Status removed = env.RemoveFile(other);
  }
  return {};
}

void ReleaseMergedFile(Env& env, const std::string& merged) {
  [[maybe_unused]] const Status removed = env.RemoveFile(merged);  // else deleted with its job
}

}  // namespace mr::worker
