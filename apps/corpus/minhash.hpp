// MinHash signatures and their band hashes. The hash functions are fixed, and all arithmetic is on
// integers, so every CPU computes the same values.
#pragma once

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>
#include <vector>

#include "byte_vector.hpp"
#include "decomposer.hpp"
#include "shingles.hpp"

namespace corpus {

inline constexpr std::size_t kMaxMinHashValues = 1024;

struct MinHashOptions {
  std::size_t words = 5;  // in a shingle: 1 to kMaxShingleWords
  std::size_t bands = 14;
  std::size_t rows = 8;  // bands * rows: 1 to kMaxMinHashValues
  bool fold_digits = false;
  bool keep_symbols = false;  // see WordFolder
};

// 16 hash functions, multiplier * shingle + addend modulo 2^32, and the least value of each so far.
// The multipliers are odd, so each function is a permutation.
struct alignas(64) MinHashTile {
  static constexpr std::size_t kValues = 16;
  std::uint32_t multipliers[kValues];
  std::uint32_t addends[kValues];
  std::uint32_t minima[kValues];
};

// Updates the minima with a batch of shingles.
using MinHashKernel = void (*)(std::span<MinHashTile>, std::span<const std::uint32_t> shingles);

namespace minhash_kernels {

using Vector128 = std::uint32_t __attribute__((vector_size(16)));
using Vector256 = std::uint32_t __attribute__((vector_size(32)));
using Vector512 = std::uint32_t __attribute__((vector_size(64)));

// Each vector of functions stays in registers while all shingles pass. Four independent minima
// hide the latency of the instruction.
template <class Vector>
[[gnu::always_inline]] inline void Lower(std::span<MinHashTile> tiles,
                                         std::span<const std::uint32_t> shingles) {
  const std::uint32_t* const end = shingles.data() + shingles.size();
  for (MinHashTile& tile : tiles) {
    for (std::size_t lane = 0; lane < MinHashTile::kValues; lane += sizeof(Vector) / 4) {
      Vector multipliers, addends, a;
      std::memcpy(&multipliers, tile.multipliers + lane, sizeof(Vector));
      std::memcpy(&addends, tile.addends + lane, sizeof(Vector));
      std::memcpy(&a, tile.minima + lane, sizeof(Vector));
      Vector b = a, c = a, d = a;
      const std::uint32_t* shingle = shingles.data();
      for (; end - shingle >= 4; shingle += 4) {
        const Vector w = multipliers * shingle[0] + addends, x = multipliers * shingle[1] + addends;
        const Vector y = multipliers * shingle[2] + addends, z = multipliers * shingle[3] + addends;
        a = w < a ? w : a;
        b = x < b ? x : b;
        c = y < c ? y : c;
        d = z < d ? z : d;
      }
      for (; shingle != end; ++shingle) {
        const Vector w = multipliers * *shingle + addends;
        a = w < a ? w : a;
      }
      a = b < a ? b : a;
      c = d < c ? d : c;
      const Vector minima = c < a ? c : a;
      std::memcpy(tile.minima + lane, &minima, sizeof(Vector));
    }
  }
}

// Compiles to SSE2 on x86-64, and to NEON on aarch64.
inline void Baseline(std::span<MinHashTile> tiles, std::span<const std::uint32_t> shingles) {
  Lower<Vector128>(tiles, shingles);
}

#if defined(__x86_64__)
[[gnu::target("avx2")]] inline void Avx2(std::span<MinHashTile> tiles,
                                         std::span<const std::uint32_t> shingles) {
  Lower<Vector256>(tiles, shingles);
}

[[gnu::target("avx512f")]] inline void Avx512(std::span<MinHashTile> tiles,
                                              std::span<const std::uint32_t> shingles) {
  Lower<Vector512>(tiles, shingles);
}
#endif

}  // namespace minhash_kernels

// The kernels that this CPU can run, the fastest last. The choice is made at run time, because a
// plugin runs on other machines than the one that has built it.
inline std::vector<MinHashKernel> SupportedMinHashKernels() {
  std::vector<MinHashKernel> kernels = {minhash_kernels::Baseline};
#if defined(__x86_64__)
  __builtin_cpu_init();
  if (__builtin_cpu_supports("avx2")) kernels.push_back(minhash_kernels::Avx2);
  if (__builtin_cpu_supports("avx512f")) kernels.push_back(minhash_kernels::Avx512);
#endif
  return kernels;
}

// Signs one document after another, without allocating.
class MinHasher {
 public:
  explicit MinHasher(const MinHashOptions& options,
                     MinHashKernel kernel = SupportedMinHashKernels().back())
      : kernel_(kernel),
        rows_(options.rows),
        keep_symbols_(options.keep_symbols),
        shingler_(options.words, options.fold_digits),
        tiles_((options.bands * options.rows + kTile - 1) / kTile),
        bands_(options.bands),
        minima_(tiles_.size() * kTile),
        signature_(tiles_.size() * kTile) {
    assert(!signature_.empty() && signature_.size() <= kMaxMinHashValues);
    for (std::size_t i = 0; i < tiles_.size() * kTile; ++i) {
      const std::uint64_t random = MixHash(MixHash(i, 1), 2);
      tiles_[i / kTile].multipliers[i % kTile] = static_cast<std::uint32_t>(random) | 1;
      tiles_[i / kTile].addends[i % kTile] = static_cast<std::uint32_t>(random >> 32);
      tiles_[i / kTile].minima[i % kTile] = UINT32_MAX;
    }
  }

