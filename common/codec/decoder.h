// What is different in each compression. Inside this room only.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace mr::codec {

// Decompresses one member, frame or stream after the other. After an error, discard it. One thread.
class Decoder {
 public:
  virtual ~Decoder() = default;
  // Decompresses from `in` to `out`, and removes from both what it has used. Makes progress if
  // there are input and room. Returns true at the end of a member; the next call begins another
  // one. Errors, without the name of the file: kDataLoss with what is wrong; others as a sentence
  // that lacks its subject: "needs …". Both have less than 4 GiB.
  virtual Result<bool> Decode(std::string_view& in, std::span<char>& out) = 0;
  // What it uses for the current member. Known when that member's header has been read.
  virtual uint64_t MemoryBytes() const { return 0; }
  // Whether zeros behind a member are padding. False if a member may begin with one.
  virtual bool SkipsZeros() const { return true; }
  // Whether the member that has just ended may be the last one of the file.
  virtual bool MayEndFile() const { return true; }
};

std::unique_ptr<Decoder> MakeGzipDecoder();
std::unique_ptr<Decoder> MakeBgzfDecoder();  // gzip that must not end with a bgzf block of text
std::unique_ptr<Decoder> MakeZlibDecoder();
std::unique_ptr<Decoder> MakeRawDeflateDecoder();  // one member, without header and checksum
std::unique_ptr<Decoder> MakeSnappyDecoder();
std::unique_ptr<Decoder> MakeZstdDecoder();
std::unique_ptr<Decoder> MakeBzip2Decoder();
std::unique_ptr<Decoder> MakeXzDecoder();
std::unique_ptr<Decoder> MakeLz4Decoder();

tl::unexpected<Error> Damaged(std::string_view what);
tl::unexpected<Error> OutOfMemory();

// Completes the error of a decoder for users. `checker`: the program whose option -t finds such
// damage; empty if there is none.
Error InFile(const Error& error, std::string_view checker, const std::string& path, uint64_t byte,
             uint64_t size);

// A file that is cut between two blocks is valid gzip. Only the missing empty block shows it.
Error MissingBgzfEnd(const std::string& path, uint64_t byte, uint64_t size);

// The size of reads.
inline constexpr size_t kRawBufferBytes = 256u << 10;

}  // namespace mr::codec
