// Decompresses raw Snappy, as Parquet pages have it. Pages of numbers consist of elements of a few
// bytes each, for which libsnappy copies far more bytes than it needs.
//
// A stream is its decompressed size as a varint, and then elements. The low two bits of an
// element's first byte, its tag, give its kind: 0 is a literal, and 1, 2 and 3 copy earlier output,
// with an offset of 11, 16 or 32 bits.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>

namespace mr::parquet_module {

class Snappy {
 public:
  // The decompressed size that `stream` states, or nothing if that is impossible for its length.
  static std::optional<size_t> SizeOf(std::span<const uint8_t> stream) {
    return Snappy(stream, {}).ReadSize();
  }

  // Returns false unless `stream` is valid and fills `output` exactly. It never reads or writes
  // outside the two spans. kHasNumbers affects only the speed.
  template <bool kHasNumbers = false>
  [[gnu::flatten]] static bool Decompress(std::span<const uint8_t> stream,
                                          std::span<uint8_t> output) {
    Snappy decoder(stream, output);
    if (decoder.ReadSize() != output.size()) return false;
    do {
      decoder.DecodeCommonElements<kHasNumbers>();
      if (decoder.input_left() == 0) return decoder.output_left() == 0;
    } while (decoder.DecodeElement());
    return false;
  }

 private:
  static_assert(std::endian::native == std::endian::little);
  static constexpr size_t kLengthInTagMax = 60;  // of a literal
  static constexpr size_t kCopyBytesMax = 64;
  static constexpr size_t kVectorBytes = 16;

  // Tags without a mask yield the offset 0 in DecodeCommonElements(), which stops at them.
  struct Tag {
    uint16_t offset_mask;  // for the two bytes after the tag
    uint16_t offset_high;  // the bits of the offset that the tag holds
    uint16_t offset_bytes;
    uint16_t length;
  };
  static constexpr std::array<Tag, 256> kTags = [] {
    std::array<Tag, 256> tags{};
    for (size_t high = 0; high < 64; ++high) {
      const auto length = static_cast<uint16_t>(high + 1);
      tags[4 * high] = {0, 0, 0, length};
      tags[4 * high + 1] = {0xff, static_cast<uint16_t>(high / 8 << 8), 1,
                            static_cast<uint16_t>(high % 8 + 4)};
      tags[4 * high + 2] = {0xffff, 0, 2, length};
      tags[4 * high + 3] = {0, 0, 4, length};
    }
    return tags;
  }();

  Snappy(std::span<const uint8_t> stream, std::span<uint8_t> output)
      : in_(stream.data()),
        in_end_(in_ + stream.size()),
        out_begin_(output.data()),
        out_(out_begin_),
        out_end_(out_ + output.size()) {}

  size_t input_left() const { return static_cast<size_t>(in_end_ - in_); }
  size_t output_left() const { return static_cast<size_t>(out_end_ - out_); }
  size_t written() const { return static_cast<size_t>(out_ - out_begin_); }

  std::optional<size_t> ReadSize() {
    size_t size = 0;
    for (int shift = 0; shift < 32 && input_left() > 0; shift += 7) {
      size |= size_t{*in_ & 0x7fu} << shift;
      if (*in_++ >= 0x80) continue;
      // The longest copy takes three bytes.
      return size <= input_left() * kCopyBytesMax / 3 ? std::optional(size) : std::nullopt;
    }
    return std::nullopt;
  }

  bool ReadNumber(size_t bytes, size_t& number) {
    if (bytes > input_left()) return false;
    number = 0;
    for (size_t i = 0; i < bytes; ++i) number |= size_t{*in_++} << (8 * i);
    return true;
  }

  static void CopyVector(uint8_t* to, const uint8_t* from) { std::memmove(to, from, kVectorBytes); }

