#include "worker/group/index_sort.h"

#include <algorithm>
#include <array>
#include <bit>
#include <optional>
#include <utility>

#include "common/base/logging.h"
#include "worker/group/branchless_sort.h"
#include "worker/run/frame.h"
#include "worker/run/short_bytes.h"

namespace mr::worker {
namespace {

constexpr size_t kFirstBytes = 8;  // key bytes in an entry, first round
// Key bytes in each further round. The eighth byte holds their number.
constexpr size_t kFurtherBytes = 7;
constexpr size_t kFewEntries = 16;  // up to this many ties are sorted by their full keys
constexpr int kRoundsMax = 8;
constexpr size_t kSkippedBytesMax = 256;  // bounds the recursion
constexpr size_t kAhead = 16;             // entries between a prefetch and its use

unsigned __int128 Number(const IndexEntry& entry) {
  return static_cast<unsigned __int128>(entry.prefix) << 64 | entry.place;
}

void SortNumbers(IndexEntry* begin, IndexEntry* end) {
  BranchlessSort(begin, end,
                 [](const IndexEntry& a, const IndexEntry& b) { return Number(a) < Number(b); });
}

// The keys of a range of entries, without the first bytes that all of them share.
struct SortKeys {
  const char* Of(uint64_t offset) const { return frames + offset + kFrameHeaderBytes + skipped; }
  std::string_view At(const IndexEntry& entry) const {
    return {Of(entry.offset()), LoadLittle<uint32_t>(frames + entry.offset()) - skipped};
  }

  const char* frames;
  size_t skipped;
};

// The key's next 7 bytes, followed by their number, or by 8 if the key is longer still. These
// numbers sort as the keys do.
uint64_t NextBytes(std::string_view key, size_t depth) {
  const size_t left = key.size() - depth;
  const uint64_t word = __builtin_bswap64(LoadLittle<uint64_t>(key.data() + depth));
  const size_t taken = std::min(left, kFurtherBytes);
  return (word & ~uint64_t{0} << (64 - 8 * taken)) | std::min(left, kFurtherBytes + 1);
}

void SortInFull(IndexEntry* begin, IndexEntry* end, SortKeys keys, size_t depth) {
  const auto less = [=](const IndexEntry& a, const IndexEntry& b) {
    const int order = CompareFrom(depth, keys.At(a), keys.At(b));
    return order != 0 ? order < 0 : a.place < b.place;
  };
  if (end - begin > 2) return std::sort(begin, end, less);
  if (less(begin[1], begin[0])) std::swap(begin[0], begin[1]);
}

// Entries with the same prefix have keys that share their first `depth` bytes. If there are many of
// them, they get their next bytes as a new prefix. This reads each frame once per round instead of
// once per comparison.
void ResolveTies(IndexEntry* begin, IndexEntry* end, SortKeys keys, size_t depth, int round) {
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
        SortInFull(first, last, keys, depth);
      } else {
        for (IndexEntry* entry = first; entry != last; ++entry) {
          if (last - entry > static_cast<std::ptrdiff_t>(kAhead)) {
            __builtin_prefetch(keys.Of(entry[kAhead].offset()) + depth);
          }
          entry->prefix = NextBytes(keys.At(*entry), depth);
        }
        SortNumbers(first, last);
        ResolveTies(first, last, keys, depth + kFurtherBytes, round + 1);
      }
    }
    first = last;
  }
}

// Takes entries that are sorted as numbers. Requests the frames of a few hundred ties at a time, so
// that their cache misses overlap.
void SortPastPrefixes(IndexEntry* begin, IndexEntry* end, SortKeys keys) {
  constexpr std::ptrdiff_t kAtOnce = 256;
  while (end - begin > 1) {
    IndexEntry* last = begin + 1;
    bool has_ties = false;
    for (IndexEntry* const stop = begin + std::min(end - begin, kAtOnce); last != stop; ++last) {
      const bool is_tied = (last[-1].prefix == last->prefix) & last->has_long_key();
      const uint64_t mask = -static_cast<uint64_t>(is_tied);
      __builtin_prefetch(keys.Of(last[-1].offset() & mask));
      __builtin_prefetch(keys.Of(last->offset() & mask));
      has_ties |= is_tied;
    }
    for (; last != end && last->prefix == last[-1].prefix; ++last) has_ties = true;
    if (has_ties) ResolveTies(begin, last, keys, kFirstBytes, 0);
    begin = last;
  }
}

void SortWithoutCopy(std::span<IndexEntry> entries, SortKeys keys) {
  IndexEntry* begin = entries.data();
  IndexEntry* end = begin + entries.size();
  SortNumbers(begin, end);
  SortPastPrefixes(begin, end, keys);
}

void SortThrough(std::span<IndexEntry> entries, std::span<IndexEntry> sorted, SortKeys keys);

