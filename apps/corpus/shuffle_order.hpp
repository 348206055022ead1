// The random order of `shuffle`.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cassert>
#include <cstdint>
#include <mr/mr.hpp>

namespace corpus {

// A pseudorandom permutation of the numbers below `count`, in constant memory. It is a Feistel
// network on the next power of two, which is applied again until the result is in range.
class Permutation {
 public:
  Permutation(std::uint64_t seed, std::uint64_t count) : count_(count) {
    // A network on very few bits reaches some orders more often than others.
    constexpr unsigned kBitsMin = 12;
    const unsigned bits = std::max<unsigned>(std::bit_width(count), kBitsMin);
    low_bits_ = bits / 2;
    high_bits_ = bits - low_bits_;
    std::generate(keys_.begin(), keys_.end(), mr::Rng(seed));
  }

  std::uint64_t operator()(std::uint64_t number) const {
    assert(number < count_);  // or the loop may never come back into the range
    std::uint64_t high = number >> low_bits_, low = number - (high << low_bits_);
    do {
      for (std::size_t round = 0; round < keys_.size(); round += 2) {
        high ^= mr::Rng(keys_[round] ^ low)() >> (64 - high_bits_);
        low ^= mr::Rng(keys_[round + 1] ^ high)() >> (64 - low_bits_);
      }
      number = high << low_bits_ | low;
    } while (number >= count_);
    return number;
  }

 private:
  std::uint64_t count_;
  unsigned low_bits_ = 0, high_bits_ = 0;
  std::array<std::uint64_t, 8> keys_{};
};

}  // namespace corpus
