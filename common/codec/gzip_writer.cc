#include "common/codec/gzip_writer.h"

#include <isa-l/igzip_lib.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "common/base/logging.h"

namespace mr {

struct GzipWriter::State {
  // Level 3 saves another 1 to 5 %, but its bytes depend on the processor's vector instructions.
  static constexpr uint32_t kLevel = 2;

  // Compresses `text`, and empties it.
  Status CompressText(bool last, const Put& put) {
    size_t done = 0;
    if (!has_begun) {
      isal_deflate_init(&stream);
      stream.level = kLevel;
      stream.level_buf = level_buffer;
      stream.level_buf_size = sizeof level_buffer;
      stream.gzip_flag = IGZIP_GZIP;
      // If ISA-L's main loop sees the first byte of a member, it hashes the address of `stream` in
      // place of the third position, and the output may differ from run to run. Flushing the first
      // few bytes initialises the match history without entering that loop.
      constexpr size_t kFirstBytes = 8;
      if (text_size > kFirstBytes) {
        done = kFirstBytes;
        MR_RETURN_IF_ERROR(Deflate(0, done, SYNC_FLUSH, put));
        DCHECK(stream.internal_state.has_hist == IGZIP_HIST);
      }
    }
    has_begun = !last;
    stream.end_of_stream = last ? 1 : 0;
    return Deflate(done, std::exchange(text_size, 0), NO_FLUSH, put);
  }

  Status Deflate(size_t begin, size_t end, uint16_t flush, const Put& put) {
    stream.next_in = text + begin;
    stream.avail_in = static_cast<uint32_t>(end - begin);
    stream.flush = flush;
    do {
      stream.next_out = reinterpret_cast<uint8_t*>(packed);
      stream.avail_out = sizeof packed;
      CHECK_EQ(isal_deflate(&stream), COMP_OK);
      const size_t made = sizeof packed - stream.avail_out;
      if (made > 0) MR_RETURN_IF_ERROR(put({packed, made}));
    } while (stream.end_of_stream != 0 ? stream.internal_state.state != ZSTATE_END
                                       : stream.avail_in > 0 || stream.avail_out == 0);
    return {};
  }

  bool has_begun = false;  // whether a gzip member is open
  size_t text_size = 0;
  isal_zstream stream;
  alignas(16) uint8_t level_buffer[ISAL_DEF_LVL2_MEDIUM];
  // ISA-L's output depends on how its input is chunked, so the chunks have a fixed size.
  uint8_t text[128u << 10];
  char packed[96u << 10];
};

GzipWriter::GzipWriter() : state_(std::make_unique_for_overwrite<State>()) {}

GzipWriter::~GzipWriter() = default;

Status GzipWriter::Write(std::string_view bytes, bool last, const Put& put) {
  State& state = *state_;
  while (!bytes.empty()) {
    if (state.text_size == sizeof state.text) MR_RETURN_IF_ERROR(state.CompressText(false, put));
    const size_t count = std::min(bytes.size(), sizeof state.text - state.text_size);
    std::memcpy(state.text + state.text_size, bytes.data(), count);
    state.text_size += count;
    bytes.remove_prefix(count);
  }
  return last ? state.CompressText(true, put) : Status();
}

}  // namespace mr
