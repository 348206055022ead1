// Compressed files that are read in several splits.
//
// bgzf and bzip2 files consist of blocks that can be found from any byte and decompressed by
// themselves. A split [begin, end) of such a file is a range of compressed bytes. It owns the lines
// that begin in the blocks that begin in it (common/codec/part_source.cc).
#pragma once

#include <cstdint>

#include "common/wire/job.h"

namespace mr::wire {

constexpr bool HasBlocks(Compression compression) {
  return compression == Compression::kBgzf || compression == Compression::kBzip2;
}

// A record's offset is the number of (decompressed) bytes before it in its file. In a later split
// of a compressed file, that number is unknown. There, the offset names a block and the bytes from
// its beginning to the record, in one number that is still unique in the file and ascends.
struct RecordPlace {
  uint64_t block = 0;  // where the block begins, in compressed bytes; 0: the beginning of the file
  uint64_t distance = 0;  // decompressed bytes from there
};

// A block has less text than this, unless it consists of long runs of one byte (bzip2). Then
// RecordPlaceOf names a place a few bytes behind the beginning of the block.
inline constexpr int kDistanceBits = 21;
inline constexpr uint64_t kBlockOffset = uint64_t{1} << 63;

constexpr uint64_t OffsetOf(const RecordPlace& place) {
  if (place.block == 0) return place.distance;
  return kBlockOffset | ((place.block << kDistanceBits) + place.distance);
}

constexpr RecordPlace RecordPlaceOf(uint64_t offset) {
  if ((offset & kBlockOffset) == 0) return {0, offset};
  return {(offset & ~kBlockOffset) >> kDistanceBits, offset & ((1u << kDistanceBits) - 1)};
}

}  // namespace mr::wire
