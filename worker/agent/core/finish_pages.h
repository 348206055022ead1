// Collects the pages in which long work of a finish task arrives. Pure; one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/result.h"
#include "common/wire/job.h"

namespace mr::worker {

class FinishPages {
 public:
  uint64_t offset() const { return bytes_.size(); }  // of the next page
  // Returns the work with its last page. Ignores a page that is not the next one, and starts over
  // if it belongs to another text: each leader writes its own. Errors: kDataLoss, and those of
  // wire::Decode.
  Result<std::optional<wire::FinishWork>> Add(const wire::FinishPage& page);

 private:
  uint64_t checksum_ = 0;
  std::string bytes_;
};

}  // namespace mr::worker
