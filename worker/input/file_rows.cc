// Reads a whole file as one row, with its path and its bytes. The bytes are not interpreted.
#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/store/listed_input.h"
#include "worker/input/formats.h"
#include "worker/input/input_buffer.h"
#include "worker/input/same_input.h"
#include "worker/table/convert.h"

namespace mr::worker {
namespace {

// A reader may use half of the task's memory, and a conversion or --where copies the value.
constexpr uint64_t kFileContentDivisor = 4;

table::Column FileRowColumns() {
  using table::Column;
  return Column::Of("", "+s", false,
                    {Column::Of("path", "u", false), Column::Of("content", "z", false)});
}

// An Arrow array with one value of text or bytes, which it borrows.
struct SingleValue {
  ArrowArray* Set(const char* data, size_t size) {
    offsets = {0, static_cast<int32_t>(size)};
    buffers = {nullptr, offsets.data(), data};
    array.length = 1;
    array.n_buffers = std::ssize(buffers);
    array.buffers = buffers.data();
    array.release = [](ArrowArray*) {};
    return &array;
  }

  std::array<int32_t, 2> offsets{};
  std::array<const void*, 3> buffers{};
  ArrowArray array{};
};

class FileRows final : public TableReader {
 public:
  explicit FileRows(const TableInput& input)
      : TableReader(input),
        content_bytes_max_(
            std::min(input.config.limits.task_memory_bytes / kFileContentDivisor, kRecordBytesMax)),
        is_pending_(split_.begin == 0),
        padded_path_(path_ + std::string(kSlackBytes, '\0')) {
    path_column_.children.pop_back();
  }

  Result<table::Column> FindColumns() override { return all_columns_; }

  Status CheckUnchanged(const wire::InputFile& file) const override {
    if (file_ == nullptr) return {};
    return CheckStillUnchanged(*file_, file);
  }

 private:
  Status Prepare(const table::Column& required, bool /*stores_all*/) override {
    MR_RETURN_IF_ERROR(table::MatchColumns(required, all_columns_, path_));
    MR_RETURN_IF_ERROR(BindConditions(all_columns_));
    MR_RETURN_IF_ERROR(BeginConversion(all_columns_));
    if (!is_pending_) return {};
    if (selection_ && selection_->excludes_file()) {
      is_pending_ = false;
      ++unselected_.rows;
      return {};
    }
    const table::Column wanted = selection_ ? selection_->WithTestedColumns(required) : required;
    if (wanted.Find("path") != nullptr && !IsValidUtf8(path_))
      why_bad_ = "column path: it is not UTF-8; rename the file";
    if (wanted.Find("content") == nullptr) return {};
    if (split_.file.size_bytes > content_bytes_max_) {
      why_bad_ = StrCat("column content: the file has ", FormatSize(split_.file.size_bytes),
                        ", but the limit is ", FormatSize(content_bytes_max_),
                        content_bytes_max_ < kRecordBytesMax
                            ? ", a quarter of --task-memory. Raise that option, or read"
                            : ". Read",
                        " only the column path and open the file in the job");
      return {};
    }
    MR_ASSIGN_OR_RETURN(file_, OpenAsListed(env_, split_.file));
    // In a store, this starts the download while earlier files are mapped (input_prefetch.h).
    if (file_->descriptor() < 0) file_->AdviseWillNeed(0, split_.file.size_bytes);
    return {};
  }

  // Fills content_, and returns its size.
  Result<size_t> ReadContent() {
    const size_t size = file_ == nullptr ? 0 : split_.file.size_bytes;
    content_ = std::make_unique_for_overwrite<char[]>(size + kSlackBytes);
    std::fill_n(content_.get() + size, kSlackBytes, '\0');
    if (file_ == nullptr) return size;
    MR_ASSIGN_OR_RETURN(const FileStat stat, file_->Stat());
    MR_RETURN_IF_ERROR(CheckSameInput(split_.file, *file_, stat, false));
    if (size == 0) return size;
    MR_ASSIGN_OR_RETURN(const size_t got, file_->ReadAt(0, {content_.get(), size}));
    if (got == size) return size;
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(path_, " has become shorter while it was read; inputs must not change"));
  }

  Result<bool> ReadRows(Batch& batch, std::vector<table::BadRow>& bad) override {
    batch = {PlacesOfRows(is_pending_ ? 1 : 0), 0, split_.end - split_.begin};
    if (!std::exchange(is_pending_, false)) return false;
    MR_ASSIGN_OR_RETURN(const size_t size, ReadContent());
    children_ = {path_value_.Set(padded_path_.data(), path_.size()),
                 content_value_.Set(content_.get(), size)};
    batch.first_row = 1;
    batch.stored.length = 1;
    batch.stored.n_buffers = 1;
    batch.stored.buffers = &no_validity_;
    batch.stored.n_children = std::ssize(children_);
    batch.stored.children = children_.data();
    batch.stored.release = [](ArrowArray*) {};
    batch.stored_columns = &path_column_;
    // A file that --where leaves out by its path is no error, however large it is.
    std::vector<table::BadRow> unreadable;
    if (!why_bad_.empty() && TestsContent()) unreadable.push_back({0, why_bad_});
    Convert(batch, unreadable, bad);
    if (batch.records->empty()) return true;
    if (!why_bad_.empty()) bad = {table::BadRow{0, why_bad_}};
    batch.stored.n_children = 1;  // messages show the row without its content
    return true;
  }

  bool TestsContent() const {
    return selection_ && selection_->WithTestedColumns(path_column_).Find("content") != nullptr;
  }

  const uint64_t content_bytes_max_;
  bool is_pending_;  // the split has the row, and ReadRows() has not returned it yet
  const std::string padded_path_;
  const table::Column all_columns_ = FileRowColumns();
  table::Column path_column_ = all_columns_;
  std::unique_ptr<ReadableFile> file_;  // null unless the content is read
  std::string why_bad_;
  std::unique_ptr<char[]> content_;
  SingleValue path_value_;
  SingleValue content_value_;
  std::array<ArrowArray*, 2> children_{};
  const void* no_validity_ = nullptr;
};

}  // namespace

OpenedTable OpenReader(FormatTag<wire::FileFormat::kWholeFile>, const TableInput& input) {
  return std::make_unique<FileRows>(input);
}

}  // namespace mr::worker
