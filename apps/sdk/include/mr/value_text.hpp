// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// The text of values: plain as in TSV, and as JSON.
#pragma once

#include <charconv>

#include <mr/detail/write_integer.hpp>
#include <mr/key_parts.hpp>
#include <mr/text.hpp>

namespace mr {

class Json;

namespace detail {

template <class T>
inline constexpr bool kAllText = false;
// Whether T has a text form.
template <class T>
consteval bool HasText() {
  if constexpr (std::is_arithmetic_v<T> || std::is_enum_v<T> || kColumnValue<T> ||
                std::is_convertible_v<const T&, View>) {
    return true;
  } else if constexpr (!std::is_void_v<Element<T>>) {
    return HasText<Element<T>>();
  } else if constexpr (requires(const T& v) { []<class D>(const Desc<D>&) {}(v); }) {
    return HasText<decltype(T::v)>();
  } else if constexpr (!std::is_void_v<Parts<T>>) {
    return kAllText<Parts<T>>;
  } else {
    return std::is_same_v<T, None> || requires(const T& v) { v.view(); };
  }
}
template <class... T>
inline constexpr bool kAllText<std::tuple<T...>> = (HasText<T>() && ...);

// Types that become JSON numbers; all others become strings.
template <class T>
inline constexpr bool kJsonNumber =
    std::is_arithmetic_v<T> && !std::is_same_v<T, char> && !std::is_same_v<T, bool>;

// The length of the UTF-8 character at the start of `bytes`, whose first byte is at least 0x80. If
// the character is malformed, `valid` is false, and one U+FFFD replaces that many bytes, as Unicode
// recommends and most decoders do.
inline std::size_t Utf8Size(View bytes, bool& valid) {
  const auto byte = [bytes](std::size_t i) { return static_cast<unsigned char>(bytes[i]); };
  const unsigned first = byte(0);
  const std::size_t size = first < 0xc2   ? 1
                           : first < 0xe0 ? 2
                           : first < 0xf0 ? 3
                           : first < 0xf5 ? 4
                                          : 1;
  valid = size > 1;
  // Rejects overlong forms, surrogates, and code points above U+10FFFF.
  unsigned min = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
  unsigned max = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
  for (std::size_t i = 1; i < size; ++i) {
    if (i == bytes.size() || byte(i) < min || byte(i) > max) {
      valid = false;
      return i;
    }
    min = 0x80;
    max = 0xbf;
  }
  return size;
}

// The number of bytes at the start that a JSON string can contain unchanged.
inline std::size_t PlainJsonSize(View bytes) {
  std::size_t n = 0;
  while (n < bytes.size()) {
    const auto c = static_cast<unsigned char>(bytes[n]);
    if (c >= 0x80) {
      bool valid = false;
      const std::size_t size = Utf8Size(bytes.substr(n), valid);
      if (!valid) break;
      n += size;
    } else if (c >= 0x20 && c != '"' && c != '\\') {
      ++n;
    } else {
      break;
    }
  }
  return n;
}

// Calls write(View) with a JSON string of these bytes. Control characters, quotes and backslashes
// are escaped. Invalid UTF-8 becomes U+FFFD, because a JSON parser would refuse the whole line.
// Calls write.replaced(), if that exists, for each replacement.
template <class W>
void WriteJsonString(View bytes, W&& write) {
  write(View("\""));
  for (;;) {
    const std::size_t plain = PlainJsonSize(bytes);
    write(bytes.substr(0, plain));
    bytes.remove_prefix(plain);
    if (bytes.empty()) break;
    const char c = bytes.front();
    std::size_t taken = 1;
    constexpr char kDigits[] = "0123456789abcdef";
    char escaped[] = {'\\', 'u', '0', '0', kDigits[(c >> 4) & 15], kDigits[c & 15]};
    View replacement(escaped, sizeof escaped);
    if (c == '"' || c == '\\') {
      escaped[1] = c;
      replacement = View(escaped, 2);
    } else if ((c & 0x80) != 0) {
      bool valid = false;
      taken = Utf8Size(bytes, valid);
      replacement = "\xef\xbf\xbd";
      if constexpr (requires { write.replaced(); }) write.replaced();
    }
    write(replacement);
    bytes.remove_prefix(taken);
  }
  write(View("\""));
}

template <class T, class W>
void WriteJson(const T& v, W&& write);

// Calls write(View) with the text of a value, as in TSV output. A list or a map is written as JSON.
template <class T, class W>
void WriteText(const T& v, W&& write) {
  if constexpr (std::is_same_v<T, char>) {
    write(View(&v, 1));
  } else if constexpr (std::is_same_v<T, bool>) {
    write(v ? View("true") : View("false"));
  } else if constexpr (std::is_arithmetic_v<T>) {
    if constexpr (std::is_floating_point_v<T>) {
      if (v != v) return write(View("nan"));  // the sign of NaN has no meaning
    }
    char text[40];
    const char* end = nullptr;
    if constexpr (Integer<T>) {
      end = PutInteger(text, v);
    } else {
      end = std::to_chars(text, text + sizeof text, v).ptr;
    }
    write(View(text, static_cast<std::size_t>(end - text)));
  } else if constexpr (std::is_same_v<T, None>) {
  } else if constexpr (kColumnValue<T>) {
    write(View(v.text()));
  } else if constexpr (std::is_convertible_v<const T&, View>) {
    write(View(v));
  } else if constexpr (std::is_enum_v<T>) {
    WriteText(static_cast<std::underlying_type_t<T>>(v), write);
  } else if constexpr (requires { v.view(); }) {
    write(v.view());
  } else if constexpr (requires { []<class D>(const Desc<D>&) {}(v); }) {
    WriteText(v.v, write);
  } else if constexpr (Optional<T>) {
    if (v) WriteText(*v, write);
  } else if constexpr (List<T> || std::is_same_v<T, Json>) {
    WriteJson(v, write);
  } else if constexpr (Fields<const T>) {
    WriteText(FieldsOf(v), write);
  } else if constexpr (!requires { std::tuple_size<T>::value; }) {
    static_assert(
        requires { std::tuple_size<T>::value; },
        "mr::Out: this type has no text form; write its parts, or give it MR_KEY_FIELDS. Of the "
        "containers, std::vector, std::array and std::map have one");
  } else {
    std::apply(
        [&](const auto& first, const auto&... rest) {
          WriteText(first, write);
          ((write(View("\t")), WriteText(rest, write)), ...);
        },
        v);
  }
}

template <class T>
inline constexpr bool kTextKeys = false;
template <class K, class V>
inline constexpr bool kTextKeys<std::map<K, V>> = std::is_convertible_v<const K&, View>;

template <class L, class W>
void WriteJsonList(const L& list, W&& write) {
  View before = kTextKeys<L> ? "{" : "[";
  if (list.empty()) write(before);
  for (const auto& element : list) {
    write(std::exchange(before, View(",")));
    if constexpr (kTextKeys<L>) {
      WriteJsonString(View(element.first), write);
      write(View(":"));
      WriteJson(element.second, write);
    } else {
      WriteJson(element, write);
    }
  }
  write(View(kTextKeys<L> ? "}" : "]"));
}

// The same value as JSON: numbers and booleans as such; lists, tuples and structs as arrays; maps
// whose keys are text as objects; everything else as strings.
template <class T, class W>
void WriteJson(const T& v, W&& write) {
  if constexpr (std::is_same_v<T, Json>) {
    v.write_to(write);
  } else if constexpr (std::is_floating_point_v<T>) {
    // JSON has neither infinity nor NaN.
    if (IsFinite(v)) {
      WriteText(v, write);
    } else {
      write(View("null"));
    }
  } else if constexpr (kJsonNumber<T> || std::is_same_v<T, bool> || std::is_enum_v<T>) {
    WriteText(v, write);
  } else if constexpr (std::is_same_v<T, None> || std::is_same_v<T, std::nullptr_t>) {
    write(View("null"));
  } else if constexpr (kColumnValue<T>) {
    if constexpr (requires { T::kScale; }) {
      WriteText(v, write);
    } else {
      WriteJsonString(v.text(), write);
    }
  } else if constexpr (std::is_same_v<T, char>) {
    WriteJsonString(View(&v, 1), write);
  } else if constexpr (std::is_convertible_v<const T&, View>) {
    WriteJsonString(View(v), write);
  } else if constexpr (requires { v.view(); }) {
    WriteJsonString(v.view(), write);
  } else if constexpr (requires { []<class D>(const Desc<D>&) {}(v); }) {
    WriteJson(v.v, write);
  } else if constexpr (Optional<T>) {
    if (v) {
      WriteJson(*v, write);
    } else {
      write(View("null"));
    }
  } else if constexpr (List<T>) {
    WriteJsonList(v, write);
  } else if constexpr (Fields<const T>) {
    WriteJson(FieldsOf(v), write);
  } else if constexpr (!requires { std::tuple_size<T>::value; }) {
    WriteText(v, write);  // which explains that T has no text form
  } else {
    std::apply(
        [&](const auto& first, const auto&... rest) {
          write(View("["));
          WriteJson(first, write);
          ((write(View(",")), WriteJson(rest, write)), ...);
          write(View("]"));
        },
        v);
  }
}

}  // namespace detail

}  // namespace mr
