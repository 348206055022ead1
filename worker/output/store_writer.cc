#include "worker/output/store_writer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/logging.h"
#include "common/base/parallel.h"
#include "common/base/strings.h"
#include "common/output/kept_work.h"
#include "common/output/request_threads.h"
#include "worker/output/output_layout.h"
#include "worker/output/part_writer.h"

namespace mr::worker {
namespace {

constexpr size_t kPartsMax = 10'000;  // of one upload, on all stores
constexpr uint32_t kSendingMax = 4;   // each takes memory

class StoreWriter final : public PartWriter {
 public:
  StoreWriter(Env& env, ObjectStore& store, const wire::JobConfig& config, const AttemptId& attempt)
      : PartWriter(config, attempt),
        out_(config.writing.output_dir),
        output_(config.plan.kept_name.empty()
                    ? StoreOutput(env, store, out_, attempt.task.job)
                    : StoreOutput(env, store, out_, attempt.task.job).Kept(config.plan.kept_name)),
        author_(config.plan.kept_name.empty() ? AttemptName(attempt) : KeptAuthor(attempt)) {}

  ~StoreWriter() override {
    if (published_) return;
    files_.clear();
    closing_.clear();  // no part is on its way after this
    [[maybe_unused]] const Status done = RunInParallel(
        names_.size(), RequestThreads(output_.store(), names_.size()), [this](size_t i, size_t) {
          [[maybe_unused]] const Status discarded = output_.Discard(author_, names_[i]);
          return Status();
        });
  }

  Status Init() { return OpenMainIfKnown(); }

  Status Finish() override {
    CHECK(!finished_) << "Finish twice";
    MR_RETURN_IF_ERROR(FinishClosing());
    for (const auto& file : files_) MR_RETURN_IF_ERROR(FinishFile(*file));
    finished_ = true;
    return {};
  }

  Result<std::vector<wire::OutputFile>> Publish() override {
    CHECK(finished_) << "Publish before Finish";
    published_ = true;
    return DeferredFiles(author_);
  }

 private:
  Result<std::unique_ptr<WritableFile>> CreateFile(const std::string& name) override {
    names_.push_back(name);
    return std::make_unique<UploadFile>(output_, author_, name, JoinPath(out_, name));
  }

  Result<AnnouncedFile> FinishFile(PartFile& file) override {
    static_cast<UploadFile&>(file.target()).set_description(file.description());
    MR_RETURN_IF_ERROR(file.Finish());
    return AnnouncedFile{file.info()};
  }

  const std::string out_;
  StoreOutput output_;
  const std::string author_;
  std::vector<std::string> names_;  // of all files that were created
  bool published_ = false;
};

}  // namespace

Result<std::unique_ptr<OutputWriter>> OpenStoreWriter(Env& env, ObjectStore& store,
                                                      const wire::JobConfig& config,
                                                      const AttemptId& attempt) {
  auto writer = std::make_unique<StoreWriter>(env, store, config, attempt);
  MR_RETURN_IF_ERROR(writer->Init());
  return writer;
}

Status UploadFile::Append(std::string_view bytes) {
  const uint64_t part_bytes = output_.store().part_bytes();
  size_bytes_ += bytes.size();
  while (!bytes.empty()) {
    const std::string_view head = bytes.substr(0, part_bytes - part_.size());
    part_.append(head);
    bytes.remove_prefix(head.size());
    if (part_.size() == part_bytes) MR_RETURN_IF_ERROR(SendPart());
  }
  return {};
}

Result<AnnouncedUpload> UploadFile::SendRest() {
  if (!part_.empty() || !upload_) MR_RETURN_IF_ERROR(SendPart());  // an empty file has one part
  while (!sending_.empty()) MR_RETURN_IF_ERROR(AwaitPart());
  return *upload_;
}

Status UploadFile::Sync() {
  MR_RETURN_IF_ERROR(SendRest());
  upload_->description = description_;
  return output_.Announce(author_, name_, *upload_);
}

Status UploadFile::SendPart() {
  if (!upload_) {
    MR_ASSIGN_OR_RETURN(UploadId upload, output_.Begin(author_, name_));
    upload_ = AnnouncedUpload{std::move(upload), {}};
  }
  const size_t number = upload_->parts.size() + sending_.size() + 1;
  if (number > kPartsMax) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(path_, " would have more than ", kPartsMax, " parts of ",
                       FormatSize(output_.store().part_bytes()),
                       ": raise part-size in [s3], or use more reducers"));
  }
  auto send = [&store = output_.store(), upload = upload_->upload,
               number = static_cast<uint32_t>(number),
               part = std::exchange(part_, {})] { return store.UploadPart(upload, number, part); };
  // Without further connections, the part is sent by AwaitPart().
  const uint32_t others = std::clamp(output_.store().connections(), 1u, kSendingMax) - 1;
  sending_.push_back(others == 0 ? std::async(std::launch::deferred, std::move(send))
                                 : std::async(std::move(send)));
  while (sending_.size() > others) MR_RETURN_IF_ERROR(AwaitPart());
  return {};
}

Status UploadFile::AwaitPart() {
  Result<UploadedPart> part = sending_.front().get();
  sending_.pop_front();
  if (!part) return Fail(std::move(part).error());
  upload_->parts.push_back(std::move(*part));
  return {};
}

}  // namespace mr::worker
