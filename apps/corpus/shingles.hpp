// Hashes the shingles of a text: each run of a fixed number of words. Memory does not depend on the
// size of the text or of a word. Stored signatures depend on every constant in this file.
#pragma once

#include <array>
#include <bit>
#include <cassert>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>

#include "byte_vector.hpp"
#include "words.hpp"

namespace corpus {

inline constexpr std::size_t kMaxShingleWords = 64;

// Mixes two numbers: the two halves of a 128-bit product, combined.
inline std::uint64_t MixHash(std::uint64_t a, std::uint64_t b) {
  const __uint128_t product = __uint128_t{a ^ 0x9e3779b97f4a7c15} * (b ^ 0xc2b2ae3d27d4eb4f);
  return static_cast<std::uint64_t>(product) ^ static_cast<std::uint64_t>(product >> 64);
}

// A word is padded with zeros to blocks of 16 bytes. Starting with 0, each block replaces the
// word's hash by MixHash(hash ^ first half, second half). A shingle's hash is the high half of
// MixHash(p, 0), where p is the polynomial in kBase that has the words' hashes as coefficients.
class Shingler {
 public:
  static constexpr std::uint64_t kBase = 0xd1342543de82ef95;

  Shingler(std::size_t words, bool fold_digits) : words_(words), fold_digits_(fold_digits) {
    assert(words >= 1 && words <= kMaxShingleWords);
    for (std::size_t i = 0; i < words; ++i) expired_weight_ *= kBase;
  }

  // Calls consume(std::span<const std::uint32_t>) with batches of hashes, none of them empty.
  template <bool kKeepsSymbols = false, class Consume>
  void ForEachBatch(std::string_view text, Consume consume) {
    WordFolder<kKeepsSymbols> folder(text, fold_digits_);
    std::fill_n(word_hashes_.begin(), words_, 0);
    polynomial_ = partial_hash_ = 0;
    std::size_t incomplete = words_ - 1;  // the first words complete no shingle
    char* const begin = folded_.data();
    for (char* end = begin; !folder.done();) {
      end = folder.Fold(end, begin + kPieceBytes);
      std::memset(end, ' ', kScanBytes);
      std::size_t words = FindWords(static_cast<std::size_t>(end - begin));
      const bool cut = !folder.done() && end[-1] != ' ';
      if (cut) --words;
      HashShingles(words);
      end = cut ? CarryOver(begin + edges_[2 * words], end) : begin;
      const std::size_t skipped = std::min(incomplete, words);
      incomplete -= skipped;
      if (words > skipped) {
        consume(std::span<const std::uint32_t>(&shingles_[skipped], words - skipped));
      }
    }
  }

  // For shingles of one word: calls consume(std::span<const std::uint64_t>) with the words' hashes.
  template <class Consume>
  void ForEachWordBatch(std::string_view text, Consume consume) {
    assert(words_ == 1);
    ForEachBatch(text, [&](std::span<const std::uint32_t> shingles) {
      consume(std::span<const std::uint64_t>(&word_hashes_[1], shingles.size()));
    });
  }

 private:
  // All buffers together fit into the first-level cache.
  static constexpr std::size_t kPieceBytes = 2048;
  static constexpr std::size_t kScanBytes = 64;
  static constexpr std::size_t kBlockBytes = 16;
  static constexpr std::size_t kBufferBytes = kPieceBytes + kFoldOverrunBytes + kScanBytes;

  // Fills edges_ with the start and the end of each word, and returns the number of words.
  std::size_t FindWords(std::size_t bytes) {
    std::size_t edges = 0;
    std::uint64_t space_before = 1;
    for (std::size_t at = 0; at <= bytes; at += kScanBytes) {
      std::uint64_t spaces = 0;
#pragma GCC unroll 4
      for (std::size_t i = 0; i < kScanBytes; i += 16) {
        const auto equal = Load<ByteVector>(&folded_[at + i]) == ' ';
        spaces |= std::uint64_t{HighBits(reinterpret_cast<ByteVector>(equal))} << i;
      }
      for (std::uint64_t bits = spaces ^ (spaces << 1 | space_before); bits != 0;
           bits &= bits - 1) {
        edges_[edges++] = static_cast<std::uint16_t>(at + std::countr_zero(bits));
      }
      space_before = spaces >> 63;
    }
    return edges / 2;
  }

  // Mixes all but the last block of a word into `hash`, and returns the start of that block.
  static const char* HashLeadingBlocks(const char* word, const char* end, std::uint64_t& hash) {
    for (; word + kBlockBytes < end; word += kBlockBytes) {
      hash = MixHash(hash ^ Load<std::uint64_t>(word), Load<std::uint64_t>(word + 8));
    }
    return word;
  }

  // Sets shingles_[i] to the hash of the shingle that ends with word i.
  void HashShingles(std::size_t words) {
    if (words == 0) return;
    // The 16 bytes at position 16 - n are the mask for the first n bytes of a block.
    static constexpr std::uint64_t kMasks[] = {~std::uint64_t{0}, ~std::uint64_t{0}, 0, 0};
    std::uint64_t* const hashes = word_hashes_.data();
    const std::size_t window = words_;
    const std::uint64_t expired_weight = expired_weight_;
    std::uint64_t hash = partial_hash_, polynomial = polynomial_;
    for (std::size_t i = 0; i < words; ++i, hash = 0) {
      const char* const end = &folded_[edges_[2 * i + 1]];
      const char* const block = HashLeadingBlocks(&folded_[edges_[2 * i]], end, hash);
      const char* const mask = reinterpret_cast<const char*>(kMasks) + kBlockBytes - (end - block);
      hash = MixHash(hash ^ (Load<std::uint64_t>(block) & Load<std::uint64_t>(mask)),
                     Load<std::uint64_t>(block + 8) & Load<std::uint64_t>(mask + 8));
      hashes[window + i] = hash;
      polynomial = polynomial * kBase + (hash - hashes[i] * expired_weight);
      shingles_[i] = static_cast<std::uint32_t>(MixHash(polynomial, 0) >> 32);
    }
    std::memmove(hashes, hashes + words, window * sizeof *hashes);
    polynomial_ = polynomial;
    partial_hash_ = 0;
  }

  // Starts the next piece with the last block of an unfinished word, and returns the block's end.
  char* CarryOver(const char* word, const char* end) {
    const char* const block = HashLeadingBlocks(word, end, partial_hash_);
    std::memmove(folded_.data(), block, static_cast<std::size_t>(end - block));
    return folded_.data() + (end - block);
  }

  std::size_t words_;
  bool fold_digits_;
  std::uint64_t expired_weight_ = 1;  // of the word that has just left the shingle
  std::uint64_t polynomial_ = 0;
  std::uint64_t partial_hash_ = 0;  // of the part of an unfinished word in earlier pieces
  std::array<char, kBufferBytes> folded_{};
  std::array<std::uint16_t, kBufferBytes> edges_{};
  // The last words_ words of earlier pieces, then those of this piece.
  std::array<std::uint64_t, kMaxShingleWords + kBufferBytes / 2> word_hashes_{};
  std::array<std::uint32_t, kBufferBytes / 2> shingles_{};
};

}  // namespace corpus