  // Returns false if the text has too few words for one shingle, and therefore no signature.
  bool Sign(std::string_view text) {
    bool has_shingles = false;
    ForEachBatch(text, [&](std::span<const std::uint32_t> shingles) {
      Add(shingles);
      has_shingles = true;
    });
    Finish();
    return has_shingles;
  }

  // ForEachBatch(), Add() and Finish() are the steps of Sign(), for a caller that stores shingles.
  template <class Consume>
  void ForEachBatch(std::string_view text, Consume consume) {
    if (keep_symbols_) {
      shingler_.ForEachBatch<true>(decomposer_.Decompose(text), consume);
    } else {
      shingler_.ForEachBatch(text, consume);
    }
  }

  void Add(std::span<const std::uint32_t> shingles) { kernel_(tiles_, shingles); }

  // Sets bands() and signature() from the shingles that were added since the last call.
  void Finish() {
    std::uint32_t* minimum = minima_.data();
    std::uint16_t* value = signature_.data();
    for (MinHashTile& tile : tiles_) {
      // The high bits of a minimum are mostly zero.
      for (std::size_t i = 0; i < kTile; ++i) value[i] = static_cast<std::uint16_t>(tile.minima[i]);
      std::memcpy(minimum, tile.minima, sizeof tile.minima);
      std::memset(tile.minima, 0xff, sizeof tile.minima);
      minimum += kTile;
      value += kTile;
    }
    minimum = minima_.data();
    const std::size_t rows = rows_;
    std::uint64_t band = 0;
    for (std::uint64_t& result : bands_) {
      std::uint64_t hash = MixHash(band++, 3);
#pragma GCC unroll 4
      for (std::size_t row = 0; row < rows; ++row) hash = MixHash(hash, minimum[row]);
      result = hash;
      minimum += rows;
    }
  }

  // One hash for each band. It includes the band's number, so it can be a key on its own.
  std::span<const std::uint64_t> bands() const { return bands_; }

  // 16 bits of each MinHash value.
  std::span<const std::uint16_t> signature() const {
    return {signature_.data(), bands_.size() * rows_};
  }

 private:
  static constexpr std::size_t kTile = MinHashTile::kValues;

  MinHashKernel kernel_;
  std::size_t rows_;
  bool keep_symbols_;
  Decomposer decomposer_;
  Shingler shingler_;
  std::vector<MinHashTile> tiles_;
  std::vector<std::uint64_t> bands_;
  // minima_ and signature_ are padded to whole tiles.
  std::vector<std::uint32_t> minima_;
  std::vector<std::uint16_t> signature_;
};

// The number of positions at which two signatures agree. The arguments are their bytes.
inline std::size_t CountEqualValues(std::string_view a, std::string_view b) {
  assert(a.size() == b.size() && a.size() <= 2 * kMaxMinHashValues);
  using Values = std::int16_t __attribute__((vector_size(16)));
  Values counts = {};
  std::size_t at = 0, equal = 0;
  for (; at + sizeof(Values) <= a.size(); at += sizeof(Values)) {
    counts -= Load<Values>(a.data() + at) == Load<Values>(b.data() + at);  // true is -1
  }
  for (int i = 0; i < 8; ++i) equal += static_cast<std::size_t>(counts[i]);
  for (; at + 2 <= a.size(); at += 2) equal += a[at] == b[at] && a[at + 1] == b[at + 1];
  return equal;
}

}  // namespace corpus
