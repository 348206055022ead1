// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// mr::Binary: bytes that are not text, as a member of a row, a key or a value.
#pragma once

#include <compare>
#include <cstdint>
#include <string>

#include <mr/codec.hpp>
#include <mr/text.hpp>

namespace mr {

namespace detail {

inline constexpr const char* kBase64Digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

inline std::string Base64(View bytes) {
  std::string text;
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    const View group = bytes.substr(at, 3);
    std::uint32_t bits = 0;
    for (std::size_t i = 0; i < 3; ++i)
      bits = bits << 8 | (i < group.size() ? static_cast<unsigned char>(group[i]) : 0u);
    for (std::size_t i = 0; i < 4; ++i)
      text += i <= group.size() ? kBase64Digits[bits >> (18 - 6 * i) & 63] : '=';
  }
  return text;
}

}  // namespace detail

// Owns its bytes, like std::string.
struct Binary {
  std::string bytes;

  Binary() = default;
  explicit Binary(View the_bytes) : bytes(the_bytes) {}
  View view() const { return bytes; }
  std::size_t size() const { return bytes.size(); }
  std::string text() const { return detail::Base64(bytes); }
  friend bool operator==(const Binary& a, const Binary& b) { return a.view() == b.view(); }
  friend auto operator<=>(const Binary& a, const Binary& b) { return a.view() <=> b.view(); }
};

template <>
inline constexpr bool detail::kColumnValue<Binary> = true;

// The same bytes as for a string. These are templates so that other plugins need not compile them.
template <std::same_as<Binary> T>
struct Codec<T> {
  using Standard = T;
  using Text = Codec<decltype(std::declval<T>().view())>;
  static const char* name() { return "binary"; }
  static std::size_t size(const T& v, bool last) { return Text::size(v.view(), last); }
  static char* put(char* to, const T& v, bool last) { return Text::put(to, v.view(), last); }
  static T get(const char*& from, const char* end, bool last, Arena& arena) {
    return T(Text::get(from, end, last, arena));
  }
};

}  // namespace mr
