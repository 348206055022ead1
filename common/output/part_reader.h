// Reads the bytes of an output's parts, decompressed by their names.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>

#include "common/io/read_only_env.h"

namespace mr {

// Passes the file's content to `sink` piece by piece, until `sink` returns false. Decompresses
// files like a task does, by their names. Errors: those of ByteSource::Read().
using ByteSink = std::function<bool(std::string_view)>;
Status ReadOutputFile(Env& env, const std::string& path, const ByteSink& sink);

// Opens parts in a store several at a time, and fetches the small ones. One thread.
class PartsAheadEnv final : public ReadOnlyEnv {
 public:
  using ReadOnlyEnv::ReadOnlyEnv;

  // `parts`: the next one to be read, and those behind it. It begins with few, because the reader
  // may want only the first lines.
  void Prepare(std::span<const std::string> parts);

  Result<std::unique_ptr<ReadableFile>> OpenForRead(const std::string& path) override;

 private:
  Result<std::unique_ptr<ReadableFile>> Fetch(const std::string& path) const;

  std::map<std::string, Result<std::unique_ptr<ReadableFile>>> opened_;
  size_t count_ = 1;
};

}  // namespace mr
