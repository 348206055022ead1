// The part of Python's marshal format (version 4) that plain pairs need. marshal is the fastest way
// into and out of an interpreter without an extension module.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace python {

struct Object {
  enum Type : std::uint8_t { kNone, kBoolean, kInteger, kFloat, kText, kSequence };
  Type type = kNone;
  bool is_ascii = false;   // otherwise a text is UTF-8, possibly with surrogates
  std::uint32_t size = 0;  // bytes of a text, or items of a tuple or list
  // An integer or a boolean; the offset of a text or a float; the index of the first item.
  std::int64_t value = 0;
};

constexpr char kMarshalTuple = '(', kMarshalList = '[', kMarshalAscii = 'a', kMarshalBytes = 's';
constexpr std::size_t kMarshalHeadBytes = 5;

// Writes the code of a type, and a size or an integer. Returns the end.
inline char* WriteMarshalHead(char code, std::uint32_t number, char* out) {
  *out++ = code;
  for (int i = 0; i < 4; ++i) out[i] = static_cast<char>(number >> 8 * i);
  return out + 4;
}

inline void AppendMarshalHead(char code, std::uint32_t number, std::string& out) {
  char head[kMarshalHeadBytes];
  out.append(head, WriteMarshalHead(code, number, head) - head);
}

class MarshalReader {
 public:
  // Returns nullopt if the data is malformed, is nested too deeply, or has a type that Object lacks
  // or an integer of more than 60 bits. The objects are valid until the next call.
  std::optional<Object> Read(std::string_view data) {
    data_ = data;
    at_ = 0;
    count_ = 1;
    references_.clear();
    if (objects_.empty()) objects_.resize(1);
    if (!ReadObject<kDepthMax>(0) || at_ != data.size()) return std::nullopt;
    return objects_[0];
  }

  std::span<const Object> ItemsOf(const Object& sequence) const {
    return {objects_.data() + sequence.value, sequence.size};
  }

  // Marshals an item of the outermost list again, without references, so that objects with the same
  // types and contents give the same bytes. `sequence_code` says what a tuple or a list becomes.
  // The result is valid until the next call.
  std::string_view Copy(const Object& object, char sequence_code) {
    const bool is_sequence = object.type == Object::kSequence;
    const std::span<const Object> parts = is_sequence ? ItemsOf(object) : std::span(&object, 1);
    std::size_t room = kMarshalHeadBytes;
    for (const Object& part : parts) room += kMarshalHeadBytes + sizeof(double) + part.size;
    if (room > copy_.size()) copy_.resize(room);
    char* out = copy_.data();
    if (is_sequence) out = WriteMarshalHead(sequence_code, object.size, out);
    for (const Object& part : parts) out = WriteScalar(part, out);
    return {copy_.data(), out};
  }

 private:
  static constexpr int kDepthMax = 2;  // a list of tuples
  static constexpr unsigned kIsReferenced = 0x80;
  static constexpr unsigned kDigitBits = 15;

  char* WriteScalar(const Object& object, char* out) const {
    switch (object.type) {
      case Object::kInteger:
        return WriteInteger(object.value, out);
      case Object::kText:
        out = WriteMarshalHead('u', object.size, out);
        return std::copy_n(data_.data() + object.value, object.size, out);
      case Object::kFloat:
        *out = 'g';
        return std::copy_n(data_.data() + object.value, sizeof(double), out + 1);
      default:
        *out = object.type == Object::kNone ? 'N' : object.value != 0 ? 'T' : 'F';
        return out + 1;
    }
  }

  static char* WriteInteger(std::int64_t value, char* out) {
    if (value == static_cast<std::int32_t>(value)) return WriteMarshalHead('i', value, out);
    std::uint64_t rest = value < 0 ? -value : value;
    const int digits = rest >> 3 * kDigitBits == 0 ? 3 : 4;
    out = WriteMarshalHead('l', value < 0 ? -digits : digits, out);
    for (; rest != 0; rest >>= kDigitBits) {
      *out++ = static_cast<char>(rest);
      *out++ = static_cast<char>(rest >> 8U & 0x7fU);
    }
    return out;
  }

