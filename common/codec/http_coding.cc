#include "common/codec/http_coding.h"

#include <brotli/decode.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <new>
#include <optional>
#include <span>

#include "common/base/strings.h"
#include "common/codec/decoder.h"

namespace mr {
namespace {

class BrotliDecoder final : public codec::Decoder {
 public:
  Result<bool> Decode(std::string_view& in, std::span<char>& out) override {
    if (state_ == nullptr) return codec::OutOfMemory();
    size_t unread = in.size(), unwritten = out.size();
    const auto* from = reinterpret_cast<const uint8_t*>(in.data());
    auto* to = reinterpret_cast<uint8_t*>(out.data());
    const BrotliDecoderResult result =
        BrotliDecoderDecompressStream(state_.get(), &unread, &from, &unwritten, &to, nullptr);
    if (result != BROTLI_DECODER_RESULT_ERROR) {
      in.remove_prefix(in.size() - unread);
      out = out.last(unwritten);
      return result == BROTLI_DECODER_RESULT_SUCCESS;
    }
    const BrotliDecoderErrorCode code = BrotliDecoderGetErrorCode(state_.get());
    if (code <= BROTLI_DECODER_ERROR_ALLOC_CONTEXT_MODES &&
        code >= BROTLI_DECODER_ERROR_ALLOC_BLOCK_TYPE_TREES)
      return codec::OutOfMemory();
    return codec::Damaged("invalid data");
  }

