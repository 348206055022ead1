// Chooses the reduce task of a key as Hadoop's partitioners do, so that each part of the output has
// the same keys as in Hadoop.
#pragma once

#include <bit>
#include <cstdint>
#include <vector>

#include <mr/mr.hpp>

#include "lines.hpp"
#include "sort_fields.hpp"

namespace streaming {

enum class Partitioner {
  kOwn,        // the engine's hash
  kHash,       // HashPartitioner
  kKeyFields,  // KeyFieldBasedPartitioner
};

constexpr std::uint32_t kJavaHashFactor = 31;

// Java's bytes are signed.
inline std::uint32_t JavaHashOfBytes(View bytes, std::uint32_t hash) {
  for (const char c : bytes) {
    const auto byte = static_cast<std::uint32_t>(static_cast<unsigned char>(c));
    hash = hash * kJavaHashFactor + byte - (byte >= 0x80 ? 0x100 : 0);
  }
  return hash;
}

// The hash of a Java string, which consists of UTF-16 units.
inline std::uint32_t JavaHashOfText(View utf8) {
  std::uint32_t hash = 0;
  for (std::size_t at = 0; at < utf8.size();) {
    const auto lead = static_cast<unsigned char>(utf8[at++]);
    const int size = std::countl_one(lead);
    std::uint32_t code = lead & (0x7fu >> size);
    for (int i = 1; i < size && at < utf8.size(); ++i)
      code = code << 6 | (static_cast<unsigned char>(utf8[at++]) & 0x3fu);
    if (code > 0xffff) {  // a surrogate pair
      hash = hash * kJavaHashFactor + 0xd800 + ((code - 0x10000) >> 10);
      code = 0xdc00 + (code & 0x3ff);
    }
    hash = hash * kJavaHashFactor + code;
  }
  return hash;
}

// `fields` and `separator` are for kKeyFields.
inline std::uint32_t HadoopPartition(Partitioner partitioner, View key,
                                     const std::vector<SortField>& fields,
                                     const Separator& separator, std::uint32_t count) {
  std::uint32_t hash = 0;
  if (partitioner == Partitioner::kHash) {
    hash = JavaHashOfBytes(key, 1);
  } else if (fields.empty()) {
    hash = JavaHashOfText(key);
  } else {
    for (const SortField& field : fields)
      hash = JavaHashOfBytes(FieldText(key, field, separator).value_or(View()), hash);
  }
  return (hash & 0x7fffffffu) % count;
}

}  // namespace streaming
