#include "submit/history/known_plugins.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/io/marked_directory.h"
#include "common/options/version.h"

namespace mr::submit {
namespace {

constexpr DirectoryMark kKnownMark{"MR-PLUGINS", "directory of known plugins", "mrsubmit"};
constexpr std::string_view kEnding = ".json";
constexpr uint64_t kBytesMax = 16u << 20;

bool IsOurs(std::string_view name) {
  return name.ends_with(kEnding) && IsSha256(name.substr(0, name.size() - kEnding.size()));
}

}  // namespace

std::string KnownPlugins::PathOf(const std::string& sha256) const {
  return JoinPath(directory_, sha256 + std::string(kEnding));
}

std::optional<std::string> KnownPlugins::Find(const std::string& sha256,
                                              std::string_view describer) const {
  if (!CheckMarkVersion(env_, directory_, kKnownMark)) return std::nullopt;
  const auto text = ReadWholeFile(env_, PathOf(sha256), kBytesMax);
  const std::string head = StrCat(describer, "\n");
  if (!text || !text->starts_with(head)) return std::nullopt;
  return text->substr(head.size());
}

Status KnownPlugins::Add(const std::string& sha256, std::string_view describer,
                         std::string_view description) const {
  MR_RETURN_IF_ERROR(
      ClaimDirectory(env_, directory_, kKnownMark, ProgramVersion(), Keep::kWhileRunning));
  RemoveOldest();
  return ReplaceFile(env_, PathOf(sha256), StrCat(describer, "\n", description));
}

// Leaves room for one more. What cannot be removed now is removed later.
void KnownPlugins::RemoveOldest() const {
  std::vector<std::pair<int64_t, std::string>> known;  // by age
  for (const std::string& name :
       env_.ListDirectory(directory_).value_or(std::vector<std::string>())) {
    if (!IsOurs(name)) continue;
    const std::string path = JoinPath(directory_, name);
    if (const auto stat = env_.Stat(path)) known.emplace_back(stat->mtime_ns, path);
  }
  if (known.size() < kMax) return;
  std::sort(known.begin(), known.end());
  for (size_t i = 0; i <= known.size() - kMax; ++i) [[maybe_unused]]
    const Status removed = env_.RemoveFile(known[i].second);
}

}  // namespace mr::submit