 private:
  const std::unique_ptr<BrotliDecoderState, decltype(&BrotliDecoderDestroyInstance)> state_{
      BrotliDecoderCreateInstance(nullptr, nullptr, nullptr), BrotliDecoderDestroyInstance};
};

bool BeginsAsGzipMember(std::string_view body) { return body.starts_with("\x1f\x8b"); }

// Accepts both data frames and skippable frames (RFC 8878).
bool BeginsAsZstdFrame(std::string_view body) {
  return body.starts_with("\x28\xb5\x2f\xfd") ||
         (body.size() >= 4 && (body[0] & 0xf0) == 0x50 && body.substr(1, 3) == "\x2a\x4d\x18");
}

bool BeginsAsZlib(std::string_view body) {
  if (body.size() < 2) return false;
  const auto first = static_cast<uint8_t>(body[0]), second = static_cast<uint8_t>(body[1]);
  return (first & 0x8f) == 8 && (first << 8 | second) % 31 == 0;
}

// Plain text may pass BeginsAsZlib, so this also requires the usual 32 KiB window.
bool BeginsAsUsualZlib(std::string_view body) {
  return BeginsAsZlib(body) && body[0] == 0x78 && (body[1] & 0x20) == 0;
}

// All but the shortest compressed data contains control characters. Text may have any encoding.
bool IsPlainText(std::string_view body) {
  constexpr unsigned char kEscape = 0x1b;  // of ISO 2022
  return std::ranges::none_of(
      body, [](unsigned char c) { return c < ' ' && (c < '\t' || c > '\r') && c != kEscape; });
}

// Scripts on servers print blank lines and byte order marks around the compressed data.
std::string_view WithoutPadding(std::string_view body) {
  if (body.starts_with("\xef\xbb\xbf")) body.remove_prefix(3);
  constexpr std::string_view kPadding("\0 \t\r\n", 5);
  return body.substr(std::min(body.find_first_not_of(kPadding), body.size()));
}

struct BodyFormat {
  std::unique_ptr<codec::Decoder> (*make_decoder)();
  bool (*begins_member)(std::string_view);  // null: it has no signature, and only one member
  std::string_view only_coding = {};  // if set, a match under another coding is a downloaded file
};

constexpr BodyFormat kBodyFormatsWithMagic[] = {
    {codec::MakeGzipDecoder, BeginsAsGzipMember},
    {codec::MakeZstdDecoder, BeginsAsZstdFrame},
    {codec::MakeZlibDecoder, BeginsAsUsualZlib},
    {codec::MakeBzip2Decoder, [](std::string_view body) { return body.starts_with("BZh"); },
     "bzip2"},
    {codec::MakeXzDecoder, [](std::string_view body) { return body.starts_with("\xfd\x37zXZ"); },
     "xz"}};

std::unique_ptr<codec::Decoder> MakeBrotliDecoder() { return std::make_unique<BrotliDecoder>(); }

struct DecodedBody {
  std::string_view bytes;
  bool is_truncated = false;
  std::string_view rest;  // what follows the last member
};

Result<DecodedBody> DecompressBody(const BodyFormat& format, std::string_view in, size_t bytes_max,
                                   std::string& buffer) {
  constexpr size_t kFirstBytes = 64u << 10;
  const std::unique_ptr<codec::Decoder> decoder = format.make_decoder();
  for (size_t size = 0;;) {
    if (size == buffer.size())
      buffer.resize(std::min(std::max(2 * size, kFirstBytes), bytes_max + 1));
    const size_t end = std::min(buffer.size(), bytes_max + 1);
    std::span<char> out(buffer.data() + size, end - size);
    const Result<bool> ended = decoder->Decode(in, out);
    // Running out of memory is no fault of the body, so it must not count as a bad record.
    if (!ended && ended.error().code == ErrorCode::kNoSpace) throw std::bad_alloc();
    if (!ended) return codec::Damaged(ended.error().text);
    size = end - out.size();
    if (size > bytes_max) return Fail(ErrorCode::kNoSpace, "too large");
    const std::string_view bytes(buffer.data(), size);
    if (*ended) {
      in = WithoutPadding(in);
      if (format.begins_member == nullptr || !format.begins_member(in))
        return DecodedBody{bytes, false, in};
    } else if (in.empty() && !out.empty()) {
      if (size == 0) return codec::Damaged("it is truncated before the first byte of the page");
      return DecodedBody{bytes, true, in};
    }
  }
}

// Decodes one layer of compression. `coded` is `body` without any leading padding.
Result<std::string_view> RemoveFormat(const BodyFormat& format, std::string_view body,
                                      std::string_view coded, size_t bytes_max,
                                      std::string& buffer) {
  const Result<DecodedBody> decoded = DecompressBody(format, coded, bytes_max, buffer);
  if (decoded && !decoded->is_truncated && decoded->rest.empty()) return decoded->bytes;
  if (IsPlainText(body)) return body;  // the crawler has stored it decoded
  if (!decoded) return Fail(decoded.error());
  // A trailing checksum or a cache's comment is safe to drop. Other bytes may be part of the page.
  constexpr size_t kChecksumBytes = 8;
  if (decoded->rest.size() <= kChecksumBytes || IsPlainText(decoded->rest)) return decoded->bytes;
  return codec::Damaged(
      StrCat(FormatCounted(decoded->rest.size(), "byte"), " of other data follow its end"));
}

// A chunk's size line, without its line end: a hexadecimal number, and perhaps extensions.
std::optional<uint64_t> ChunkSizeOf(std::string_view line) {
  return ParseAs<uint64_t>(Trim(line.substr(0, line.find(';'))), 16);
}

// Distinguishes a chunked body from an unchunked page whose first line looks like a chunk size.
bool BeginsWithChunk(std::string_view body) {
  const size_t line_end = body.find('\n');
  if (line_end == std::string_view::npos) return false;
  const std::optional<uint64_t> size = ChunkSizeOf(body.substr(0, line_end));
  if (!size) return false;
  const std::string_view rest = body.substr(line_end + 1);
  if (*size == 0) {  // only trailer fields may follow
    const std::string_view next = Trim(rest.substr(0, rest.find('\n')));
    return next.empty() ? Trim(rest).empty() : next.find(':') != std::string_view::npos;
  }
  if (*size >= rest.size()) return body[line_end - 1] == '\r';  // it is truncated
  const std::string_view end = rest.substr(*size);
  return end.starts_with('\n') || end.starts_with("\r\n") || end == "\r";
}

Result<std::string_view> JoinChunks(std::string_view body, std::string& buffer) {
  std::string_view rest = WithoutPadding(body);
  if (!BeginsWithChunk(rest)) return body;
  if (buffer.size() < body.size()) buffer.resize(body.size());
  size_t size = 0;
  while (!rest.empty()) {
    const size_t line_end = rest.find('\n');
    if (line_end == std::string_view::npos) break;
    const std::optional<uint64_t> chunk = ChunkSizeOf(rest.substr(0, line_end));
    if (chunk == uint64_t{0}) break;  // only trailer fields follow
    const std::string_view data = rest.substr(line_end + 1, chunk.value_or(0));
    rest.remove_prefix(line_end + 1 + data.size());
    if (rest.starts_with('\r')) rest.remove_prefix(1);
    if (!chunk || !(rest.empty() || rest.starts_with('\n')))
      return codec::Damaged(StrCat("a malformed chunk follows ", FormatCounted(size, "byte")));
    rest.remove_prefix(std::min<size_t>(rest.size(), 1));
    size += data.copy(buffer.data() + size, data.size());
  }
  return std::string_view(buffer.data(), size);
}

}  // namespace

Result<std::string_view> RemoveHttpCoding(std::string_view coding, std::string_view body,
                                          size_t bytes_max, std::string& buffer) {
  // Servers also put other things into the field, such as "utf-8" or "none".
  constexpr std::string_view kSupported[] = {"gzip", "deflate", "br", "zstd", "bzip2", "xz"};
  constexpr std::string_view kUnsupported[] = {
      "compress", "dcb", "dcz", "sdch", "lzma", "lz4", "exi", "aes128gcm", "pack200-gzip"};
  if (body.empty()) return body;
  coding = Trim(coding.substr(0, coding.find(';')));
  if (coding.starts_with("x-")) coding.remove_prefix(2);
  if (coding == "chunked") return JoinChunks(body, buffer);
  if (std::ranges::count(kUnsupported, coding) > 0 && !IsPlainText(body))
    return codec::Damaged("this encoding is not supported");
  if (std::ranges::count(kSupported, coding) == 0) return body;

  // Servers mislabel codings, so a magic number overrides the name. Brotli is tried first, because
  // it has no magic number and may begin like any other format.
  Result<std::string_view> plain = body;
  if (coding == "br") {
    plain = RemoveFormat({MakeBrotliDecoder, nullptr}, body, body, bytes_max, buffer);
    if (plain || plain.error().code == ErrorCode::kNoSpace) return plain;
  }
  // Raw deflate may begin with any byte, so padding cannot be recognised.
  const std::string_view coded = coding == "deflate" ? body : WithoutPadding(body);
  for (const BodyFormat& format : kBodyFormatsWithMagic) {
    if (!format.only_coding.empty() && format.only_coding != coding) continue;
    if (format.begins_member(coded)) return RemoveFormat(format, body, coded, bytes_max, buffer);
  }
  if (coding != "deflate") return plain;
  // Many servers send deflate without the header and the checksum of zlib.
  const auto make = BeginsAsZlib(body) ? codec::MakeZlibDecoder : codec::MakeRawDeflateDecoder;
  return RemoveFormat({make, nullptr}, body, body, bytes_max, buffer);
}

}  // namespace mr