// ---- radix sort, the most significant digit first (Knuth, TAOCP vol. 3, 5.2.5)

constexpr int kDigitBits = 10;  // a pass writes to as many places as the caches have room for
constexpr size_t kDigitValues = size_t{1} << kDigitBits;
constexpr size_t kMinRadixEntries = 512;  // fewer do not pay for the counters
constexpr uint32_t kInsertedMax = 24;     // up to this many entries are sorted by insertion
static_assert(2 * kDigitBits == IndexEntry::kPartitionBits);

// Maps prefixes to numbers of two digits that sort as they do, and that are spread as evenly as the
// bytes allow. Text uses few values of a byte, so its first bits would leave most buckets empty.
// Each byte counts by its rank among the values that occur in its position.
class PrefixRanks {
 public:
  explicit PrefixRanks(std::span<const IndexEntry> entries) {
    std::array<std::array<bool, 256>, kFirstBytes> occurs{};
    for (const IndexEntry& entry : entries) {
#pragma GCC unroll 8
      for (size_t i = 0; i < kFirstBytes; ++i) occurs[i][ByteOf(entry.prefix, i)] = true;
    }
    uint64_t weight = kWhole;
    for (size_t i = 0; i < kFirstBytes; ++i) {
      weight /= static_cast<uint64_t>(std::ranges::count(occurs[i], true));
      uint64_t share = 0;
      for (size_t value = 0; value < 256; ++value) {
        shares_[i][value] = static_cast<uint32_t>(share);
        if (occurs[i][value]) share += weight;
      }
    }
  }
  uint32_t Of(uint64_t prefix) const {
    uint32_t sum = 0;
#pragma GCC unroll 8
    for (size_t i = 0; i < kFirstBytes; ++i) sum += shares_[i][ByteOf(prefix, i)];
    return sum >> (32 - 2 * kDigitBits);
  }

 private:
  static constexpr uint64_t kWhole = uint64_t{1} << 32;
  static size_t ByteOf(uint64_t prefix, size_t i) { return prefix >> (56 - 8 * i) & 0xff; }

  std::array<std::array<uint32_t, 256>, kFirstBytes> shares_;
};

using DigitCounts = std::array<uint32_t, kDigitValues>;

// Copies the entries in the order of a digit of their rank, which is in place of their partition.
// `counts` has how often each value occurs, and gets where its entries end.
void CopyByDigit(std::span<const IndexEntry> from, IndexEntry* to, int shift, DigitCounts& counts) {
  uint32_t begin = 0;
  for (uint32_t& count : counts) begin += std::exchange(count, begin);
  for (const IndexEntry entry : from)
    to[counts[(entry.partition() >> shift) % kDigitValues]++] = entry;
}

// For entries that are nearly in order.
void InsertInto(std::span<const IndexEntry> from, IndexEntry* to, SortKeys keys) {
  IndexEntry* end = to;
  for (const IndexEntry entry : from) {
    IndexEntry* at = end++;
    for (; at != to && Number(entry) < Number(at[-1]); --at) *at = at[-1];
    *at = entry;
  }
  SortPastPrefixes(to, end, keys);
}

// Sorts entries with the same first digit in place. They and `scratch` usually fit the cache.
void SortBucket(std::span<IndexEntry> bucket, IndexEntry* scratch, int shift, SortKeys keys) {
  if (bucket.size() < kMinRadixEntries / 8) return SortWithoutCopy(bucket, keys);
  DigitCounts ends{};
  for (const IndexEntry& entry : bucket) ++ends[(entry.partition() >> shift) % kDigitValues];
  CopyByDigit(bucket, scratch, shift, ends);
  uint32_t done = 0, begin = 0;
  for (const uint32_t end : ends) {
    if (end - begin > kInsertedMax) {
      InsertInto({scratch + done, scratch + begin}, bucket.data() + done, keys);
      SortThrough({scratch + begin, scratch + end}, bucket.subspan(begin, end - begin), keys);
      done = end;
    }
    begin = end;
  }
  InsertInto({scratch + done, bucket.size() - done}, bucket.data() + done, keys);
}

// Not all prefixes are equal. Not inlined, so that its tables are not on the stack of SortAround.
[[gnu::noinline]] void SortByRanks(std::span<IndexEntry> entries, std::span<IndexEntry> sorted,
                                   SortKeys keys) {
  const PrefixRanks ranks(entries);
  // With few entries, the first digit is shorter, so that a bucket fills its counters.
  const int first_bits =
      std::clamp(static_cast<int>(std::bit_width(entries.size())) - kDigitBits, 0, kDigitBits);
  const int shift = 2 * kDigitBits - first_bits;
  DigitCounts ends{};
  for (IndexEntry& entry : entries) {
    const uint32_t rank = ranks.Of(entry.prefix);
    entry.set_partition(rank);
    ++ends[rank >> shift];
  }
  CopyByDigit(entries, sorted.data(), shift, ends);
  uint32_t begin = 0;
  for (const uint32_t end : ends) {
    if (end - begin > 1)
      SortBucket(sorted.subspan(begin, end - begin), entries.data(), shift - kDigitBits, keys);
    begin = end;
  }
}

