// Encodes plain pairs, which the child passes as Python objects because that costs it much less.
// The bytes must match the output of _keys.py and _values.py, as either side may encode a key.
//
// A plain key is None, an integer below 2^53, text without surrogates, or a tuple of these. A plain
// value is an integer, a tuple of integers, or text that is JSON already.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "marshal.hpp"

namespace python {

__extension__ using Int128 = __int128;

inline void AppendDecimal(Int128 number, std::string& out) {
  if (number == static_cast<std::int64_t>(number)) {
    out += std::to_string(static_cast<std::int64_t>(number));
    return;
  }
  const Int128 last = number % 10;
  AppendDecimal(number / 10, out);
  out += static_cast<char>('0' + (last < 0 ? -last : last));
}

// One integer, or a JSON list.
template <class Numbers, class NumberOf>
void AppendIntegers(bool is_tuple, const Numbers& numbers, NumberOf number_of, std::string& out) {
  if (is_tuple) out += '[';
  bool is_first = true;
  for (const auto& each : numbers) {
    if (!is_first) out += ',';
    is_first = false;
    AppendDecimal(number_of(each), out);
  }
  if (is_tuple) out += ']';
}

inline void AppendHex(std::uint64_t number, int digits, std::string& out) {
  while (digits-- > 0) out += "0123456789abcdef"[number >> 4 * digits & 15];
}

inline std::uint32_t TakeCharacter(std::string_view utf8, std::size_t& at) {
  const auto first = static_cast<unsigned char>(utf8[at++]);
  const int bytes = std::countl_one(first);  // 0 for ASCII
  std::uint32_t code = first & 0x7fU >> bytes;
  for (int i = 1; i < bytes && at < utf8.size(); ++i) code = code << 6 | (utf8[at++] & 0x3f);
  return code;
}

// In ASCII, as json.dumps() writes it.
inline void AppendJsonText(std::string_view text, std::string& out) {
  constexpr std::string_view kShort = "\"\\\b\f\n\r\t", kLetters = "\"\\bfnrt";
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  out += '"';
  for (std::size_t at = 0; at < text.size();) {
    const char c = text[at];
    if (is_plain(c)) {
      const std::size_t begin = at;
      while (at < text.size() && is_plain(text[at])) ++at;
      out += text.substr(begin, at - begin);
    } else if (const std::size_t i = kShort.find(c); i != std::string_view::npos) {
      out.append({'\\', kLetters[i]});
      ++at;
    } else if (const std::uint32_t code = TakeCharacter(text, at); code < 0x10000) {
      AppendHex(code, 4, out += "\\u");
    } else {
      AppendHex(0xd800 + ((code - 0x10000) >> 10), 4, out += "\\u");
      AppendHex(0xdc00 + (code & 0x3ff), 4, out += "\\u");
    }
  }
  out += '"';
}

class PlainPairs {
 public:
  // Returns false unless `data` is a marshalled list [KEY, VALUE, KEY, VALUE, …] of plain pairs.
  // The other functions require a successful read, and `data` must remain valid.
  bool Read(std::string_view data, bool allows_json) {
    data_ = data;
    const std::optional<Object> list = reader_.Read(data);
    if (!list || list->type != Object::kSequence || list->size % 2 != 0) return false;
    items_ = reader_.ItemsOf(*list);
    for (std::size_t i = 0; i < size(); ++i) {
      for (const Object& part : PartsOf(key(i))) {
        if (!IsPartOfKey(part)) return false;
      }
      if (allows_json && value(i).type == Object::kText) continue;
      for (const Object& part : PartsOf(value(i))) {
        if (part.type != Object::kInteger) return false;
      }
    }
    return true;
  }

