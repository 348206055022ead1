// The hash by which `shuffle` chooses validation rows. It depends only on a row's own names and
// values, because the row's format, null columns and types also depend on the job's other files.
//
// Equal rows must have equal hashes. Different rows that share one merely land in the same set, so
// the hash ignores whatever a conversion could change.
#pragma once

#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <mr/any_rows.hpp>
#include <mr/mr.hpp>
#include <system_error>

#include "byte_vector.hpp"
#include "shingles.hpp"
#include "text_hash.hpp"

namespace corpus {

class RowHasher {
 public:
  std::uint64_t Hash(const mr::AnyRow& row) {
    if (row.schema() != nullptr) return OfColumn(*row.schema(), *row.batch(), row.index());
    const mr::View line = row.bytes();
    try {
      json_.parse(line);
      return OfMembers(json_.members(), 0);
    } catch (const mr::BadRecord&) {
      // The reader does not check the inside of nested values, and Write will copy the line.
      return OfText(line);
    }
  }

 private:
  // The hash of null, NaN, and an empty text, list or struct. Formats disagree about these.
  static constexpr std::uint64_t kNothing = 0;
  static constexpr int kJsonDepthMax = 100;  // bounds the recursion

  static std::uint64_t OfNumber(double number) {
    // Adding zero turns -0 into 0.
    return std::isnan(number) ? kNothing : MixHash(std::bit_cast<std::uint64_t>(number + 0.0), 1);
  }

  // A CSV field or a partition value may be typed as a number or as text, depending on other files.
  static std::uint64_t OfText(mr::View text) {
    if (text.empty()) return kNothing;
    double number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    const bool is_number = error == std::errc() && end == text.data() + text.size();
    return is_number ? OfNumber(number) : HashText(text).low;
  }

  // A struct, an object or a map sums the hashes of its members, so their order has no effect.
  static std::uint64_t OfMember(std::uint64_t name, std::uint64_t value) {
    return value == kNothing ? kNothing : MixHash(name, value);
  }

  // ---- JSON lines

  static std::uint64_t OfMembers(const mr::JsonMembers& members, int depth) {
    std::uint64_t sum = kNothing;
    for (const auto [name, value] : members) sum += OfMember(OfText(name), OfJson(value, depth));
    return sum;
  }

  static std::uint64_t OfJson(const mr::JsonValue& value, int depth) {
    if (depth == kJsonDepthMax) return OfText(value.raw());
    if (value.is_object()) return OfMembers(value.members(), depth + 1);
    if (!value.is_array()) return OfText(value.get<mr::View>(""));
    std::uint64_t hash = kNothing;
    for (const mr::JsonValue item : value) hash = MixHash(hash, OfJson(item, depth + 1));
    return hash;
  }

  // ---- columns of the Arrow C Data Interface. `at` includes the array's offset.

  static std::uint64_t OfColumn(const ArrowSchema& type, const ArrowArray& array,
                                std::int64_t index) {
    const mr::View format = type.format;
    const std::int64_t at = array.offset + index;
    if (format == "n") return kNothing;
    if (array.null_count != 0 && array.buffers[0] != nullptr && !BitAt(array.buffers[0], at))
      return kNothing;
    if (type.dictionary != nullptr)
      return OfColumn(*type.dictionary, *array.dictionary, IntegerAt(format[0], array, at));
    switch (format[0]) {
      case '+':
        return OfNested(type, array, at);
      case 'b':
        return OfText(BitAt(array.buffers[1], at) ? "true" : "false");
      case 'u':
      case 'z':
        return OfBytes(array.buffers[2], IntegerAt('i', array, at), IntegerAt('i', array, at + 1));
      case 'U':
      case 'Z':
        return OfBytes(array.buffers[2], IntegerAt('l', array, at), IntegerAt('l', array, at + 1));
      case 'w':
        return OfBytes(array.buffers[1], at * NumberAfter(':', format),
                       (at + 1) * NumberAfter(':', format));
      case 'e':
        return OfNumber(FromHalf(ValueAt<std::uint16_t>(array, at)));
      case 'f':
        return OfNumber(ValueAt<float>(array, at));
      case 'g':
        return OfNumber(ValueAt<double>(array, at));
      case 'L':
        return OfNumber(static_cast<double>(ValueAt<std::uint64_t>(array, at)));
      case 'd':
        return OfDecimal(format, array, at);
      case 't':
        return OfTime(format, array, at);
      default:
        return OfNumber(static_cast<double>(IntegerAt(format[0], array, at)));
    }
  }

