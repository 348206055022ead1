// Writes a task's output into an object store: each file is an upload, whose parts are sent while
// the file grows. Finish() announces the uploads. Publish() makes nothing visible: the job's finish
// task completes the uploads of those attempts that were granted the commit (store_finish.cc).
//
// common/output/store_output.h describes all names.
#pragma once

#include <cstdint>
#include <deque>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/output/store_output.h"
#include "worker/output/output_writer.h"

namespace mr::worker {

// `store` holds config.writing.output_dir, which the job has claimed.
Result<std::unique_ptr<OutputWriter>> OpenStoreWriter(Env& env, ObjectStore& store,
                                                      const wire::JobConfig& config,
                                                      const AttemptId& attempt);

// A file that becomes the object OUT/name. All parts but the last have the same size, and several
// are sent at a time. Sync() announces the upload; nothing can be appended after it.
class UploadFile final : public WritableFile {
 public:
  // `output` must outlive the file.
  UploadFile(StoreOutput& output, std::string author, std::string name, std::string path)
      : output_(output),
        author_(std::move(author)),
        name_(std::move(name)),
        path_(std::move(path)) {}

  // For the announcement.
  void set_description(std::string description) { description_ = std::move(description); }

  // Sends all parts without announcing them, for a caller that completes the upload itself.
  Result<AnnouncedUpload> SendRest();

  Status Append(std::string_view bytes) override;
  Status Sync() override;
  Status Close() override { return {}; }
  uint64_t size_bytes() const override { return size_bytes_; }
  const std::string& path() const override { return path_; }

 private:
  Status SendPart();
  Status AwaitPart();  // the oldest

  StoreOutput& output_;
  const std::string author_;
  const std::string name_;
  const std::string path_;
  std::string description_;
  uint64_t size_bytes_ = 0;
  std::string part_;                       // the beginning of the next one
  std::optional<AnnouncedUpload> upload_;  // begins with the first part
  std::deque<std::future<Result<UploadedPart>>> sending_;
};

}  // namespace mr::worker
