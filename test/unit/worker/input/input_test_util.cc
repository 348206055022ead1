#include "test/unit/worker/input/input_test_util.h"

#include <bzlib.h>
#include <gtest/gtest.h>
#include <lz4frame.h>
#include <lzma.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>

#include "common/base/content.h"
#include "common/codec/byte_source.h"

namespace mr::worker::test {

wire::InputFile AddInput(mr::test::MemoryEnv& env, const std::string& name, std::string content) {
  wire::InputFile file;
  file.path = "/in/" + name;
  file.compression = CompressionFor(ExpectedContent(name).kind);
  if (name.ends_with(".bgz")) file.compression = wire::Compression::kBgzf;
  env.Write(file.path, std::move(content));
  const auto stat = env.Stat(file.path);
  file.size_bytes = stat->size_bytes;
  file.mtime_ns = stat->mtime_ns;
  return file;
}

wire::Split WholeSplit(const wire::InputFile& file) { return {file, 0, file.size_bytes}; }

wire::JobConfig Reading(wire::InputFormat format, uint64_t record_bytes) {
  wire::JobConfig config;
  config.reading.input_format = format;
  config.reading.record_bytes = record_bytes;
  return config;
}

Result<std::vector<ReadRecord>> ReadSplit(Env& env, const wire::Split& split,
                                          const wire::JobConfig& config) {
  MR_ASSIGN_OR_RETURN(const auto reader, RecordReader::Open(env, split, config));
  std::vector<ReadRecord> out;
  uint64_t consumed = 0;
  for (;;) {
    RecordReader::Batch batch;
    MR_ASSIGN_OR_RETURN(const bool more, reader->Next(batch));
    EXPECT_GE(batch.input_bytes, consumed);
    EXPECT_LE(batch.input_bytes, split.end - split.begin);
    consumed = batch.input_bytes;
    if (!more) break;
    EXPECT_FALSE(batch.records->empty());
    const char* base = batch.records->front().data;
    const char* last = base;
    for (const mr_bytes& record : *batch.records) {
      EXPECT_GE(record.data, last);
      last = record.data + record.size;
      out.push_back({batch.first_offset + static_cast<uint64_t>(record.data - base),
                     {record.data, record.size}});
    }
  }
  return out;
}

Result<std::vector<ReadRecord>> ReadInSplits(Env& env, const wire::InputFile& file,
                                             uint64_t split_bytes, const wire::JobConfig& config) {
  std::vector<ReadRecord> out;
  for (uint64_t begin = 0; begin < file.size_bytes; begin += split_bytes) {
    const wire::Split split{file, begin, std::min(begin + split_bytes, file.size_bytes)};
    MR_ASSIGN_OR_RETURN(const auto records, ReadSplit(env, split, config));
    for (const ReadRecord& record : records) {
      EXPECT_GE(record.offset, split.begin);
      EXPECT_LT(record.offset, split.end);
    }
    out.insert(out.end(), records.begin(), records.end());
  }
  return out;
}

std::string Gzip(std::string_view bytes, int level) {
  z_stream stream = {};
  EXPECT_EQ(deflateInit2(&stream, level, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY), Z_OK);
  std::string out(deflateBound(&stream, bytes.size()) + 64, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  EXPECT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

std::string Zstd(std::string_view bytes, int window_log) {
  ZSTD_CCtx* context = ZSTD_createCCtx();
  ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1);
  ZSTD_CCtx_setParameter(context, ZSTD_c_contentSizeFlag, 0);
  if (window_log > 0) ZSTD_CCtx_setParameter(context, ZSTD_c_windowLog, window_log);
  std::string out(ZSTD_compressBound(bytes.size()) + 64, '\0');
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  ZSTD_outBuffer output{out.data(), out.size(), 0};
  // Compress in two steps, so that the frame does not contain its size and really needs its window.
  ZSTD_inBuffer front{bytes.data(), bytes.size() / 2, 0};
  while (front.pos < front.size) ZSTD_compressStream2(context, &output, &front, ZSTD_e_continue);
  in.pos = front.pos;
  EXPECT_EQ(ZSTD_compressStream2(context, &output, &in, ZSTD_e_end), 0u);
  ZSTD_freeCCtx(context);
  out.resize(output.pos);
  return out;
}

std::string Bzip2(std::string_view bytes) {
  std::string out(bytes.size() + bytes.size() / 50 + 700, '\0');
  auto size = static_cast<unsigned>(out.size());
  EXPECT_EQ(BZ2_bzBuffToBuffCompress(out.data(), &size, const_cast<char*>(bytes.data()),
                                     static_cast<unsigned>(bytes.size()), 1, 0, 0),
            BZ_OK);
  out.resize(size);
  return out;
}

std::string Xz(std::string_view bytes, uint32_t dictionary_bytes) {
  lzma_options_lzma options;
  EXPECT_FALSE(lzma_lzma_preset(&options, 0));
  options.dict_size = dictionary_bytes;
  lzma_filter filters[] = {{LZMA_FILTER_LZMA2, &options}, {LZMA_VLI_UNKNOWN, nullptr}};
  std::string out(lzma_stream_buffer_bound(bytes.size()), '\0');
  size_t size = 0;
  EXPECT_EQ(lzma_stream_buffer_encode(filters, LZMA_CHECK_CRC64, nullptr,
                                      reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size(),
                                      reinterpret_cast<uint8_t*>(out.data()), &size, out.size()),
            LZMA_OK);
  out.resize(size);
  return out;
}

std::string Lz4(std::string_view bytes, uint32_t dictionary) {
  LZ4F_preferences_t preferences = LZ4F_INIT_PREFERENCES;
  preferences.frameInfo.contentChecksumFlag = LZ4F_contentChecksumEnabled;
  preferences.frameInfo.dictID = dictionary;
  std::string out(LZ4F_compressFrameBound(bytes.size(), &preferences), '\0');
  const size_t size =
      LZ4F_compressFrame(out.data(), out.size(), bytes.data(), bytes.size(), &preferences);
  EXPECT_FALSE(LZ4F_isError(size));
  out.resize(size);
  return out;
}

std::string Zlib(std::string_view bytes) {
  uLongf size = compressBound(bytes.size());
  std::string out(size, '\0');
  EXPECT_EQ(compress(reinterpret_cast<Bytef*>(out.data()), &size,
                     reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()),
            Z_OK);
  return out.substr(0, size);
}

std::string HadoopSnappy(std::string_view bytes, size_t chunk_bytes) {
  std::string out;
  const auto put_size = [&out](size_t size) {
    for (const int shift : {24, 16, 8, 0}) out += static_cast<char>(size >> shift);
  };
  put_size(bytes.size());
  for (size_t at = 0; at < bytes.size(); at += chunk_bytes) {
    const std::string_view text = bytes.substr(at, chunk_bytes);
    size_t size = snappy_max_compressed_length(text.size());
    std::string chunk(size, '\0');
    EXPECT_EQ(snappy_compress(text.data(), text.size(), chunk.data(), &size), SNAPPY_OK);
    put_size(size);
    out.append(chunk, 0, size);
  }
  return out;
}

std::string Bgzf(std::string_view bytes, size_t block_bytes, int level) {
  std::string out;
  for (bool more = true; more;) {
    more = !bytes.empty();
    const std::string member = Gzip(bytes.substr(0, block_bytes), level);
    bytes.remove_prefix(std::min(block_bytes, bytes.size()));
    const size_t last = member.size() + 7;  // the header grows by 8 bytes
    out += std::string("\x1f\x8b\x08\x04\0\0\0\0\0\xff\x06\0BC\x02\0", 16);
    out += static_cast<char>(last & 0xff);
    out += static_cast<char>(last >> 8);
    out += member.substr(10);
  }
  return out;
}

std::vector<std::string> LinesOf(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.ends_with('\r')) line.remove_suffix(1);
    lines.emplace_back(line);
  }
  return lines;
}

}  // namespace mr::worker::test
