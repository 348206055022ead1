#include "worker/agent/shell/unmarked_scratch.h"

#include <algorithm>
#include <vector>

#include "common/base/ids.h"
#include "common/base/strings.h"
#include "common/io/marked_directory.h"
#include "common/io/private_files.h"
#include "worker/agent/shell/scratch.h"

namespace mr::worker {
namespace {

constexpr std::string_view kScratchLockName = "lock";
constexpr uint64_t kMaxScratchLockBytes = 32;

// Removes `suffix` from `name`. Returns false if `name` does not end with it.
bool ConsumeSuffix(std::string_view& name, std::string_view suffix) {
  if (!name.ends_with(suffix)) return false;
  name.remove_suffix(suffix.size());
  return true;
}

// An attempt and the coordinator's epoch: "j5-m2.0@1".
bool IsUnmarkedAttempt(std::string_view name) {
  const size_t at = name.find('@');
  return at != std::string_view::npos && ParseAttemptId(name.substr(0, at)) &&
         ParseAs<uint64_t>(name.substr(at + 1));
}

bool IsUnmarkedMapOutput(std::string_view name, const FileStat& stat) {
  ConsumeSuffix(name, ".tmp");
  return stat.is_regular && ConsumeSuffix(name, ".run") && IsUnmarkedAttempt(name);
}

// Tasks may have put any files in these directories.
bool IsUnmarkedWorkdir(std::string_view name, const FileStat& stat) {
  if (!stat.is_directory) return false;
  return ConsumeSuffix(name, "-workdir") ? ParseJobId(name).has_value() : IsUnmarkedAttempt(name);
}

bool IsCachedPlugin(std::string_view name, const FileStat& stat) {
  return stat.is_regular && !OwnPluginNames({std::string(name)}).empty();
}

// False also if `directory` cannot be read, or holds a symbolic link.
template <class Predicate>
bool HoldsOnly(Env& env, const std::string& directory, const Predicate& is_expected) {
  const auto names = env.ListDirectory(directory);
  return names && std::all_of(names->begin(), names->end(), [&](const std::string& name) {
           const auto stat = env.Stat(JoinPath(directory, name));
           return stat && !stat->is_link && is_expected(name, *stat);
         });
}

bool IsUnmarkedScratch(Env& env, const ScratchPaths& paths) {
  const bool has_only_own_entries =
      HoldsOnly(env, paths.root, [&](const std::string& name, const FileStat& stat) {
        const std::string path = JoinPath(paths.root, name);
        if (path == paths.map_outputs) return HoldsOnly(env, path, IsUnmarkedMapOutput);
        if (path == paths.attempts) return HoldsOnly(env, path, IsUnmarkedWorkdir);
        if (path == paths.plugins) return HoldsOnly(env, path, IsCachedPlugin);
        return name == "lost+found" || (name == kScratchLockName && stat.is_regular);
      });
  if (!has_only_own_entries || !env.Exists(paths.map_outputs) || !env.Exists(paths.attempts))
    return false;
  // The lock file was never synced, so a power loss may have left it empty.
  const auto pid = ReadWholeFile(env, JoinPath(paths.root, kScratchLockName), kMaxScratchLockBytes);
  return pid && (pid->empty() || ParseAs<uint64_t>(Trim(*pid)));
}

}  // namespace

Status AdoptUnmarkedScratch(Env& env, const std::string& root, std::string_view version) {
  const ScratchPaths paths(root);
  if (CarriesMark(env, root, kScratchMark) || !IsUnmarkedScratch(env, paths)) return {};
  MR_RETURN_IF_ERROR(CheckPrivateDirectory(env, root));
  MR_ASSIGN_OR_RETURN(const auto lock, env.Lock(JoinPath(root, kScratchLockName)));
  // The marker is written last, because files with these names are never removed once it exists.
  for (const std::string& directory : {paths.map_outputs, paths.attempts}) {
    MR_ASSIGN_OR_RETURN(const std::vector<std::string> names, env.ListDirectory(directory));
    for (const std::string& name : names)
      MR_RETURN_IF_ERROR(env.RemoveTree(JoinPath(directory, name)));
  }
  return MarkDirectory(env, root, kScratchMark, version, Keep::kWhileRunning);
}

}  // namespace mr::worker
