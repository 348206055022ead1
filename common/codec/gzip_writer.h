// Compresses a stream of bytes with gzip.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "common/base/result.h"

namespace mr {

// The output depends only on the level and the input bytes, not on how the input is divided among
// calls. One thread.
class GzipWriter {
 public:
  using Put = std::function<Status(std::string_view)>;
  static constexpr int kFastestLevel = 1;
  static constexpr int kDefaultLevel = 6;  // as in gzip(1)

  explicit GzipWriter(int level = kDefaultLevel);
  ~GzipWriter();

  // Compresses `bytes` and passes the result to `put`. `last` ends the gzip member, even if `bytes`
  // is empty; a later call begins a new member. Errors: those of `put`; kNoSpace if memory ran out.
  Status Write(std::string_view bytes, bool last, const Put& put);

 private:
  struct State;
  std::unique_ptr<State> state_;  // null if zlib could not allocate its memory
};

}  // namespace mr
