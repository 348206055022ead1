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

// Continues with further members while the rest of `in` begins with `magic`, unless that is empty.
Result<std::string_view> DecompressBody(codec::Decoder& decoder, std::string_view magic,
                                        std::string_view in, size_t bytes_max,
                                        std::string& buffer) {
  constexpr size_t kFirstBytes = 64u << 10;
  for (size_t size = 0;;) {
    if (size == buffer.size())
      buffer.resize(std::min(std::max(2 * size, kFirstBytes), bytes_max + 1));
    const size_t end = std::min(buffer.size(), bytes_max + 1);
    std::span<char> out(buffer.data() + size, end - size);
    const Result<bool> ended = decoder.Decode(in, out);
    // A lack of memory says nothing about the body, so it must not make a bad record.
    if (!ended && ended.error().code == ErrorCode::kNoSpace) throw std::bad_alloc();
    if (!ended) return codec::Damaged(ended.error().text);
    size = end - out.size();
    if (size > bytes_max) return Fail(ErrorCode::kNoSpace, "too large");
    if (*ended ? magic.empty() || !in.starts_with(magic) : in.empty() && !out.empty())
      return std::string_view(buffer.data(), size);
  }
}

// A chunk's size line, without its line end: a hexadecimal number, and perhaps extensions.
std::optional<uint64_t> ChunkSizeOf(std::string_view line) {
  return ParseAs<uint64_t>(Trim(line.substr(0, line.find(';'))), 16);
}

Result<std::string_view> JoinChunks(std::string_view body, std::string& buffer) {
  if (buffer.size() < body.size()) buffer.resize(body.size());
  size_t size = 0;
  for (std::string_view rest = body; !rest.empty();) {
    const size_t line_end = rest.find('\n');
    if (line_end == std::string_view::npos && size > 0) break;
    const std::optional<uint64_t> chunk =
        line_end == std::string_view::npos ? std::nullopt : ChunkSizeOf(rest.substr(0, line_end));
    if (chunk == uint64_t{0}) break;  // only trailer fields follow
    const std::string_view data = rest.substr(line_end + 1, chunk.value_or(0));
    rest.remove_prefix(line_end + 1 + data.size());
    if (rest.starts_with('\r')) rest.remove_prefix(1);
    if (!chunk || !(rest.empty() || rest.starts_with('\n'))) {
      if (size == 0) return body;
      return codec::Damaged(StrCat("a malformed chunk follows ", FormatCounted(size, "byte")));
    }
    rest.remove_prefix(std::min<size_t>(rest.size(), 1));
    size += data.copy(buffer.data() + size, data.size());
  }
  return std::string_view(buffer.data(), size);
}

bool IsPlainText(std::string_view body) {
  const auto is_control = [](unsigned char c) { return c < ' ' && (c < '\t' || c > '\r'); };
  return std::ranges::none_of(body, is_control) && IsValidUtf8(body);
}

bool BeginsAsZlib(std::string_view body) {
  if (body.size() < 2) return false;
  const auto first = static_cast<uint8_t>(body[0]), second = static_cast<uint8_t>(body[1]);
  return (first & 0x8f) == 8 && (first << 8 | second) % 31 == 0;
}

// Many servers send deflate without the header and the checksum of zlib. The decoder gets a header,
// and takes the missing checksum for a truncation.
std::unique_ptr<codec::Decoder> MakeHttpDeflateDecoder(std::string_view body) {
  std::unique_ptr<codec::Decoder> decoder = codec::MakeZlibDecoder();
  if (BeginsAsZlib(body)) return decoder;
  std::string_view header = "\x78\x9c";
  char byte = 0;
  std::span<char> out(&byte, 1);
  [[maybe_unused]] const Result<bool> begun = decoder->Decode(header, out);
  return decoder;
}

}  // namespace

Result<std::string_view> RemoveHttpCoding(std::string_view coding, std::string_view body,
                                          size_t bytes_max, std::string& buffer) {
  constexpr std::string_view kGzipMagic = "\x1f\x8b", kZstdMagic = "\x28\xb5\x2f\xfd";
  if (body.empty()) return body;
  if (coding == "chunked") return JoinChunks(body, buffer);
  std::unique_ptr<codec::Decoder> decoder;
  std::string_view magic;
  if ((coding == "gzip" || coding == "x-gzip") && body.starts_with(kGzipMagic)) {
    decoder = codec::MakeGzipDecoder();
    magic = kGzipMagic;
  } else if (coding == "zstd" && body.starts_with(kZstdMagic)) {
    decoder = codec::MakeZstdDecoder();
    magic = kZstdMagic;
  } else if (coding == "deflate") {
    decoder = MakeHttpDeflateDecoder(body);
  } else if (coding == "br") {
    decoder = std::make_unique<BrotliDecoder>();
  } else {
    return body;
  }
  Result<std::string_view> plain = DecompressBody(*decoder, magic, body, bytes_max, buffer);
  if (!magic.empty()) return plain;
  // deflate and br have no signature. But compressed data of some length is practically never text.
  constexpr size_t kShortBytes = 32;
  return (!plain || body.size() > kShortBytes) && IsPlainText(body) ? body : plain;
}

}  // namespace mr
