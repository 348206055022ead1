#include "worker/map/index_sort.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "common/base/logging.h"
#include "worker/map/branchless_sort.h"
#include "worker/run/frame.h"

namespace mr::worker {
namespace {

constexpr size_t kFirstBytes = 8;  // key bytes in an entry, first round
// Key bytes in each further round. The eighth byte holds their number.
constexpr size_t kFurtherBytes = 7;
constexpr size_t kFewEntries = 16;  // up to this many ties are sorted by their full keys
constexpr int kRoundsMax = 8;
constexpr size_t kAhead = 16;  // entries between a prefetch and its use

unsigned __int128 Number(const IndexEntry& entry) {
  return static_cast<unsigned __int128>(entry.prefix) << 64 | entry.place;
}

void SortNumbers(IndexEntry* begin, IndexEntry* end) {
  BranchlessSort(begin, end,
                 [](const IndexEntry& a, const IndexEntry& b) { return Number(a) < Number(b); });
}

std::string_view KeyAt(const char* arena, const IndexEntry& entry) {
  const char* frame = arena + entry.offset();
  return {frame + kFrameHeaderBytes, LoadLittle<uint32_t>(frame)};
}

// The key's next 7 bytes, followed by their number, or by 8 if the key is longer still. These
// numbers sort as the keys do.
uint64_t NextBytes(std::string_view key, size_t depth) {
  const size_t left = key.size() - depth;
  const uint64_t word = __builtin_bswap64(LoadLittle<uint64_t>(key.data() + depth));
  const size_t taken = std::min(left, kFurtherBytes);
  return (word & ~uint64_t{0} << (64 - 8 * taken)) | std::min(left, kFurtherBytes + 1);
}

void SortInFull(IndexEntry* begin, IndexEntry* end, const char* arena, size_t depth) {
  std::sort(begin, end, [=](const IndexEntry& a, const IndexEntry& b) {
    const int order = KeyAt(arena, a).substr(depth).compare(KeyAt(arena, b).substr(depth));
    return order != 0 ? order < 0 : a.place < b.place;
  });
}

// Entries with the same prefix have keys that share their first `depth` bytes. If there are many of
// them, they get their next bytes as a new prefix. This reads each frame once per round instead of
// once per comparison.
void ResolveTies(IndexEntry* begin, IndexEntry* end, const char* arena, size_t depth, int round) {
  DCHECK_EQ(depth, kFirstBytes + static_cast<size_t>(round) * kFurtherBytes);
  for (IndexEntry* first = begin; first != end;) {
    IndexEntry* last = first + 1;
    const bool open =
        // the keys have more bytes
        round == 0 ? first->has_long_key() : (first->prefix & 0xff) > kFurtherBytes;
    while (last != end && last->prefix == first->prefix &&
           (round > 0 || last->has_long_key() == open))
      ++last;
    const auto count = static_cast<size_t>(last - first);
    if (open && count > 1) {
      if (count <= kFewEntries || round == kRoundsMax) {
        SortInFull(first, last, arena, depth);
      } else {
        for (IndexEntry* entry = first; entry != last; ++entry) {
          if (last - entry > static_cast<std::ptrdiff_t>(kAhead)) {
            __builtin_prefetch(arena + entry[kAhead].offset() + depth);
          }
          entry->prefix = NextBytes(KeyAt(arena, *entry), depth);
        }
        SortNumbers(first, last);
        ResolveTies(first, last, arena, depth + kFurtherBytes, round + 1);
      }
    }
    first = last;
  }
}

// ---- radix sort by the first bits in which the prefixes differ (Knuth, TAOCP vol. 3, 5.2.5)

constexpr int kDigitBits = 11;  // a pass writes to as many places as the caches have room for
constexpr size_t kDigitValues = size_t{1} << kDigitBits;
constexpr size_t kDigits = 3;              // odd, so that the last pass ends in the other array
constexpr size_t kMinRadixEntries = 1024;  // fewer do not pay for the counters

using Shifts = std::array<int, kDigits>;  // of the digits in a prefix, the most significant first

// Each digit begins at a bit that is not the same in all prefixes, as long as there are any.
Shifts ChooseDigits(std::span<const IndexEntry> entries) {
  uint64_t differing = 0;
  for (const IndexEntry& entry : entries) differing |= entry.prefix ^ entries.front().prefix;
  Shifts shifts;
  for (int& shift : shifts) {
    shift = std::max(static_cast<int>(std::bit_width(differing)) - kDigitBits, 0);
    differing &= (uint64_t{1} << shift) - 1;
  }
  return shifts;
}

// Afterwards, `to` is in the order of `prefix >> shifts.back()`.
void SortByDigits(std::span<IndexEntry> from, std::span<IndexEntry> to, const Shifts shifts) {
  std::array<std::array<uint32_t, kDigitValues>, kDigits> counts{};
  for (const IndexEntry& entry : from) {
#pragma GCC unroll 3
    for (size_t digit = 0; digit < kDigits; ++digit)
      ++counts[digit][(entry.prefix >> shifts[digit]) % kDigitValues];
  }
  for (size_t digit = kDigits; digit-- > 0; std::swap(from, to)) {
    std::array<uint32_t, kDigitValues>& next = counts[digit];
    uint32_t begin = 0;
    for (uint32_t& count : next) begin += std::exchange(count, begin);
    const int shift = shifts[digit];
    for (const IndexEntry entry : from) to[next[(entry.prefix >> shift) % kDigitValues]++] = entry;
  }
}

}  // namespace

void SortIndexInto(std::span<IndexEntry> entries, std::span<IndexEntry> sorted, const char* arena) {
  DCHECK_EQ(entries.size(), sorted.size());
  if (entries.size() < kMinRadixEntries || entries.size() > UINT32_MAX) {
    std::copy(entries.begin(), entries.end(), sorted.begin());
    return SortIndex(sorted, arena);
  }
  const Shifts shifts = ChooseDigits(entries);
  SortByDigits(entries, sorted, shifts);
  IndexEntry* const end = sorted.data() + sorted.size();
  for (IndexEntry *first = sorted.data(), *last; first != end; first = last) {
    const uint64_t digits = first->prefix >> shifts.back();
    for (last = first + 1; last != end && last->prefix >> shifts.back() == digits;) ++last;
    if (last - first > 1) SortIndex({first, last}, arena);
  }
}

void SortIndex(std::span<IndexEntry> entries, const char* arena) {
  IndexEntry* begin = entries.data();
  IndexEntry* end = begin + entries.size();
  SortNumbers(begin, end);
  ResolveTies(begin, end, arena, kFirstBytes, 0);
}

}  // namespace mr::worker