  // Like Read(), for `count` NUL-separated text keys, each of which has the value 1. This most
  // common kind of pair costs the child a third less without marshal.
  bool ReadOnes(std::string_view data, std::size_t count) {
    if (count == 0 || count > data.size() + 1 || HasSurrogate(data)) return false;
    data_ = data;
    // Branch-free: each position overwrites the current key's end, and a NUL moves to the next key.
    ends_.resize(data.size() + 1);
    std::size_t found = 0;
    for (std::size_t at = 0; at < data.size(); ++at) {
      ends_[found] = at;
      found += data[at] == '\0' ? 1 : 0;
    }
    ends_[found++] = data.size();
    if (found != count) return false;  // a key has a NUL
    ones_.resize(2 * count, {Object::kInteger, false, 0, 1});
    for (std::uint32_t i = 0, begin = 0; i < count; begin = ends_[i++] + 1)
      ones_[2 * i] = {Object::kText, false, ends_[i] - begin, begin};
    items_ = ones_;
    return true;
  }

  std::size_t size() const { return items_.size() / 2; }
  const Object& key(std::size_t pair) const { return items_[2 * pair]; }
  const Object& value(std::size_t pair) const { return items_[2 * pair + 1]; }
  std::string_view data() const { return data_; }
  std::string_view TextOf(const Object& text) const {
    return {data_.data() + text.value, text.size};
  }
  // The items of a tuple, or else the object itself.
  std::span<const Object> PartsOf(const Object& object) const {
    return object.type == Object::kSequence ? reader_.ItemsOf(object) : std::span(&object, 1);
  }

  // The bytes that the engine sorts.
  void AppendSortedKey(const Object& key, std::string& out) const {
    if (key.type != Object::kSequence) return AppendSortedPart(key, out);
    out += 't';
    for (const Object& part : reader_.ItemsOf(key)) {
      AppendSortedPart(part, out);
      out += '\0';
    }
  }

  void AppendJsonKey(const Object& key, std::string& out) const {
    if (key.type == Object::kSequence) out += '[';
    const std::span<const Object> parts = PartsOf(key);
    for (const Object& part : parts) {
      if (&part != parts.data()) out += ',';
      if (part.type == Object::kText) AppendJsonText(TextOf(part), out);
      if (part.type == Object::kInteger) AppendDecimal(part.value, out);
      if (part.type == Object::kNone) out += "null";
    }
    if (key.type == Object::kSequence) out += ']';
  }

  void AppendJsonValue(const Object& value, std::string& out) const {
    if (value.type == Object::kText) {
      out += TextOf(value);
    } else {
      const auto number_of = [](const Object& part) { return part.value; };
      AppendIntegers(value.type == Object::kSequence, PartsOf(value), number_of, out);
    }
  }

 private:
  static constexpr std::int64_t kExactInDouble = std::int64_t{1} << 53;
  static constexpr unsigned char kLastEscapedInKey = 0x0a;

  bool IsPartOfKey(const Object& part) const {
    if (part.type == Object::kInteger)
      return part.value > -kExactInDouble && part.value < kExactInDouble;
    if (part.type != Object::kText) return part.type == Object::kNone;
    return part.is_ascii || !HasSurrogate(TextOf(part));
  }

  static bool HasSurrogate(std::string_view utf8) {
    for (std::size_t at = 0; (at = utf8.find('\xed', at)) != std::string_view::npos;) {
      if (++at < utf8.size() && static_cast<unsigned char>(utf8[at]) >= 0xa0) return true;
    }
    return false;
  }

  void AppendSortedPart(const Object& part, std::string& out) const {
    if (part.type == Object::kNone) {
      out += 'a';
    } else if (part.type == Object::kInteger) {
      const auto bits = std::bit_cast<std::uint64_t>(static_cast<double>(part.value));
      out += 'n';
      AppendHex(part.value < 0 ? ~bits : bits | std::uint64_t{1} << 63, 16, out);
      AppendDecimal(part.value, out);
    } else {
      out += 's';
      const auto is_escaped = [](unsigned char c) { return c <= kLastEscapedInKey; };
      for (std::string_view rest = TextOf(part);;) {
        const std::size_t size = std::ranges::find_if(rest, is_escaped) - rest.begin();
        out.append(rest.data(), size);
        if (size == rest.size()) break;
        out.append({'\1', static_cast<char>(rest[size] + 0x10)});
        rest.remove_prefix(size + 1);
      }
    }
  }

  MarshalReader reader_;
  std::string_view data_;
  std::span<const Object> items_;  // in reader_ or ones_
  std::vector<Object> ones_;
  std::vector<std::uint32_t> ends_;
};

}  // namespace python
