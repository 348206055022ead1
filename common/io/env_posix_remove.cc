// Implements remove_directory.h.
#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <vector>

#include "common/base/strings.h"
#include "common/io/env.h"
#include "common/io/linux_calls.h"
#include "common/io/remove_directory.h"
#include "common/io/shared_fs.h"

namespace mr {
namespace {

// The first pass turns open files into removed files, and only the next one can see them.
constexpr int kRemovalPasses = 3;

bool IsGone(int error) { return error == ENOENT || error == ESTALE; }

bool IsMountPoint(int directory) {
  struct statx info {};
  if (::statx(directory, "", AT_EMPTY_PATH, 0, &info) == 0 &&
      (info.stx_attributes_mask & sys::kStatxMountRoot) != 0)
    return (info.stx_attributes & sys::kStatxMountRoot) != 0;
  // Linux before 5.8 shows only whether another file system begins here.
  struct stat own {};
  struct stat parent {};
  return ::fstat(directory, &own) == 0 && ::fstatat(directory, "..", &parent, 0) == 0 &&
         own.st_dev != parent.st_dev;
}

// Removes the contents of the open directory `directory`, without following links. Fails at a mount
// point and leaves its contents alone: user code may have mounted a remote directory in its scratch
// directory. Subdirectories that do not become empty are left for the next pass. Sets
// `has_open_files` if it meets a removed file.
Status RemoveContents(int directory, const std::string& path, bool& has_open_files) {
  if (IsMountPoint(directory)) {
    ::close(directory);
    return FailErrno(EBUSY, StrCat("cannot remove ", path,
                                   ", where a file system is mounted; unmount it first"));
  }
  DIR* stream = ::fdopendir(directory);
  if (stream == nullptr) {
    const int error = errno;
    ::close(directory);
    return IsGone(error) ? Status() : FailErrno(error, StrCat("cannot list ", path));
  }
  Status status;
  while (const dirent* entry = ::readdir(stream)) {
    const std::string_view name = entry->d_name;
    if (name == "." || name == "..") continue;
    has_open_files = has_open_files || IsRemovedFileName(name);
    if (::unlinkat(directory, entry->d_name, 0) == 0 || IsGone(errno)) continue;
    if (errno == EBUSY && IsRemovedFileName(name)) continue;
    const std::string child = JoinPath(path, name);
    if (errno != EISDIR && errno != EPERM) {
      status = FailErrno(errno, StrCat("cannot remove ", child));
      break;
    }
    const int inner =
        ::openat(directory, entry->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (inner < 0) {
      if (IsGone(errno)) continue;
      status = FailErrno(errno, StrCat("cannot remove ", child));
      break;
    }
    status = RemoveContents(inner, child, has_open_files);
    if (!status) break;
    if (::unlinkat(directory, entry->d_name, AT_REMOVEDIR) != 0 && !IsGone(errno) &&
        errno != ENOTEMPTY) {
      status = FailErrno(errno, StrCat("cannot remove the directory ", child));
      break;
    }
  }
  ::closedir(stream);
  return status;
}

// Empty if the directory has any other entry, at which the search stops.
std::vector<std::string> OnlyRemovedFilesIn(const std::string& directory) {
  std::vector<std::string> paths;
  DIR* const stream = ::opendir(directory.c_str());
  if (stream == nullptr) return paths;
  const dirent* entry = nullptr;
  while ((entry = ::readdir(stream)) != nullptr) {
    const std::string_view name = entry->d_name;
    if (name == "." || name == "..") continue;
    if (!IsRemovedFileName(name)) break;
    paths.push_back(JoinPath(directory, name));
  }
  if (entry != nullptr) paths.clear();
  ::closedir(stream);
  return paths;
}

Status RemoveIfNoEntries(const std::string& path) {
  if (CallWithLatestNames(path, [&] { return ::rmdir(path.c_str()); }) == 0) return {};
  return FailErrno(errno, StrCat("cannot remove the directory ", path));
}

}  // namespace

Status RemoveEmptyDirectory(const std::string& path) {
  const RevalidateOnce once;
  Status removed = RemoveIfNoEntries(path);
  if (removed || removed.error().errno_value != ENOTEMPTY || !MayBeShared(path)) return removed;
  const std::vector<std::string> remains = OnlyRemovedFilesIn(path);
  for (const std::string& each : remains) MR_RETURN_IF_ERROR(RemoveDirectoryTree(each));
  return remains.empty() ? removed : RemoveIfNoEntries(path);
}

Status RemoveDirectoryTree(const std::string& path) {
  const RevalidateOnce once;
  const auto open = [&] {
    return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  };
  for (int pass = 1;; ++pass) {
    const int fd = CallWithLatestNames(path, open);
    if (fd < 0) {
      if (errno == ENOENT) return {};
      if (errno == ENOTDIR || errno == ELOOP) return PosixEnv().RemoveFile(path);
      return FailErrno(errno, StrCat("cannot remove ", path));
    }
    bool has_open_files = false;
    MR_RETURN_IF_ERROR(RemoveContents(fd, path, has_open_files));
    Status removed = RemoveIfNoEntries(path);
    if (removed || removed.error().code == ErrorCode::kNotFound) return {};
    if (removed.error().errno_value != ENOTEMPTY) return removed;
    if (pass < kRemovalPasses) continue;
    if (!has_open_files || IsRemovedFileName(BaseName(path))) return removed;
    return PosixEnv().Rename(path, JoinPath(ParentPath(path), NewRemovedFileName()));
  }
}

}  // namespace mr
