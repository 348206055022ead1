// Reads dictionary-encoded pages as indices. Each value is then written only once, in the form that
// a batch needs, and each entry of a small dictionary is converted once per chunk.
#pragma once

#include <parquet/column_reader.h>

#include <cstdint>
#include <cstring>
#include <span>

#include "worker/table/parquet/module/counting_pool.h"
#include "worker/table/parquet/module/problem.h"

namespace mr::parquet_module {

using Indices = std::span<const int32_t>;

// The dictionary of one chunk, which its column reader owns.
class Dictionary {
 public:
  static constexpr int64_t kIndicesMax = 4096;
  static constexpr int64_t kCachedBytesMax = 64 << 10;  // what stays in the CPU's cache

  // Like ReadBatch() of libparquet, for at most kIndicesMax levels. All indices are valid.
  int64_t ReadIndices(parquet::ColumnReader& reader, int64_t levels_max, int16_t* definitions,
                      int16_t* repetitions, int32_t* indices, int64_t& count) {
    const int64_t levels = (this->*ReadFunctionOf(reader.type()))(reader, levels_max, definitions,
                                                                  repetitions, indices, count);
    // Without a branch, the compiler checks several indices at once.
    const uint32_t last = static_cast<uint32_t>(size_) - 1;
    uint32_t signs = 0;
#pragma GCC unroll 4
    for (const uint32_t index : Indices(indices, count)) signs |= index | (last - index);
    if (signs >> 31 != 0)
      ThrowDamaged("a page refers to an entry that the dictionary does not have");
    return levels;
  }

  // size() and entries() are valid after the first ReadIndices(). Entries have libparquet's type.
  int64_t size() const { return size_; }
  template <class Entry>
  const Entry* entries() const {
    return static_cast<const Entry*>(entries_);
  }

  // Exports the entries of a text column without copying their bytes. `memory` holds the offsets.
  ArrowArray* ExportText(PoolArray<uint8_t>& memory) {
    if (exported_.release != nullptr) return &exported_;
    const auto* const texts = entries<parquet::ByteArray>();
    auto* const offsets = reinterpret_cast<int32_t*>(memory.Reserve(4 * (size() + 1)));
    offsets[0] = 0;
    for (int32_t i = 0; i < size_; ++i) {
      if (texts[i].ptr != texts[0].ptr + offsets[i])
        Throw(MR_PARQUET_UNSUPPORTED, "libparquet has scattered a dictionary; use version 27");
      offsets[i + 1] = offsets[i] + static_cast<int32_t>(texts[i].len);
    }
    buffers_[1] = offsets;
    buffers_[2] = offsets[size_] > 0 ? static_cast<const void*>(texts[0].ptr) : "";
    exported_.length = size_;
    exported_.n_buffers = 3;
    exported_.buffers = buffers_;
    exported_.release = [](ArrowArray*) {};
    return &exported_;
  }

 private:
  template <class Type>
  int64_t ReadAs(parquet::ColumnReader& reader, int64_t levels_max, int16_t* definitions,
                 int16_t* repetitions, int32_t* indices, int64_t& count) {
    // Each request for the entries costs a dynamic_cast.
    const auto* known = entries<typename Type::c_type>();
    const int64_t levels =
        static_cast<parquet::TypedColumnReader<Type>&>(reader).ReadBatchWithDictionary(
            levels_max, definitions, repetitions, indices, &count,
            known == nullptr ? &known : nullptr, &size_);
    entries_ = known;
    return levels;
  }

  using ReadFunction = int64_t (Dictionary::*)(parquet::ColumnReader&, int64_t, int16_t*, int16_t*,
                                               int32_t*, int64_t&);
  static ReadFunction ReadFunctionOf(parquet::Type::type stored) {
    switch (stored) {
      case parquet::Type::INT32:
        return &Dictionary::ReadAs<parquet::Int32Type>;
      case parquet::Type::INT64:
        return &Dictionary::ReadAs<parquet::Int64Type>;
      case parquet::Type::FLOAT:
        return &Dictionary::ReadAs<parquet::FloatType>;
      case parquet::Type::DOUBLE:
        return &Dictionary::ReadAs<parquet::DoubleType>;
      case parquet::Type::BYTE_ARRAY:
        return &Dictionary::ReadAs<parquet::ByteArrayType>;
      case parquet::Type::FIXED_LEN_BYTE_ARRAY:
        return &Dictionary::ReadAs<parquet::FLBAType>;
      default:
        ThrowDamaged("a column of this type cannot be read through its dictionary");
    }
  }

  const void* entries_ = nullptr;
  int32_t size_ = 0;
  ArrowArray exported_{};
  const void* buffers_[3] = {};
};

// Writes the entries that `indices` name to `to`, each converted to a `To`.
template <class To, class Entry>
void Gather(const Entry* __restrict entries, Indices indices, void* __restrict to) {
  auto* next = static_cast<To*>(to);
#pragma GCC unroll 8
  for (const int32_t index : indices) *next++ = entries[index];
}

// An entry of text that one instruction copies.
struct ShortText {
  static constexpr uint32_t kBytesMax = 15;

  uint8_t bytes[kBytesMax];
  uint8_t size;
};

// Appends the texts to `bytes` at offsets[0], and their ends to `offsets`. May write a ShortText
// past the end of the last text.
inline void GatherText(const ShortText* __restrict entries, Indices indices,
                       uint8_t* __restrict bytes, int32_t* __restrict offsets) {
  int64_t at = *offsets;
#pragma GCC unroll 8
  for (const int32_t index : indices) {
    std::memcpy(bytes + at, &entries[index], sizeof(ShortText));
    at += entries[index].size;
    *++offsets = static_cast<int32_t>(at);
  }
}

// GatherText() for entries that all have `size` bytes, such as flags. The copies are independent.
// If `bytes` advanced by `size`, GCC 14 would vectorise the loop with stores that need alignment.
inline void GatherTextOfSize(const ShortText* __restrict entries, int32_t size, Indices indices,
                             uint8_t* __restrict bytes, int32_t* __restrict offsets) {
  int32_t end = *offsets;
  for (size_t i = 0; i < indices.size(); ++i) offsets[i + 1] = end += size;
#pragma GCC unroll 8
  for (const int32_t index : indices)
    std::memcpy(bytes + *offsets++, &entries[index], sizeof(ShortText));
}

}  // namespace mr::parquet_module
