// Serves many small reads at ascending offsets with few large reads of a file.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "common/base/result.h"
#include "common/io/env.h"

namespace mr::worker {

// Unlike other ReadableFiles, this class is not thread-safe.
class BufferedFile final : public ReadableFile {
 public:
  // `file` must outlive this object. Reads of `buffer_bytes` or more go straight to it.
  BufferedFile(const ReadableFile& file, size_t buffer_bytes)
      : file_(file), buffer_bytes_(buffer_bytes) {}

  Result<size_t> ReadAt(uint64_t offset, std::span<char> place) const override;
  Result<FileStat> Stat() const override { return file_.Stat(); }
  const std::string& path() const override { return file_.path(); }

 private:
  const ReadableFile& file_;
  const size_t buffer_bytes_;
  mutable std::unique_ptr<char[]> buffer_;
  mutable uint64_t begin_ = 0;  // the buffer holds this range of the file
  mutable uint64_t end_ = 0;
};

}  // namespace mr::worker
