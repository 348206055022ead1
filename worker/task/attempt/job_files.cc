#include "worker/task/attempt/job_files.h"

#include <unistd.h>

#include <cerrno>
#include <vector>

#include "common/base/strings.h"
#include "common/io/shipped_files.h"

namespace mr::worker {
namespace {

constexpr uint32_t kReadable = 0444;
constexpr uint32_t kReadOnly = 0555;

Status Write(Env& env, const std::string& plugin, const std::vector<ShippedFile>& files,
             const std::string& directory) {
  MR_RETURN_IF_ERROR(env.CreateDirectories(directory));
  for (const ShippedFile& file : files) {
    const std::string path = JoinPath(directory, file.name);
    MR_RETURN_IF_ERROR(env.CreateDirectories(ParentPath(path)));
    MR_RETURN_IF_ERROR(CopyFile(env, plugin, path, file.offset, file.size_bytes));
    MR_RETURN_IF_ERROR(env.SetMode(path, (file.mode & kReadOnly) | kReadable));
  }
  return {};
}

}  // namespace

Result<bool> UnpackJobFiles(Env& env, const std::string& plugin, const std::string& directory) {
  std::vector<ShippedFile> files;
  {
    MR_ASSIGN_OR_RETURN(const auto file, env.OpenForRead(plugin));
    MR_ASSIGN_OR_RETURN(files, ListShippedFiles(*file));
  }
  if (files.empty()) return false;
  if (env.Exists(directory)) return true;
  const std::string place = StrCat(directory, ".", ::getpid());
  Status written = Write(env, plugin, files, place);
  if (written) written = env.Rename(place, directory);
  if (written) return true;
  // Another process was faster: a directory that is not empty is never replaced.
  const bool is_there = env.Exists(directory);
  [[maybe_unused]] const Status removed = env.RemoveTree(place);
  if (is_there) return true;
  return Fail(written.error());
}

Status LinkJobFiles(Env& env, const std::string& directory) {
  MR_ASSIGN_OR_RETURN(const std::vector<std::string> names, env.ListDirectory(directory));
  for (const std::string& name : names) {
    if (::symlink(JoinPath(directory, name).c_str(), name.c_str()) != 0 && errno != EEXIST)
      return FailErrno(errno, StrCat("cannot link ", name, " in the task's working directory"));
  }
  return {};
}

}  // namespace mr::worker