// Returns a prefix that a third of a sample has.
std::optional<uint64_t> FindHotPrefix(std::span<const IndexEntry> entries) {
  std::array<uint64_t, 24> sample{};
  for (size_t i = 0; i < sample.size(); ++i)
    sample[i] = entries[entries.size() / sample.size() * i].prefix;
  std::ranges::sort(sample);
  constexpr size_t kSpan = sample.size() / 3 - 1;
  for (size_t i = 0; i + kSpan < sample.size(); ++i) {
    if (sample[i] == sample[i + kSpan]) return sample[i];
  }
  return std::nullopt;
}

// Sorts entries with equal prefixes in place. URLs and paths have many of them, and often share
// more bytes, so the radix sort starts again at the first byte that differs.
void SortPastSharedBytes(std::span<IndexEntry> entries, std::span<IndexEntry> scratch,
                         SortKeys keys) {
  if (keys.skipped > kSkippedBytesMax || !std::ranges::all_of(entries, &IndexEntry::has_long_key))
    return SortWithoutCopy(entries, keys);
  const std::string_view first = keys.At(entries.front());
  size_t shared = first.size();
  for (const IndexEntry& entry : entries) {
    if (entries.data() + entries.size() - &entry > static_cast<std::ptrdiff_t>(kAhead)) {
      const uint64_t ahead = (&entry)[kAhead].offset();
      __builtin_prefetch(keys.frames + ahead);
      __builtin_prefetch(keys.Of(ahead));
      __builtin_prefetch(keys.Of(ahead) + shared);
    }
    const std::string_view key = keys.At(entry);
    shared = std::min(shared, key.size());
    if (!SameBytes(first.substr(0, shared), key.substr(0, shared)))
      shared = static_cast<size_t>(std::ranges::mismatch(first, key).in1 - first.begin());
  }
  keys.skipped += shared;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (i + kAhead < entries.size()) {
      __builtin_prefetch(keys.frames + entries[i + kAhead].offset());  // the key's size
      __builtin_prefetch(keys.Of(entries[i + kAhead].offset()));
    }
    const std::string_view rest = keys.At(entries[i]);
    scratch[i] = IndexEntry::Make(KeyPrefix(rest.data(), rest.size()),
                                  static_cast<uint32_t>(rest.size()), 0, entries[i].offset());
  }
  SortThrough(scratch, entries, keys);
}

// No digit can divide the entries of a hot prefix, so they are set aside at once. Returns false if
// the sample was misleading.
bool SortAround(uint64_t hot, std::span<IndexEntry> entries, std::span<IndexEntry> sorted,
                SortKeys keys) {
  size_t less = 0, equal = 0;
  for (const IndexEntry& entry : entries) {
    less += entry.prefix < hot ? 1 : 0;
    equal += entry.prefix == hot ? 1 : 0;
  }
  if (equal < entries.size() / 8) return false;
  std::array<IndexEntry*, 3> next = {entries.data(), &sorted[less], sorted.data() + less + equal};
  for (const IndexEntry entry : entries)
    *next[static_cast<size_t>(entry.prefix >= hot) + static_cast<size_t>(entry.prefix > hot)]++ =
        entry;
  SortThrough(entries.first(less), sorted.first(less), keys);
  SortPastSharedBytes(sorted.subspan(less, equal), entries.first(equal), keys);
  const std::span<IndexEntry> greater = sorted.subspan(less + equal);
  std::ranges::copy(greater, entries.begin());
  SortThrough(entries.first(greater.size()), greater, keys);
  return true;
}

void SortThrough(std::span<IndexEntry> entries, std::span<IndexEntry> sorted, SortKeys keys) {
  DCHECK_EQ(entries.size(), sorted.size());
  if (entries.size() < kMinRadixEntries || entries.size() > UINT32_MAX) {
    std::ranges::copy(entries, sorted.begin());
    return SortWithoutCopy(sorted, keys);
  }
  const std::optional<uint64_t> hot = FindHotPrefix(entries);
  if (!hot || !SortAround(*hot, entries, sorted, keys)) SortByRanks(entries, sorted, keys);
}

}  // namespace

void SortIndexInto(std::span<IndexEntry> entries, std::span<IndexEntry> sorted, const char* arena) {
  SortThrough(entries, sorted, {arena, 0});
}

void SortIndex(std::span<IndexEntry> entries, const char* arena) {
  SortWithoutCopy(entries, {arena, 0});
}

}  // namespace mr::worker
