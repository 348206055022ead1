// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The fast paths of mr::to, for numbers of at most 16 characters (19 for integers) and a sign. They
// give the same results as read_number.hpp, and return false if the caller must fall back to it:
// for a long, malformed or out-of-range number, or a number with an exponent.
#pragma once

#include <bit>
#include <cfloat>
#include <limits>

#include <mr/detail/ieee.hpp>
#include <mr/types.hpp>

namespace mr::detail {

inline constexpr std::size_t kShortNumberBytes = 16;
inline constexpr std::uint64_t kEveryByte = 0x0101010101010101;

// Loads 1 to 8 characters into a word, and turns each digit into a byte from 0 to 9. The last
// character is in the highest byte, and unused bytes are leading zeros.
[[gnu::always_inline]] inline std::uint64_t LoadDigits(const char* text, std::size_t size) {
  std::uint64_t word = 0;
  if (size >= 4) {
    std::uint32_t head = 0, tail = 0;
    std::memcpy(&head, text, 4);
    std::memcpy(&tail, text + size - 4, 4);
    word = head | std::uint64_t{tail} << (8 * (size - 4));
  } else {
    const auto byte = [text](std::size_t i) {
      return std::uint64_t{static_cast<unsigned char>(text[i])} << (8 * i);
    };
    word = byte(0) | byte(size / 2) | byte(size - 1);
  }
  return (word ^ kEveryByte * '0') << (64 - 8 * size);
}

inline bool AreDigits(std::uint64_t word) {
  return (((word + kEveryByte * (0x80 - 10)) | word) & kEveryByte * 0x80) == 0;
}

// Each multiplication joins neighbours: digits to pairs, pairs to fours, and fours to the number.
inline std::uint64_t ValueOfDigits(std::uint64_t word) {
  word = (word * (1 + (10 << 8)) >> 8) & 0x00ff00ff00ff00ff;
  word = (word * (1 + (100 << 16)) >> 16) & 0x0000ffff0000ffff;
  return word * (1 + (std::uint64_t{10000} << 32)) >> 32;
}

// Parses 1 to 8 digits without a sign. Returns false if T cannot hold every 8-digit number.
template <class T>
[[gnu::always_inline]] inline bool ReadFewDigits(View text, T& value) {
  if (sizeof(T) < 4 || std::endian::native != std::endian::little) return false;
  if (text.size() - 1 >= 8) return false;
  const std::uint64_t word = LoadDigits(text.data(), text.size());
  value = static_cast<T>(ValueOfDigits(word));
  return AreDigits(word);
}

// Parses 17 to 19 digits, which are common in hashes and ids. Returns false beyond INT64_MAX.
inline bool ReadLongDigits(View text, std::uint64_t& digits) {
  if (text.size() > 19) return false;
  const char* const end = text.data() + text.size();
  const std::uint64_t high = LoadDigits(text.data(), 8) << (8 * (24 - text.size()));
  const std::uint64_t middle = LoadDigits(end - 16, 8), low = LoadDigits(end - 8, 8);
  digits = (ValueOfDigits(high) * 100'000'000 + ValueOfDigits(middle)) * 100'000'000 +
           ValueOfDigits(low);
  return AreDigits(high) && AreDigits(middle) && AreDigits(low) && digits <= INT64_MAX;
}

template <class T>
[[gnu::always_inline]] inline bool ReadShortInteger(View text, T& value) {
  if (sizeof(T) > 8 || std::endian::native != std::endian::little) return false;
  const bool is_negative = std::is_signed_v<T> && !text.empty() && text.front() == '-';
  text.remove_prefix(is_negative ? 1 : 0);
  const std::size_t size = text.size();
  std::uint64_t digits = 0;
  if (size > 0 && size <= 8) [[likely]] {
    const std::uint64_t word = LoadDigits(text.data(), size);
    if (!AreDigits(word)) return false;
    digits = ValueOfDigits(word);
  } else if (size > kShortNumberBytes) {
    if (sizeof(T) < 8 || !ReadLongDigits(text, digits)) return false;
  } else {
    if (size == 0) return false;
    const std::uint64_t high = LoadDigits(text.data(), 8) << (8 * (16 - size));
    const std::uint64_t low = LoadDigits(text.data() + size - 8, 8);
    if (!AreDigits(high) || !AreDigits(low)) return false;
    digits = ValueOfDigits(high) * 100'000'000 + ValueOfDigits(low);
  }
  if (sizeof(T) < 8 && digits > static_cast<std::uint64_t>(std::numeric_limits<T>::max()))
    return false;
  value = static_cast<T>(is_negative ? 0 - digits : digits);
  return true;
}

// Divides the digits by a power of ten. If both are exact in T, the quotient is rounded correctly
// (Clinger, "How to Read Floating Point Numbers Accurately", 1990). With a decimal mark, a loop
// over bytes is faster than parsing a word at a time.
template <class T>
[[gnu::always_inline]] inline bool ReadShortReal(View text, char mark, T& value) {
  if (sizeof(T) > 8 || FLT_EVAL_METHOD != 0 || text.empty()) return false;
  const bool is_negative = text.front() == '-';
  text.remove_prefix(is_negative ? 1 : 0);
  if (text.size() > kShortNumberBytes) return false;
  const char* next = text.data();
  const char* const end = next + text.size();
  std::int64_t digits = 0;
  const auto take_digits = [&] {
    for (; next != end; ++next) {
      const std::uint64_t digit = std::uint64_t{static_cast<unsigned char>(*next)} - '0';
      if (digit > 9) break;
      digits = digits * 10 + static_cast<std::int64_t>(digit);
    }
  };
  take_digits();
  if (next == text.data()) return false;
  std::ptrdiff_t decimals = 0;
  if (next != end) {
    if (*next++ != mark) return false;
    decimals = end - next;
    take_digits();
    if (next != end) return false;
  }
  static constexpr double kPowers[] = {1e0, 1e1, 1e2,  1e3,  1e4,  1e5,  1e6, 1e7,
                                       1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14};
  const bool is_exact = sizeof(T) == 8 ? digits >> 53 == 0 : digits >> 24 == 0 && decimals <= 10;
  if (!is_exact) return false;
  const T magnitude = Quotient(static_cast<T>(digits), static_cast<T>(kPowers[decimals]));
  value = is_negative ? -magnitude : magnitude;
  return true;
}

}  // namespace mr::detail
