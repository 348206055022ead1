#include "common/codec/gzip_writer.h"

#include <zlib.h>

#include "common/base/logging.h"

namespace mr {

struct GzipWriter::State {
  ~State() { deflateEnd(&stream); }

  z_stream stream = {};
  char buffer[256u << 10];
};

GzipWriter::GzipWriter(int level) : state_(std::make_unique_for_overwrite<State>()) {
  constexpr int kWindowBits = 15 + 16;  // the largest window, gzip framing
  constexpr int kMemoryLevel = 8;       // zlib's default
  if (deflateInit2(&state_->stream, level, Z_DEFLATED, kWindowBits, kMemoryLevel,
                   Z_DEFAULT_STRATEGY) != Z_OK)
    state_.reset();
}

GzipWriter::~GzipWriter() = default;

Status GzipWriter::Write(std::string_view bytes, bool last, const Put& put) {
  constexpr size_t kStepBytes = 1u << 30;  // zlib counts in unsigned int
  if (!state_) return Fail(ErrorCode::kNoSpace, "no memory to compress the output");
  z_stream& stream = state_->stream;
  do {
    const std::string_view step = bytes.substr(0, kStepBytes);
    bytes.remove_prefix(step.size());
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(step.data()));
    stream.avail_in = static_cast<uInt>(step.size());
    do {
      stream.next_out = reinterpret_cast<Bytef*>(state_->buffer);
      stream.avail_out = sizeof state_->buffer;
      const int code = deflate(&stream, last && bytes.empty() ? Z_FINISH : Z_NO_FLUSH);
      CHECK(code == Z_OK || code == Z_STREAM_END || code == Z_BUF_ERROR) << code;
      const size_t made = sizeof state_->buffer - stream.avail_out;
      if (made > 0) MR_RETURN_IF_ERROR(put({state_->buffer, made}));
    } while (stream.avail_out == 0);
    DCHECK_EQ(stream.avail_in, 0u) << "the next step would drop the rest of the input";
  } while (!bytes.empty());
  if (last) CHECK_EQ(deflateReset(&stream), Z_OK);
  return {};
}

}  // namespace mr
