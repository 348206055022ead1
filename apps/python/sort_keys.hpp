// Sort keys: the bytes by which the engine groups, sorts and partitions. They must equal those of
// order() in millrace/_api/_keys.py, which also handles all other types.
#pragma once

#include <algorithm>
#include <bit>
#include <compare>
#include <string>

#include <mr/detail/calendar.hpp>
#include <mr/task.hpp>

#include "numbers.hpp"

namespace python {

constexpr std::uint64_t kSignBit = std::uint64_t{1} << 63;

// Returns floor(number - nearest) for a scale above 0. `fraction` gets the digits that remain.
[[gnu::noinline]] inline Int128 Difference(Value number, double nearest, std::string& fraction) {
  constexpr int kDigits = 200;  // the double nearest to 1e-38 has fewer
  Buffer text;
  AppendChars(text, nearest, std::chars_format::fixed, kDigits);
  std::string subtracted(text.bytes().substr(text.size() - kDigits));
  fraction = mr::detail::DecimalText(number.integer, number.scale);
  fraction.erase(0, fraction.size() - number.scale).resize(kDigits, '0');
  if (nearest < 0) fraction.swap(subtracted);
  int borrow = 0;
  for (int i = kDigits - 1; i >= 0; --i) {
    const int digit = fraction[i] - subtracted[i] - borrow;
    borrow = digit < 0 ? 1 : 0;
    fraction[i] = static_cast<char>('0' + digit + 10 * borrow);
  }
  fraction.erase(fraction.find_last_not_of('0') + 1);
  const Int128 whole = number.integer / mr::detail::PowerOfTen(number.scale);
  return whole - WholePart(nearest) - borrow;
}

// The nearest double, and then the number's text, or its difference from that double.
[[gnu::flatten, gnu::noinline]] inline void AppendNumberKey(Value number, Buffer& out) {
  const double nearest = NearestDouble(number) + 0.0;
  if (std::isnan(nearest)) return out.Append("o");
  const auto bits = std::bit_cast<std::uint64_t>(nearest);
  out.Append("n");
  AppendHex(nearest < 0 ? ~bits : bits | kSignBit, 16, out);
  if (number.tag == kInteger && IsExactInDouble(number.integer))
    return AppendChars(out, static_cast<std::int64_t>(number.integer));
  std::string fraction;
  const Int128 rest = number.tag == kReal ? 0
                      : number.scale == 0 ? number.integer - WholePart(nearest)
                                          : Difference(number, nearest, fraction);
  if (rest == 0 && fraction.empty()) {
    if (nearest != std::trunc(nearest)) return AppendRepr(nearest, out);
    return AppendChars(out, nearest, std::chars_format::fixed, 0);
  }
  const auto magnitude = mr::detail::Magnitude(rest);
  int size = 0;
  while (magnitude >> 8 * size != 0) ++size;
  out.Append(rest < 0 ? "!" : "~");
  AppendHex(rest < 0 ? ~size : size, 8, out);
  AppendHex(rest < 0 ? ~magnitude : magnitude, 2 * size, out);
  if (!fraction.empty()) out.Append(fraction);
}

[[gnu::noinline]] inline void AppendTimeKey(Value time, Buffer& out) {
  const char kind = time.data[1];
  Int128 nanos = time.integer * NanosPerTick(time.bytes());
  if (kind == 't' || kind == 'D') {
    out.Append(kind == 't' ? "z2" : "z3");
    return AppendNumberKey(Value::Integer(nanos), out);
  }
  const Int128 day = NanosPerTick("tdD");
  nanos += (kOrdinalOf1970 - 1) * day;
  if (nanos < 0 || nanos >= kOrdinalMax * day) {
    throw mr::Fatal(
        "a date or time is outside the years 1 to 9999, which Python cannot hold: filter it out, "
        "or cast its column to integers");
  }
  if (kind == 'd') {
    out.Append("y");
    mr::calendar::PutPadded(out.Extend(7), nanos / day + 1, 7);
    return;
  }
  out.Append(time.size > 4 ? "z1" : "z0");
  AppendNumberKey(Value::Integer(nanos / 1000), out);
  if (nanos % 1000 == 0) return;
  out.Append(".");
  mr::calendar::PutPadded(out.Extend(3), nanos % 1000, 3);
}

inline void AppendTextKey(View text, Buffer& out) {
  constexpr unsigned char kLastEscaped = 0x0a;
  unsigned char least = 0xff;
  for (const unsigned char c : text) least = std::min(least, c);  // the compiler vectorises it
  out.Append("s");
  if (least > kLastEscaped) return out.Append(text);
  for (const unsigned char c : text)
    c > kLastEscaped ? out.AppendBytesOf(c) : out.AppendBytesOf('\1', static_cast<char>(c + 0x10));
}

// Whether only Python can order a value that has this token.
inline bool LacksOrder(const Value& token) {
  const bool is_exact = token.tag == kInteger || token.tag == kDecimal;
  return token.tag > kList || (is_exact && mr::detail::Magnitude(token.integer) >= kDecimalEnd);
}

inline void AppendTokenKey(const Value& token, Buffer& out) {
  if (token.tag == kText) return AppendTextKey(token.bytes(), out);
  if (LacksOrder(token)) ThrowDamaged();
  if (token.is_number()) return AppendNumberKey(token, out);
  if (token.tag == kTime) return AppendTimeKey(token, out);
  if (token.is_sequence()) return out.Append(token.tag == kTuple ? "t" : "u");
  if (token.tag != kEnd) out.Append(token.tag == kNone ? "a" : "x");
  for (const unsigned char byte : token.bytes()) AppendHex(byte, 2, out);
}

// Appends the sort key of an encoded key. Returns what a record must have besides: the key, which
// tells 1 from True, or just kEnd if RestoreKey() can derive the key.
[[gnu::flatten, gnu::noinline]] inline View AppendSortKey(View key, Buffer& out) {
  if (key.starts_with(static_cast<char>(kOrdered))) {
    View items = FirstValue(key).bytes();
    out.Append(TakeValue(items).bytes());
    return items;
  }
  bool is_implied = true;
  int depth = 0;
  for (Reader reader(key); !reader.done();) {
    Value token = reader.Token();
    AppendTokenKey(token, out);
    if (token.is_sequence()) {
      is_implied &= ++depth == 1 && token.tag == kTuple;
      continue;
    }
    if (token.tag == kEnd) --depth;
    is_implied &= token.tag == kText || token.tag == kNone || token.tag == kEnd ||
                  (token.tag == kInteger && mr::detail::Magnitude(token.integer) >> 64 == 0);
    if (depth > 0) out.Append(depth == 1 ? View("\0", 1) : "\1\1");
  }
  static constexpr auto kImplied = static_cast<char>(kEnd);
  return is_implied ? View(&kImplied, 1) : key;
}

inline Int128 IntegerOfKey(View code) {
  const auto hex = [](View digits) {
    std::uint64_t number = 0;
    for (const unsigned char c : digits) number = number << 4 | (c % 16 + c / 64 * 9);
    return number;
  };
  const std::uint64_t bits = hex(code.substr(0, 16));
  const auto nearest = std::bit_cast<double>((bits & kSignBit) != 0 ? bits ^ kSignBit : ~bits);
  if (code.size() <= 16 || !(std::abs(nearest) <= 0x1p64)) ThrowDamaged();
  const auto whole = WholePart(nearest);
  if (code[16] != '~' && code[16] != '!') return whole;
  const View rest = code.substr(25, 4);  // after the sign and the size
  return whole + hex(rest) - (code[16] == '!' ? (1 << 4 * rest.size()) - 1 : 0);
}

[[gnu::flatten, gnu::noinline]] inline void RestoreScalar(View code, Buffer& out) {
  if (code.size() <= 1 && code != "s") return out.Put(kNone);
  const View rest = code.substr(1);
  if (code[0] == 'n') return out.Put(Value::Integer(IntegerOfKey(rest)));
  if (rest.find('\1') == View::npos) return out.Put(Value::String(kText, rest));
  std::string text;
  for (std::size_t i = 0; i < rest.size(); ++i)
    text += rest[i] == '\1' ? static_cast<char>(rest.at(++i) - 0x10) : rest[i];
  out.Put(Value::String(kText, text));
}

// The inverse of AppendSortKey(), whose result is at the beginning of `record`.
inline void RestoreKey(View code, View record, Buffer& out) {
  if (!record.starts_with(static_cast<char>(kEnd))) return out.Put(FirstValue(record));
  if (!code.starts_with('t')) return RestoreScalar(code, out);
  out.Put(kTuple);
  for (std::size_t at = 1, end = 0; (end = code.find('\0', at)) != View::npos; at = end + 1)
    RestoreScalar(code.substr(at, end - at), out);
  out.Put(kEnd);
}

// The beginning of a token's sort key that stands for its type. Empty for None and kEnd.
inline View TypeOfKey(View key) {
  if (key.starts_with('a')) return {};
  return key.starts_with('o') ? "n" : key.substr(0, key.starts_with('z') ? 2 : 1);
}

// As warn_of_mixed_types() in millrace/_api/_folds.py.
inline void WarnOfMixedTypes(View first_key, View second_key) {
  static constexpr mr::detail::codes::Code kMixedOrder{"MR3578", {}};
  const View first = TypeOfKey(first_key), second = TypeOfKey(second_key);
  if (first != second && !first.empty() && !second.empty()) mr::detail::Warn(kMixedOrder);
}

// Compares two encoded values as their sort keys would compare. Warns if their types decide.
inline std::partial_ordering CompareValues(View first, View second) {
  for (Reader of_first(first), of_second(second); !of_first.done();) {
    const Value a = of_first.Token(), b = of_second.Token();
    auto order = std::partial_ordering::unordered;
    if (a.tag == b.tag && a.scale == b.scale && (a.tag != kTime || a.bytes() == b.bytes()))
      order = a.tag == kReal ? a.real() <=> b.real() : a.integer <=> b.integer;
    if (std::is_eq(order)) order = a.bytes() <=> b.bytes();
    if (order == std::partial_ordering::unordered) {
      Buffer key_a, key_b;
      AppendTokenKey(a, key_a);
      AppendTokenKey(b, key_b);
      order = key_a.bytes() <=> key_b.bytes();
      WarnOfMixedTypes(key_a.bytes(), key_b.bytes());
    }
    if (std::is_neq(order)) return order;
  }
  return std::partial_ordering::equivalent;
}

}  // namespace python
