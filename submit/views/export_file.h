// A file that a user asks for, such as a report. It gets its name only when it is complete, and
// never replaces another file.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "common/io/env.h"

namespace mr {
class GzipWriter;
}

namespace mr::submit {

// One thread. The destructor removes an unfinished file.
class ExportFile {
 public:
  // The content is compressed if `path` ends with ".gz". Errors: kAlreadyExists if the name is
  // taken, and those of Env.
  static Result<std::unique_ptr<ExportFile>> Create(Env& env, const std::string& path);
  // For Create. `file` is the new file `temporary`.
  ExportFile(Env& env, const std::string& path, std::string temporary,
             std::unique_ptr<WritableFile> file);
  ~ExportFile();
  ExportFile(const ExportFile&) = delete;
  ExportFile& operator=(const ExportFile&) = delete;

  Status Append(std::string_view bytes);
  // Completes the file and gives it its name. Errors: as for Create. Call it last, and only once.
  Status Publish();
  uint64_t size_bytes() const { return file_->size_bytes(); }  // on disk
  // Where the content is until then.
  const std::string& temporary() const { return temporary_; }

 private:
  Status Compress(std::string_view bytes, bool last);

  Env& env_;
  const std::string path_;
  const std::string temporary_;
  std::unique_ptr<WritableFile> file_;
  std::unique_ptr<GzipWriter> gzip_;  // null: not compressed
  bool published_ = false;
};

}  // namespace mr::submit
