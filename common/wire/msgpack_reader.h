// Reads msgpack values one at a time, for the decoder of codec_fields.h. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>

namespace mr::wire::fields {

// The head of one msgpack value. Texts and numbers are complete with it; the elements of arrays and
// maps follow it.
struct Head {
  enum class Kind : uint8_t {
    kNil,
    kBoolean,
    kUnsigned,
    kNegative,
    kText,
    kArray,
    kMap,
    kOther,
    kEnd
  };
  Kind kind = Kind::kEnd;
  // kBoolean, kUnsigned, kNegative (two's complement); elements of an array, pairs of a map
  uint64_t number = 0;
  std::string_view text;  // points into the message
};

// Reads a message from front to back without building a tree.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : rest_(bytes) {}

  size_t left() const { return rest_.size(); }
  std::string_view rest() const { return rest_; }
  bool AtNil() const { return !rest_.empty() && static_cast<uint8_t>(rest_.front()) == 0xc0; }

  Head Next() {
    using Kind = Head::Kind;
    if (rest_.empty()) return {};
    const auto first = static_cast<uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    if (first <= 0x7f) return {Kind::kUnsigned, first, {}};
    if (first <= 0x8f) return {Kind::kMap, first & 0x0fu, {}};
    if (first <= 0x9f) return {Kind::kArray, first & 0x0fu, {}};
    if (first <= 0xbf) return Text(first & 0x1fu);
    if (first >= 0xe0) return Signed(static_cast<int8_t>(first));
    switch (first) {
      case 0xc0:
        return {Kind::kNil, 0, {}};
      case 0xc2:
        return {Kind::kBoolean, 0, {}};
      case 0xc3:
        return {Kind::kBoolean, 1, {}};
      case 0xcc:
        return Sized<uint8_t>(Kind::kUnsigned);
      case 0xcd:
        return Sized<uint16_t>(Kind::kUnsigned);
      case 0xce:
        return Sized<uint32_t>(Kind::kUnsigned);
      case 0xcf:
        return Sized<uint64_t>(Kind::kUnsigned);
      case 0xd0:
        return Sized<int8_t>(Kind::kNegative);
      case 0xd1:
        return Sized<int16_t>(Kind::kNegative);
      case 0xd2:
        return Sized<int32_t>(Kind::kNegative);
      case 0xd3:
        return Sized<int64_t>(Kind::kNegative);
      case 0xd9:
        return Sized<uint8_t>(Kind::kText);
      case 0xda:
        return Sized<uint16_t>(Kind::kText);
      case 0xdb:
        return Sized<uint32_t>(Kind::kText);
      case 0xdc:
        return Sized<uint16_t>(Kind::kArray);
      case 0xdd:
        return Sized<uint32_t>(Kind::kArray);
      case 0xde:
        return Sized<uint16_t>(Kind::kMap);
      case 0xdf:
        return Sized<uint32_t>(Kind::kMap);
      default:
        return {Kind::kOther, 0, {}};
    }
  }

 private:
  static Head Signed(int64_t value) {
    return {value < 0 ? Head::Kind::kNegative : Head::Kind::kUnsigned,
            static_cast<uint64_t>(value),
            {}};
  }
  Head Text(uint64_t size) {
    if (size > rest_.size()) return {};
    const Head head{Head::Kind::kText, size, rest_.substr(0, size)};
    rest_.remove_prefix(size);
    return head;
  }
  // Reads a big-endian number of this width: a value, or a length.
  template <class T>
  Head Sized(Head::Kind kind) {
    if (rest_.size() < sizeof(T)) return {};
    std::make_unsigned_t<T> value = 0;
    for (size_t i = 0; i < sizeof(T); ++i)
      value = static_cast<std::make_unsigned_t<T>>(uint64_t{value} << 8 |
                                                   static_cast<uint8_t>(rest_[i]));
    rest_.remove_prefix(sizeof(T));
    if (kind == Head::Kind::kText) return Text(value);
    if (kind == Head::Kind::kNegative) return Signed(static_cast<T>(value));
    return {kind, value, {}};
  }

  std::string_view rest_;
};

inline std::string_view KindName(Head::Kind kind) {
  switch (kind) {
    case Head::Kind::kNil:
      return "nothing";
    case Head::Kind::kBoolean:
      return "a boolean";
    case Head::Kind::kUnsigned:
    case Head::Kind::kNegative:
      return "an integer";
    case Head::Kind::kText:
      return "text";
    case Head::Kind::kArray:
      return "an array";
    case Head::Kind::kMap:
      return "a map";
    case Head::Kind::kEnd:
      return "the end of the message";
    case Head::Kind::kOther:
      break;
  }
  return "another type";
}

}  // namespace mr::wire::fields
