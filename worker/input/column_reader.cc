// Gives the values of a table's text column to a job that reads lines or blocks.
#include <algorithm>
#include <cstring>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/logging.h"
#include "worker/input/formats.h"
#include "worker/input/input_buffer.h"

namespace mr::worker {
namespace {

// In a Parquet file, the text of a row group begins at the offset first_row << kRowOffsetBits.
constexpr int kRowOffsetBits = 24;

// The only column of a batch of rows.
class TextValues {
 public:
  explicit TextValues(const ArrowArray& rows) {
    const ArrowArray& column = *rows.children[0];
    first_ = static_cast<size_t>(rows.offset + column.offset);
    if (column.null_count != 0) validity_ = static_cast<const uint8_t*>(column.buffers[0]);
    offsets_ = static_cast<const int32_t*>(column.buffers[1]) + first_;
    bytes_ = static_cast<const char*>(column.buffers[2]);
  }

  bool IsNull(size_t row) const {
    return validity_ != nullptr && (validity_[(first_ + row) / 8] >> (first_ + row) % 8 & 1) == 0;
  }
  // The bytes of the rows [begin, end).
  std::string_view Bytes(size_t begin, size_t end) const {
    return {bytes_ + offsets_[begin], static_cast<size_t>(offsets_[end] - offsets_[begin])};
  }

 private:
  size_t first_ = 0;
  const uint8_t* validity_ = nullptr;
  const int32_t* offsets_ = nullptr;
  const char* bytes_ = nullptr;
};

// A record's offset is derived from its address in the batch. So the values are copied to addresses
// that make the offsets unique in the file, and independent of splits and batches.
class ColumnReader final : public RecordReader {
 public:
  ColumnReader(std::unique_ptr<TableReader> table, bool makes_blocks, bool may_begin_in_group)
      : table_(std::move(table)),
        parquet_(table_->parquet()),
        is_text_(table::HasTextRows(table_->format())),
        makes_blocks_(makes_blocks),
        may_begin_in_group_(may_begin_in_group) {}

  Result<bool> Next(Batch& batch) override {
    if (next_ == count_) {
      MR_ASSIGN_OR_RETURN(const bool more, table_->Next(rows_));
      row_bounds_ = table_->row_bounds();
      const Dropped before = std::exchange(dropped_, table_->dropped());
      dropped_.null_values = before.null_values;
      dropped_.column_rows = before.column_rows + (more ? rows_.records->size() : 0);
      if (!more || rows_.records->empty() || !rows_.why_bad.empty()) {
        batch = rows_;
        // The row number of a bad row could collide with the offset of a value.
        if (!is_text_ && !rows_.why_bad.empty()) batch.first_offset = next_offset_++;
        return more;
      }
      BeginRows();
    }
    TakeValues(batch);
    return true;
  }

  Status CheckUnchanged(const wire::InputFile& file) const override {
    return table_->CheckUnchanged(file);
  }

 private:
  void BeginRows() {
    next_ = 0;
    count_ = rows_.records->size();
    const size_t needed = TextValues(rows_.rows).Bytes(0, count_).size() + count_ +
                          (rows_.OffsetOf(count_ - 1) - rows_.first_offset) + kSlackBytes;
    if (needed > capacity_) {
      capacity_ = needed + needed / 4;
      text_ = std::make_unique_for_overwrite<char[]>(capacity_);
    }
    if (parquet_ == nullptr) return;
    const std::span<const table::RowGroup> groups = parquet_->row_groups();
    for (; next_group_ < groups.size() && groups[next_group_].first_row < rows_.first_row;
         ++next_group_)
      next_offset_ = groups[next_group_].first_row << kRowOffsetBits;
    // The sizes of the values before the split are unknown, so start beyond their offsets.
    if (std::exchange(may_begin_in_group_, false))
      next_offset_ = (rows_.first_row - 1) << kRowOffsetBits;
  }

  // Copies the next values, each followed by a newline.
  void TakeValues(Batch& batch) {
    DCHECK_LT(next_, count_);
    const TextValues values(rows_.rows);
    for (; next_ < count_ && values.IsNull(next_); ++next_) ++dropped_.null_values;
    records_.clear();
    batch = {&records_, 0, rows_.input_bytes};
    if (next_ == count_) return;
    batch.first_offset = is_text_ ? rows_.OffsetOf(next_) : next_offset_;
    batch.first_row = rows_.RowOf(next_);
    if (rows_.row_places != nullptr) batch.row_places = rows_.row_places + next_;
    // In a text file, a value has the offset of its row, which is at least as long.
    const bool keeps_offsets = is_text_ && !makes_blocks_;
    // Where rows are identified by number, a batch's records must be consecutive in rows_.
    const bool ends_at_null = !is_text_ && !makes_blocks_;
    char* const text = text_.get();
    size_t size = 0, row = next_;
    for (; row < count_ && size < kBatchBytes; ++row) {
      if (values.IsNull(row)) {
        if (ends_at_null) break;
        ++dropped_.null_values;
        continue;
      }
      if (keeps_offsets) size = std::max<size_t>(size, rows_.OffsetOf(row) - batch.first_offset);
      const std::string_view value = values.Bytes(row, row + 1);
      if (!makes_blocks_) records_.push_back({text + size, value.size()});
      size += value.copy(text + size, value.size());
      text[size++] = '\n';
    }
    next_ = row;
    std::memset(text + size, 0, kSlackBytes);
    if (makes_blocks_) records_.push_back({text, size});
    next_offset_ += size;
  }

  const std::unique_ptr<TableReader> table_;
  const table::ParquetReader* const parquet_;  // null for other formats
  const bool is_text_;
  const bool makes_blocks_;
  bool may_begin_in_group_;
  Batch rows_;
  size_t count_ = 0;
  size_t next_ = 0;           // the first one of rows_ that is not copied yet
  size_t next_group_ = 0;     // the first row group after rows_
  uint64_t next_offset_ = 0;  // of the next value, unless is_text_
  std::unique_ptr<char[]> text_;
  size_t capacity_ = 0;
  std::vector<mr_bytes> records_;
};

}  // namespace

Result<std::unique_ptr<RecordReader>> MakeColumnReader(std::unique_ptr<TableReader> table,
                                                       const wire::JobConfig& config) {
  const table::Column declared =
      table::Column::Of("", "+s", false, {table::Column::Of(config.reading.column, "u", true)});
  MR_RETURN_IF_ERROR(table->Select({.declared = &declared, .needs_all = true}));
  return std::make_unique<ColumnReader>(std::move(table),
                                        config.reading.input_format == wire::InputFormat::kBlocks,
                                        config.plan.divided_group_bytes > 0);
}

}  // namespace mr::worker
