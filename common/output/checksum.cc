#include "common/output/checksum.h"

#include <memory>

#include "common/base/hash.h"
#include "common/base/limits.h"
#include "common/base/location.h"

namespace mr {
namespace {

constexpr size_t kReadBytes = 1u << 20;

}  // namespace

Result<wire::OutputFile> SumOf(Env& env, const std::string& path,
                               const std::function<void(uint64_t bytes)>& on_read) {
  MR_ASSIGN_OR_RETURN(const auto file, env.OpenForRead(path));
  if (!IsLocalPath(path)) {  // one request for each read would be slow
    file->AdviseSequential();
    file->AdviseWillNeed(0, kMaxInputBytes);
  }
  StreamHash64 hash;
  wire::OutputFile found;
  const auto buffer = std::make_unique_for_overwrite<char[]>(kReadBytes);
  for (size_t got = kReadBytes; got == kReadBytes; found.size_bytes += got) {
    MR_ASSIGN_OR_RETURN(got, file->ReadAt(found.size_bytes, {buffer.get(), kReadBytes}));
    hash.Update({buffer.get(), got});
    if (on_read) on_read(got);
  }
  found.checksum = hash.Digest();
  return found;
}

}  // namespace mr
