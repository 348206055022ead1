// Reads splits of compressed files. Splits know each other's limits, but not each other's text, so
// the line that begins where a split's blocks begin belongs to the split before: that one reads on
// through the first newline in the blocks behind its end.
#include <algorithm>
#include <cstring>
#include <deque>
#include <utility>

#include "common/base/logging.h"
#include "common/codec/blocks.h"
#include "common/codec/byte_source.h"
#include "common/wire/file_cuts.h"

namespace mr {
namespace {

using codec::Block;
using codec::BlockReader;

class PartSource final : public ByteSource {
 public:
  PartSource(std::unique_ptr<ReadableFile> file, std::unique_ptr<BlockReader> blocks, uint64_t size,
             uint64_t begin, uint64_t end)
      : file_(std::move(file)), blocks_(std::move(blocks)), size_(size), begin_(begin), end_(end) {}

  Result<size_t> Read(std::span<char> buffer) override {
    size_t done = 0;
    while (done < buffer.size()) {
      if (text_.empty()) {
        MR_ASSIGN_OR_RETURN(const bool more, NextText());
        if (!more) break;
      }
      const size_t count = std::min(text_.size(), buffer.size() - done);
      std::memcpy(buffer.data() + done, text_.data(), count);
      text_.remove_prefix(count);
      done += count;
    }
    return done;
  }

  uint64_t raw_bytes() const override { return std::clamp(block_.begin, begin_, end_) - begin_; }
  uint64_t raw_size() const override { return size_; }
  const std::string& path() const override { return file_->path(); }
  Result<FileStat> Stat() const override { return file_->Stat(); }

  uint64_t RecordOffset(uint64_t position) override {
    while (starts_.size() > 1 && starts_[1].position <= position) starts_.pop_front();
    if (starts_.empty()) return position;
    return wire::OffsetOf({starts_.front().block, position - starts_.front().position});
  }

 private:
  // Returns false behind the last line.
  Result<bool> NextText() {
    if (is_done_) return false;
    if (begin_ > 0 && starts_.empty()) MR_RETURN_IF_ERROR(blocks_->Seek(begin_));
    MR_ASSIGN_OR_RETURN(const bool more, blocks_->Next(block_));
    is_done_ = !more;
    if (!more) return false;
    if (block_.begin >= end_ && !std::exchange(is_behind_end_, true))
      MR_RETURN_IF_ERROR(MeetNextSplit());
    text_ = block_.text;
    if (is_behind_end_) {
      const size_t newline = text_.find('\n');
      is_done_ = newline != std::string_view::npos;
      if (is_done_) text_ = text_.substr(0, newline + 1);
    }
    // In the first block, offsets are those of the text.
    const bool at_front = begin_ == 0 && position_ == 0;
    starts_.push_back({position_, at_front ? 0 : block_.begin});
    position_ += text_.size();
    return true;
  }

  // The next split searches for the block that this one has reached. If it found another one,
  // because the file is damaged, lines would be missing.
  Status MeetNextSplit() {
    const uint64_t reached = block_.begin;
    MR_RETURN_IF_ERROR(blocks_->Seek(end_));
    MR_ASSIGN_OR_RETURN(const bool found, blocks_->Next(block_));
    if (found && block_.begin == reached) return {};
    return blocks_->BrokenAt(reached);
  }

  struct Start {
    uint64_t position = 0;  // in the text of this split
    uint64_t block = 0;
  };

  const std::unique_ptr<ReadableFile> file_;
  const std::unique_ptr<BlockReader> blocks_;
  const uint64_t size_;
  const uint64_t begin_;
  const uint64_t end_;
  Block block_;
  std::string_view text_;     // what is left of the block
  uint64_t position_ = 0;     // of the byte behind the block
  std::deque<Start> starts_;  // of blocks in which records may still begin
  bool is_behind_end_ = false;
  bool is_done_ = false;
};

}  // namespace

std::unique_ptr<ByteSource> DecompressPart(wire::Compression compression,
                                           std::unique_ptr<ReadableFile> file, uint64_t size,
                                           uint64_t begin, uint64_t end) {
  CHECK(wire::HasBlocks(compression));
  auto blocks = compression == wire::Compression::kBgzf ? codec::MakeBgzfReader(*file, size)
                                                        : codec::MakeBzip2Reader(*file, size);
  return std::make_unique<PartSource>(std::move(file), std::move(blocks), size, begin, end);
}

}  // namespace mr
