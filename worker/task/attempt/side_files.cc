#include "worker/task/attempt/side_files.h"

#include "common/base/location.h"
#include "common/base/random.h"
#include "common/base/strings.h"

namespace mr::worker {

Result<std::map<std::string, std::string>> CopySideFiles(Env& env, const wire::JobConfig& config,
                                                         const std::string& directory) {
  std::map<std::string, std::string> copies;
  for (const auto& [name, path] : config.side_files) {
    if (PlaceOf(path) == Scheme::kFile) continue;
    const std::string place = JoinPath(directory, StrCat("side-", copies.size()));
    // The file's own name may say what it contains: stop.txt.gz
    const std::string copy = JoinPath(place, BaseName(path));
    copies[name] = copy;
    if (env.Exists(copy)) continue;
    const std::string unfinished = StrCat(place, "/.", RandomSeed());
    MR_RETURN_IF_ERROR(env.CreateDirectories(place));
    MR_RETURN_IF_ERROR(CopyFile(env, path, unfinished));
    MR_RETURN_IF_ERROR(env.Rename(unfinished, copy));
  }
  return copies;
}

}  // namespace mr::worker