  static std::uint64_t OfNested(const ArrowSchema& type, const ArrowArray& array, std::int64_t at) {
    const char kind = type.format[1];
    std::uint64_t hash = kNothing;
    if (kind == 's') {
      for (std::int64_t i = 0; i < type.n_children; ++i) {
        const ArrowSchema& member = *type.children[i];
        hash += OfMember(OfText(member.name), OfColumn(member, *array.children[i], at));
      }
      return hash;
    }
    const auto begin_of = [&](std::int64_t list) {
      if (kind == 'w') return list * NumberAfter(':', type.format);
      return IntegerAt(kind == 'L' ? 'l' : 'i', array, list);
    };
    const ArrowSchema& item_type = *type.children[0];
    const ArrowArray& items = *array.children[0];
    for (std::int64_t i = begin_of(at), end = begin_of(at + 1); i < end; ++i) {
      if (kind == 'm') {
        hash += OfMember(OfColumn(*item_type.children[0], *items.children[0], items.offset + i),
                         OfColumn(*item_type.children[1], *items.children[1], items.offset + i));
      } else {
        hash = MixHash(hash, OfColumn(item_type, items, i));
      }
    }
    return hash;
  }

  static std::uint64_t OfBytes(const void* buffer, std::int64_t begin, std::int64_t end) {
    return OfText(
        {static_cast<const char*>(buffer) + begin, static_cast<std::size_t>(end - begin)});
  }

  // The format is "d:PRECISION,SCALE[,BITS]". Only the low half of a 256-bit decimal is hashed.
  static std::uint64_t OfDecimal(mr::View format, const ArrowArray& array, std::int64_t at) {
    __extension__ using Wide = __int128;
    const mr::View from_scale = format.substr(format.find(',') + 1);
    const bool has_bits = from_scale.find(',') != mr::View::npos;
    const std::int64_t bits = has_bits ? NumberAfter(',', from_scale) : 128;
    Wide digits = bits < 128 ? IntegerAt(bits == 32 ? 'i' : 'l', array, at)
                             : ValueAt<Wide>(array, at * (bits / 128));
    std::int64_t scale = NumberAfter(',', format);
    for (; scale > 0 && digits % 10 == 0; --scale) digits /= 10;
    double divisor = 1;
    for (; scale > 0; --scale) divisor *= 10;
    return OfNumber(static_cast<double>(digits) / divisor);
  }

  // Dates, times and durations count in nanoseconds, modulo 2^64.
  static std::uint64_t OfTime(mr::View format, const ArrowArray& array, std::int64_t at) {
    if (format[1] == 'i') return kNothing;  // an interval, which no input format has
    constexpr std::uint64_t kUnitsNs[] = {1, 1'000, 1'000'000, 1'000'000'000, 86'400'000'000'000};
    const bool is_narrow = format == "tdD" || format == "tts" || format == "ttm";
    const auto count = static_cast<std::uint64_t>(IntegerAt(is_narrow ? 'i' : 'l', array, at));
    return MixHash(count * kUnitsNs[mr::View("numsD").find(format[2])], 2);
  }

  static double FromHalf(std::uint16_t bits) {
    const int exponent = bits >> 10 & 31, fraction = bits & 1023;
    double size = std::ldexp(fraction, -24);
    if (exponent > 0) size = std::ldexp(fraction + 1024, exponent - 25);
    if (exponent == 31) size = fraction == 0 ? INFINITY : NAN;
    return bits >> 15 != 0 ? -size : size;
  }

  static std::int64_t IntegerAt(char format, const ArrowArray& array, std::int64_t at) {
    if (format == 'c') return ValueAt<std::int8_t>(array, at);
    if (format == 'C') return ValueAt<std::uint8_t>(array, at);
    if (format == 's') return ValueAt<std::int16_t>(array, at);
    if (format == 'S') return ValueAt<std::uint16_t>(array, at);
    if (format == 'i') return ValueAt<std::int32_t>(array, at);
    if (format == 'I') return ValueAt<std::uint32_t>(array, at);
    return ValueAt<std::int64_t>(array, at);
  }

  template <class T>
  static T ValueAt(const ArrowArray& array, std::int64_t at) {
    return Load<T>(static_cast<const char*>(array.buffers[1]) + at * std::int64_t{sizeof(T)});
  }

  static bool BitAt(const void* bitmap, std::int64_t at) {
    return (static_cast<const std::uint8_t*>(bitmap)[at / 8] >> (at % 8) & 1) != 0;
  }

  // `format` must be NUL-terminated.
  static std::int64_t NumberAfter(char mark, mr::View format) {
    return std::strtol(&format[format.find(mark) + 1], nullptr, 10);
  }

  mr::JsonObject json_;
};

}  // namespace corpus
