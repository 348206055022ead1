// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Decodes UTF-8, and looks up the properties of characters. No result depends on the locale.
#pragma once

#include <cstdint>

#include <mr/detail/scan.hpp>
#include <mr/detail/unicode_properties.hpp>

namespace mr::detail {

struct Utf8Character {
  char32_t code = 0;
  std::uint32_t bytes = 0;
};

// Decodes the character at `at`, which must be before `end`. A byte that begins no well-formed
// sequence is U+FFFD, with a length of 1.
[[gnu::always_inline]] inline Utf8Character DecodeUtf8(const char* at, const char* end) {
  const auto byte = [at](int i) -> char32_t { return static_cast<unsigned char>(at[i]); };
  const auto follows = [&](int i) { return end - at > i && (byte(i) & 0xc0) == 0x80; };
  const char32_t lead = byte(0);
  if (lead < 0x80) return {lead, 1};
  if (lead >= 0xc2 && follows(1)) {
    if (lead < 0xe0) return {(lead & 0x1f) << 6 | (byte(1) & 0x3f), 2};
    if (follows(2)) {
      const char32_t rest = (byte(1) & 0x3f) << 6 | (byte(2) & 0x3f);
      if (lead < 0xf0) {
        const char32_t code = (lead & 0x0f) << 12 | rest;
        if (code >= 0x800 && (code < 0xd800 || code > 0xdfff)) return {code, 3};
      } else if (follows(3)) {
        const char32_t code = (lead & 0x0f) << 18 | rest << 6 | (byte(3) & 0x3f);
        if (code >= 0x10000 && code <= 0x10ffff) return {code, 4};
      }
    }
  }
  return {0xfffd, 1};
}

// The first byte of the character that contains the byte at `at`, if that character is well formed.
inline const char* Utf8Start(const char* begin, const char* at) {
  for (int i = 0; i < 3 && at != begin && (*at & 0xc0) == 0x80; ++i) --at;
  return at;
}

// The bits kLetter, kMark and so on of unicode_properties.hpp, for a code point up to U+10FFFF.
inline unsigned PropertiesOf(char32_t code) {
  const unsigned page = unicode::kPages[code >> 12];
  const unsigned row = unicode::kRows[page << 6 | (code >> 6 & 63)];
  return static_cast<unsigned>(unicode::kProperties[row << 6 | (code & 63)] - '0');
}

// Bit i is set if p[i] is above 127. Reads exactly 64 bytes.
inline std::uint64_t NonAsciiBits(const char* p) {
#if defined(MR_SCAN_SSE2)
  const auto part = [p](int at) {
    return _mm_loadu_si128(reinterpret_cast<const __m128i*>(p + at));
  };
  const auto bits = [](__m128i bytes) -> std::uint64_t {
    return static_cast<unsigned>(_mm_movemask_epi8(bytes));
  };
  if (bits(part(0) | part(16) | part(32) | part(48)) == 0) [[likely]]
    return 0;
  return bits(part(0)) | bits(part(16)) << 16 | bits(part(32)) << 32 | bits(part(48)) << 48;
#elif defined(MR_SCAN_NEON)
  return MatchingBits(p, [](uint8x16_t text) { return vcgtq_u8(text, vdupq_n_u8(127)); });
#else
  std::uint64_t bits = 0;
  for (int i = 0; i < 64; ++i) bits |= static_cast<std::uint64_t>((p[i] & 0x80) != 0) << i;
  return bits;
#endif
}

// The first byte above 127 from `at` on, or `end`.
inline const char* SkipAscii(const char* at, const char* end) {
  for (; end - at >= 64; at += 64) {
    if (const std::uint64_t bits = NonAsciiBits(at); bits != 0) return at + LowestBit(bits);
  }
  while (at != end && (*at & 0x80) == 0) ++at;
  return at;
}

}  // namespace mr::detail
