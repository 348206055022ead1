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

// `bytes` is an upper limit for the decoded footer. The rest is for ordinary pages.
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
  try {
    footer.metadata = parquet::FileMetaData::Make(
        tail.data() + tail.size() - kTrailerBytes - length, length, properties);
  } catch (const parquet::ParquetException& error) {
    Throw(MR_PARQUET_DAMAGED, std::string("its footer is unreadable: ") + error.what());
  }
  if (footer.metadata->is_encryption_algorithm_set()) ThrowEncrypted();
  const int64_t chunks =
      std::min(int64_t{footer.metadata->num_columns()} * footer.metadata->num_row_groups(),
               length / kStoredChunkBytesMin);
  footer.memory_bytes = length + chunks * kDecodedChunkBytes;
  if (!pool.Charge(footer.memory_bytes)) ThrowFooterTooLarge(footer.memory_bytes);
  return footer;
}

}  // namespace mr::parquet_module