  // Reads an unsigned little-endian number.
  template <std::size_t kBytes>
  bool Take(std::uint32_t& number) {
    if (data_.size() - at_ < kBytes) return false;
    unsigned char bytes[4] = {};
    std::memcpy(bytes, data_.data() + at_, kBytes);
    number = bytes[0] | bytes[1] << 8U | bytes[2] << 16U | std::uint32_t{bytes[3]} << 24U;
    at_ += kBytes;
    return true;
  }

  template <int kDepth>
  [[gnu::always_inline]] bool ReadObject(std::size_t index) {
    std::uint32_t code = 0, number = 0;
    if (!Take<1>(code)) return false;
    if ((code & kIsReferenced) != 0) references_.push_back(index);
    objects_[index] = {};
    switch (code & ~kIsReferenced) {
      case 'N':
        return true;
      case 'F':
      case 'T':
        objects_[index] = {Object::kBoolean, false, 0, (code & ~kIsReferenced) == 'T' ? 1 : 0};
        return true;
      case 'g':
        objects_[index] = {Object::kFloat, false, 0, static_cast<std::int64_t>(at_)};
        return Take<4>(number) && Take<4>(number);
      case 'i':
        if (!Take<4>(number)) return false;
        objects_[index] = {Object::kInteger, false, 0, static_cast<std::int32_t>(number)};
        return true;
      case 'l':
        return Take<4>(number) && ReadLong(static_cast<std::int32_t>(number), objects_[index]);
      case 'z':
      case 'Z':
        return Take<1>(number) && ReadText(number, true, objects_[index]);
      case 'a':
      case 'A':
        return Take<4>(number) && ReadText(number, true, objects_[index]);
      case 'u':
      case 't':
        return Take<4>(number) && ReadText(number, false, objects_[index]);
      case ')':
        return Take<1>(number) && ReadItems<kDepth>(number, index);
      case '(':
      case '[':
        return Take<4>(number) && ReadItems<kDepth>(number, index);
      case 'r':
        if (!Take<4>(number) || number >= references_.size()) return false;
        objects_[index] = objects_[references_[number]];
        return kDepth > 0 || objects_[index].type != Object::kSequence;
      default:
        return false;
    }
  }

  // Digits have 15 bits, and their count has the sign of the number.
  bool ReadLong(std::int32_t digits, Object& out) {
    if (digits < -4 || digits > 4) return false;
    std::int64_t value = 0;
    for (int i = 0; i < (digits < 0 ? -digits : digits); ++i) {
      std::uint32_t digit = 0;
      if (!Take<2>(digit) || digit >> kDigitBits != 0) return false;
      value |= std::int64_t{digit} << kDigitBits * i;
    }
    out = {Object::kInteger, false, 0, digits < 0 ? -value : value};
    return true;
  }

  bool ReadText(std::uint32_t size, bool is_ascii, Object& out) {
    if (data_.size() - at_ < size) return false;
    out = {Object::kText, is_ascii, size, static_cast<std::int64_t>(at_)};
    at_ += size;
    return true;
  }

  template <int kDepth>
  bool ReadItems(std::uint32_t size, std::size_t index) {
    if constexpr (kDepth == 0) {
      return false;
    } else {
      const std::size_t first = count_;
      count_ += size;
      if (count_ > data_.size()) return false;  // each object takes at least a byte
      if (count_ > objects_.size()) objects_.resize(count_ + count_ / 2);
      for (std::size_t i = 0; i < size; ++i) {
        if (!ReadObject<kDepth - 1>(first + i)) return false;
      }
      objects_[index] = {Object::kSequence, false, size, static_cast<std::int64_t>(first)};
      return true;
    }
  }

  std::string_view data_;
  std::size_t at_ = 0;
  std::vector<Object> objects_;  // the first count_ are in use
  std::size_t count_ = 0;
  std::vector<std::size_t> references_;  // indexes of the objects that later ones may refer to
  std::string copy_;
};

}  // namespace python
