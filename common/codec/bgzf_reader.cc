// bgzf: gzip members of at most 64 KiB, each of which says how long it is.
#include <utility>

#include "common/base/content.h"
#include "common/codec/blocks.h"
#include "common/codec/decoder.h"

namespace mr::codec {
namespace {

constexpr size_t kBgzfBytesMax = 64u << 10;  // of a block, compressed or not
constexpr std::string_view kBgzfStart = "\x1f\x8b\x08\x04";

// Whether `bytes` begins with a block that leads to others, for longer than any block is. A block
// inside the data of a block does not.
bool IsChain(std::string_view bytes) {
  for (size_t at = 0; at <= kBgzfBytesMax && at < bytes.size();) {
    if (at > 0 && bytes[at] == '\0') return true;  // padding behind the last block
    const size_t size = BgzfBlockBytes(bytes.substr(at));
    if (size == 0) return false;
    at += size;
  }
  return true;
}

class BgzfReader final : public BlockReader {
 public:
  BgzfReader(const ReadableFile& file, uint64_t size)
      : window_(file, size), decoder_(MakeGzipDecoder()), text_(kBgzfBytesMax, '\0') {}

  Status Seek(uint64_t offset) override {
    is_behind_text_ = false;
    for (at_ = offset; at_ < window_.size();) {
      MR_ASSIGN_OR_RETURN(const std::string_view bytes, window_.At(at_, 2 * kBgzfBytesMax));
      if (bytes.starts_with(kBgzfStart) && IsChain(bytes)) return {};
      at_ += std::min(bytes.find(kBgzfStart.front(), 1), bytes.size());
    }
    return {};
  }

  Result<bool> Next(Block& block) override {
    MR_ASSIGN_OR_RETURN(const bool more, window_.SkipZeros(at_));
    if (!more && is_behind_text_) return Fail(MissingBgzfEnd(window_.path(), at_, window_.size()));
    if (!more) return false;
    MR_ASSIGN_OR_RETURN(const std::string_view bytes, window_.At(at_, kBgzfBytesMax));
    const size_t size = BgzfBlockBytes(bytes);
    if (size == 0) return BrokenAt(at_);
    std::string_view in = bytes.substr(0, size);
    std::span<char> out(text_);
    const Result<bool> ended = decoder_->Decode(in, out);
    if (!ended) return DamagedAt(at_, ended.error().text);
    if (!*ended || !in.empty())
      return DamagedAt(at_, "the block does not end where its header says");
    block = {at_, std::string_view(text_).substr(0, text_.size() - out.size())};
    at_ += size;
    is_behind_text_ = !block.text.empty();
    return true;
  }

  tl::unexpected<Error> BrokenAt(uint64_t offset) const override {
    return DamagedAt(offset,
                     "its bgzf blocks end here. If the rest is another kind of gzip, "
                     "--input-compression gzip reads the file in one task");
  }

 private:
  tl::unexpected<Error> DamagedAt(uint64_t offset, std::string_view what) const {
    return tl::unexpected(
        InFile(Damaged(what).value(), "gzip", window_.path(), offset, window_.size()));
  }

  FileWindow window_;
  const std::unique_ptr<Decoder> decoder_;
  std::string text_;
  uint64_t at_ = 0;              // of the next block
  bool is_behind_text_ = false;  // the block before at_ was read, and was not empty
};

}  // namespace

std::unique_ptr<BlockReader> MakeBgzfReader(const ReadableFile& file, uint64_t size) {
  return std::make_unique<BgzfReader>(file, size);
}

}  // namespace mr::codec