  // Stops near the end of a buffer, and before an element that is rare, invalid, or overlaps its
  // source. It has no branch on the kind of a copy, which a processor cannot predict.
  template <bool kHasNumbers>
  void DecodeCommonElements() {
    if (input_left() <= 2 * kCopyBytesMax || output_left() < 2 * kCopyBytesMax) return;
    const uint8_t* const in_limit = in_end_ - 2 * kCopyBytesMax;
    const uint8_t* const out_limit = out_end_ - 2 * kCopyBytesMax;
    while (in_ < in_limit && out_ <= out_limit) {
      if (kHasNumbers && DecodeShortPair()) [[likely]]
        continue;
      size_t byte = *in_;
      if (byte % 4 == 0) {
        const size_t length = byte / 4 + 1;
        if (length > kLengthInTagMax) return;
        Append(in_ + 1, length);
        in_ += length + 1;
        byte = *in_;
      }
      const Tag& tag = kTags[byte];
      uint16_t next = 0;
      std::memcpy(&next, in_ + 1, sizeof next);
      const size_t offset = (next & tag.offset_mask) | tag.offset_high;
      if (offset < tag.length || offset > written()) [[unlikely]]
        return;
      Append(out_ - offset, tag.length);
      in_ += byte % 4 + 1;
    }
  }

  // Most numbers are a literal of up to 4 bytes and a copy of up to 8. One load has both elements,
  // so the second tag is known sooner. Returns false for any other elements.
  bool DecodeShortPair() {
    uint64_t word = 0;
    std::memcpy(&word, in_, sizeof word);
    if ((word & 0xf3) != 0) return false;
    const size_t byte = word & 0xff, literal = byte / 4 + 1;
    const uint64_t copy = word >> 16 >> 2 * byte;
    const Tag& tag = kTags[copy & 0xff];
    const size_t offset = (copy >> 8 & tag.offset_mask) | tag.offset_high;
    if (tag.length > 8 || offset < literal + tag.length || offset > written()) return false;
    uint64_t copied = 0;
    std::memcpy(&copied, out_ + literal - offset, sizeof copied);
    std::memcpy(out_, in_ + 1, 4);
    std::memcpy(out_ + literal, &copied, sizeof copied);
    out_ += literal + tag.length;
    in_ += literal + 2 + copy % 4;
    return true;
  }

  // Needs room for kCopyBytesMax on both sides.
  void Append(const uint8_t* from, size_t length) {
    CopyVector(out_, from);
    if (length > kVectorBytes) {
#pragma GCC unroll 3
      for (size_t at = kVectorBytes; at < kCopyBytesMax; at += kVectorBytes)
        CopyVector(out_ + at, from + at);
    }
    out_ += length;
  }

  bool DecodeElement() {
    const uint8_t byte = *in_++;
    return byte % 4 == 0 ? DecodeLiteral(kTags[byte].length) : DecodeCopy(kTags[byte]);
  }

  bool DecodeLiteral(size_t length) {
    if (length > kLengthInTagMax) {
      if (!ReadNumber(length - kLengthInTagMax, length)) return false;
      ++length;
    }
    if (length > input_left() || length > output_left()) return false;
    std::memcpy(out_, in_, length);
    in_ += length;
    out_ += length;
    return true;
  }

  bool DecodeCopy(const Tag& tag) {
    size_t offset = 0;
    if (!ReadNumber(tag.offset_bytes, offset)) return false;
    offset |= tag.offset_high;
    if (offset == 0 || offset > written() || tag.length > output_left()) return false;
    const uint8_t* from = out_ - offset;
    uint8_t* const end = out_ + tag.length;
    if (output_left() < kCopyBytesMax + kVectorBytes) {
      while (out_ < end) *out_++ = *from++;
    } else if (offset >= kVectorBytes) {
      for (; out_ < end; out_ += kVectorBytes, from += kVectorBytes) CopyVector(out_, from);
    } else {
      // The first `offset` bytes repeat. Each store overwrites the excess of the previous one.
      uint8_t pattern[kVectorBytes];
      std::memcpy(pattern, from, kVectorBytes);
      if (offset == 1) {
        std::memset(pattern, *from, kVectorBytes);
        offset = kVectorBytes;
      }
      for (; out_ < end; out_ += offset) std::memcpy(out_, pattern, kVectorBytes);
    }
    out_ = end;
    return true;
  }

  const uint8_t* in_;
  const uint8_t* const in_end_;
  uint8_t* const out_begin_;
  uint8_t* out_;
  uint8_t* const out_end_;
};

}  // namespace mr::parquet_module
