#include "common/web/http/gzip.h"

#include <zlib.h>

#include "common/base/strings.h"

namespace mr::http {
namespace {

constexpr size_t kMinGzipBytes = 1024;
constexpr int kGzipFormat = 16;  // added to the window's size, this selects gzip instead of zlib
constexpr int kMemoryLevel = 8;  // zlib's default

}  // namespace

bool AcceptsGzip(std::string_view accept_encoding) {
  for (const std::string_view coding : Split(accept_encoding, ',')) {
    const size_t end = coding.find(';');
    if (Trim(coding.substr(0, end)) != "gzip") continue;
    // "q=0", with up to three zeros after a point, means: never.
    return end == std::string_view::npos ||
           coding.find_first_of("123456789", end) != std::string_view::npos;
  }
  return false;
}

void Compress(Response& response) {
  if (response.body.size() < kMinGzipBytes) return;
  for (const Field& field : response.fields) {
    if (field.name == "Content-Encoding") return;
  }
  z_stream stream{};
  // The fastest level: one thread serves all clients.
  if (::deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + kGzipFormat, kMemoryLevel,
                     Z_DEFAULT_STRATEGY) != Z_OK)
    return;
  std::string packed(::deflateBound(&stream, response.body.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(response.body.data());
  stream.avail_in = static_cast<uInt>(response.body.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  const bool done = ::deflate(&stream, Z_FINISH) == Z_STREAM_END;
  packed.resize(packed.size() - stream.avail_out);
  ::deflateEnd(&stream);
  if (!done) return;
  response.body = std::move(packed);
  response.fields.push_back({"Content-Encoding", "gzip"});
  response.fields.push_back({"Vary", "Accept-Encoding"});
}

}  // namespace mr::http
