#include "worker/table/parquet/module/footer.h"

#include <algorithm>
#include <cstring>
#include <string>

#include "worker/table/parquet/module/problem.h"

namespace mr::parquet_module {
namespace {

[[noreturn]] void ThrowEncrypted() {
  Throw(MR_PARQUET_UNSUPPORTED,
        "the file is encrypted, and Parquet encryption is not supported; decrypt it first");
}

// The depth is limited because Arrow's functions are recursive.
constexpr int32_t kSchemaDepthMax = 100;

[[noreturn]] void ThrowTooDeep() {
  Throw(MR_PARQUET_UNSUPPORTED,
        "its schema is nested more deeply than the limit of " + std::to_string(kSchemaDepthMax) +
            " levels, of which a list or a map takes two; write it with flatter columns");
}

// `bytes` bounds the decoded footer. The suggested budget adds room for ordinary pages.
[[noreturn]] void ThrowFooterTooLarge(int64_t bytes) {
  throw Problem{MR_PARQUET_OVER_BUDGET, "the reader cannot hold the footer",
                static_cast<uint64_t>(2 * bytes + (32 << 20))};
}

}  // namespace

Footer Footer::Read(FileBytes& file, int64_t size, CountingPool& pool) {
  constexpr int64_t kTrailerBytes = 8;  // the footer's length, and the magic number
  constexpr int64_t kFirstReadBytes = 64 << 10;
  constexpr int64_t kDecodedChunkBytes = 700;  // Thrift's structs for one chunk
  constexpr int64_t kStoredChunkBytesMin = 30;
  if (size < 4 + kTrailerBytes) ThrowDamaged("it is too short for a Parquet file");
  std::string tail(std::min(size, kFirstReadBytes), '\0');
  const auto read_front = [&](int64_t offset, int64_t count) {
    file.Read(offset, count, reinterpret_cast<uint8_t*>(tail.data()));
  };
  read_front(size - std::ssize(tail), std::ssize(tail));
  if (tail.ends_with("PARE")) ThrowEncrypted();
  if (!tail.ends_with("PAR1")) ThrowDamaged("it does not end with a Parquet footer");
  uint32_t stated = 0;
  std::memcpy(&stated, tail.data() + tail.size() - kTrailerBytes, sizeof stated);
  const int64_t length = stated;
  Footer footer;
  footer.data_end = size - kTrailerBytes - length;
  if (length == 0 || footer.data_end < 4) ThrowDamaged("its footer has an impossible length");

  if (2 * length > pool.available()) {
    // A footer begins with the Thrift fields of the version and of the schema.
    read_front(footer.data_end, 3);
    if (tail[0] != 0x15 || tail[2] != 0x19) ThrowDamaged("its footer has a wrong length");
    ThrowFooterTooLarge(length + length / kStoredChunkBytesMin * kDecodedChunkBytes);
  }
  if (const int64_t missing = length + kTrailerBytes - std::ssize(tail); missing > 0) {
    tail.insert(0, missing, '\0');
    read_front(footer.data_end, missing);
  }
  parquet::ReaderProperties properties(&pool);
  // No text or list can have more elements than the footer has bytes.
  const auto elements_max = static_cast<int32_t>(std::min<int64_t>(length, 1 << 30));
  properties.set_thrift_string_size_limit(elements_max);
  properties.set_thrift_container_size_limit(elements_max / 2);
  const auto decode = [&](int32_t depth_max) -> std::string {
    properties.set_schema_depth_limit(depth_max);
    try {
      footer.metadata = parquet::FileMetaData::Make(
          tail.data() + tail.size() - kTrailerBytes - length, length, properties);
      return "";
    } catch (const parquet::ParquetException& error) {
      return error.what();
    }
  };
  if (const std::string why = decode(kSchemaDepthMax); footer.metadata == nullptr) {
    // Arrow's exception has no error code, but for damage its text does not depend on the limit.
    if (decode(kSchemaDepthMax + 1) != why) ThrowTooDeep();
    Throw(MR_PARQUET_DAMAGED, "its footer is unreadable: " + why);
  }
  if (footer.metadata->is_encryption_algorithm_set()) ThrowEncrypted();
  const int64_t chunks =
      std::min(int64_t{footer.metadata->num_columns()} * footer.metadata->num_row_groups(),
               length / kStoredChunkBytesMin);
  footer.memory_bytes = length + chunks * kDecodedChunkBytes;
  if (!pool.Charge(footer.memory_bytes)) ThrowFooterTooLarge(footer.memory_bytes);
  return footer;
}

// The offsets of row groups in the footer are optional, and wrong in the files of several
// writers. Page offsets have to be right, so they are used instead.
std::vector<mr_parquet_row_group> Footer::ListRowGroups() const {
  std::vector<mr_parquet_row_group> row_groups;
  int64_t last_first_byte = 3;
  int64_t all_rows = 0;
  for (int index = 0; index < metadata->num_row_groups(); ++index) {
    const auto group = metadata->RowGroup(index);
    const int64_t rows = group->num_rows();
    if (rows < 0 || __builtin_add_overflow(all_rows, rows, &all_rows))
      throw Problem{MR_PARQUET_DAMAGED, "the footer gives it an impossible number of rows", 0,
                    index};
    if (group->num_columns() != metadata->num_columns())
      throw Problem{MR_PARQUET_DAMAGED, "the footer gives it other columns than the file", 0,
                    index};
    int64_t first_byte = data_end;
    uint64_t stored_bytes = 0;
    for (int column = 0; column < group->num_columns(); ++column) {
      std::unique_ptr<parquet::ColumnChunkMetaData> chunk;
      try {
        chunk = group->ColumnChunk(column);
      } catch (const parquet::ParquetException&) {
        continue;  // an error only if the column is read
      }
      if (const int64_t begin = FirstByteOf(*chunk); begin >= 4)
        first_byte = std::min(first_byte, begin);
      stored_bytes += std::clamp<int64_t>(chunk->total_compressed_size(), 0, data_end);
    }
    // This stays inside the file, because each row group also has bytes in the footer.
    if (rows == 0 || first_byte == data_end || first_byte <= last_first_byte)
      first_byte = last_first_byte + 1;
    last_first_byte = first_byte;
    row_groups.push_back(
        {static_cast<uint64_t>(first_byte), static_cast<uint64_t>(rows), stored_bytes});
  }
  // Some writers leave the total at 0.
  if (metadata->num_rows() != 0 && metadata->num_rows() != all_rows)
    ThrowDamaged("the rows of its row groups do not add up to the number in its footer");
  return row_groups;
}

}  // namespace mr::parquet_module
