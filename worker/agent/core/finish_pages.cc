#include "worker/agent/core/finish_pages.h"

#include <utility>

#include "common/base/hash.h"
#include "common/wire/codec.h"

namespace mr::worker {

Result<std::optional<wire::FinishWork>> FinishPages::Add(const wire::FinishPage& page) {
  if (std::exchange(checksum_, page.checksum) != page.checksum) bytes_.clear();
  if (page.offset != bytes_.size()) return std::nullopt;
  bytes_ += page.bytes;
  if (bytes_.size() < page.total_bytes) return std::nullopt;

  const std::string whole = std::exchange(bytes_, {});
  if (Hash64(whole) != checksum_)
    return Fail(ErrorCode::kDataLoss, "the list of the job's files was damaged on its way here");
  return wire::Decode<wire::FinishWork>(whole);
}

}  // namespace mr::worker
