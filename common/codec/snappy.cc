// The files of Hadoop's SnappyCodec. All sizes are big-endian numbers of 4 bytes:
//
//   file  = block…
//   block = size of its text, and as many chunks as that text needs: none for 0
//   chunk = size of the rest, and raw snappy
//
// There is no checksum and no end mark, so a file that is cut between two blocks looks complete.
#include <snappy-c.h>

#include <algorithm>
#include <cstring>

#include "common/base/strings.h"
#include "common/codec/decoder.h"

namespace mr::codec {
namespace {

constexpr size_t kSnappySizeBytes = 4;
constexpr size_t kSnappyChunkMaxBytes = 64u << 20;  // Hadoop's default is 256 KiB
constexpr size_t kSnappyRatioMax = 32;              // a copy of 64 bytes takes at least 3

// Treats each block as one member of the stream.
class SnappyDecoder final : public Decoder {
 public:
  Result<bool> Decode(std::string_view& in, std::span<char>& out) override {
    if (unread_.empty()) MR_RETURN_IF_ERROR(TakeField(in));
    const size_t count = std::min(unread_.size(), out.size());
    if (count > 0) std::memcpy(out.data(), unread_.data(), count);
    unread_.remove_prefix(count);
    out = out.subspan(count);
    return block_left_bytes_ == 0 && field_.empty() && unread_.empty();
  }
  bool SkipsZeros() const override { return false; }

 private:
  // Collects the next size or chunk, and handles it once it is complete.
  Status TakeField(std::string_view& in) {
    const size_t wanted = chunk_bytes_ > 0 ? chunk_bytes_ : kSnappySizeBytes;
    const std::string_view next = in.substr(0, wanted - field_.size());
    field_ += next;
    in.remove_prefix(next.size());
    if (field_.size() < wanted) return {};
    Status taken = chunk_bytes_ > 0 ? TakeChunk() : TakeSize();
    field_.clear();
    return taken;
  }

  Status TakeSize() {
    size_t size = 0;
    for (const char byte : field_) size = size << 8 | static_cast<uint8_t>(byte);
    if (block_left_bytes_ == 0) {
      block_left_bytes_ = size;
      return {};
    }
    if (size == 0 || size > kSnappyChunkMaxBytes) {
      return Damaged(StrCat("a chunk of snappy claims ", size, " bytes, and must have 1 byte to ",
                            FormatSize(kSnappyChunkMaxBytes)));
    }
    chunk_bytes_ = size;
    return {};
  }

  Status TakeChunk() {
    size_t size = 0;
    if (snappy_uncompressed_length(field_.data(), field_.size(), &size) != SNAPPY_OK ||
        size > std::min({block_left_bytes_, kSnappyChunkMaxBytes, kSnappyRatioMax * field_.size()}))
      return Damaged("a chunk of snappy does not fit its block");
    text_.resize(size);
    if (snappy_uncompress(field_.data(), field_.size(), text_.data(), &size) != SNAPPY_OK)
      return Damaged("a chunk of snappy is invalid");
    unread_ = text_;
    block_left_bytes_ -= size;
    chunk_bytes_ = 0;
    return {};
  }

  size_t block_left_bytes_ = 0;  // uncompressed size of the block's remaining chunks
  size_t chunk_bytes_ = 0;       // 0: the next field is a size
  std::string field_;
  std::string text_;         // of the last chunk
  std::string_view unread_;  // in text_
};

}  // namespace

std::unique_ptr<Decoder> MakeSnappyDecoder() { return std::make_unique<SnappyDecoder>(); }

}  // namespace mr::codec
