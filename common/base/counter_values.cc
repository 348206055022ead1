#include "common/base/counter_values.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdlib>
#include <optional>

#include "common/base/counter_groups.h"
#include "common/base/strings.h"

namespace mr {
namespace {

constexpr std::string_view kDigitMark = "~real~";
constexpr size_t kPlusInfinityDigit = 68;
constexpr size_t kMinusInfinityDigit = 69;
constexpr int kLowestCounterExponent = -1074;
constexpr size_t kHexPerCounterDigit = 8;

struct CounterDigit {
  std::string_view counter;
  size_t index = 0;
};

std::optional<CounterDigit> ParseCounterDigit(std::string_view name,
                                              const StoredCounters& counters) {
  const size_t suffix_bytes = kDigitMark.size() + 2;
  if (name.size() <= suffix_bytes) return std::nullopt;
  CounterDigit digit{name.substr(0, name.size() - suffix_bytes)};
  // The mark must be the first one, because digits have no digits.
  const bool is_digit = name.find(kDigitMark) == digit.counter.size() &&
                        ParseWhole(name.substr(name.size() - 2), digit.index) &&
                        digit.index <= kMinusInfinityDigit &&
                        counters.contains(std::string(digit.counter));
  return is_digit ? std::optional(digit) : std::nullopt;
}

std::string CounterDigitName(const std::string& counter, size_t index) {
  return StrCat(counter, kDigitMark, index / 10, index % 10);
}

// If no infinity was added, the elements that count infinities hold the carries of the top digits.
using CounterDigits = std::array<__int128, kMinusInfinityDigit + 2>;

// Brings all digits but the last one, which keeps the sign, into [0, 2^32).
void CarryCounterDigits(CounterDigits& digits) {
  for (size_t i = 0; i + 1 < digits.size(); ++i) {
    digits[i + 1] += digits[i] >> 32;
    digits[i] &= 0xffffffff;
  }
}

std::string ExactTextOfDigits(CounterDigits digits, int64_t integer) {
  const bool plus = digits[kPlusInfinityDigit] != 0, minus = digits[kMinusInfinityDigit] != 0;
  if (plus || minus) return !minus ? "inf" : !plus ? "-inf" : "nan";
  constexpr int kBitOfOne = -kLowestCounterExponent;
  digits[kBitOfOne / 32] += static_cast<__int128>(integer) * (1 << (kBitOfOne % 32));
  CarryCounterDigits(digits);
  const bool negative = digits.back() < 0;
  if (negative) {
    for (__int128& digit : digits) digit = -digit;
    CarryCounterDigits(digits);
  }
  size_t low = 0;
  while (low < digits.size() && digits[low] == 0) ++low;
  if (low == digits.size()) return "0x0p-18";  // exponents are those of digits
  std::string hex;
  for (size_t i = digits.size(); i-- > low;)
    hex += ToHex64(static_cast<uint64_t>(digits[i])).substr(kHexPerCounterDigit);
  return StrCat(negative ? "-0x" : "0x", hex.substr(hex.find_first_not_of('0')), "p",
                kLowestCounterExponent + 32 * static_cast<int>(low));
}

}  // namespace

CounterValues ValuesOfCounters(const StoredCounters& counters) {
  if (HasCounterMarks(counters)) return ValuesOfCounters(SeparateCounters(counters, counters));
  CounterValues values;
  for (const auto& [name, value] : counters) {
    if (!IsCounterDigit(name, counters)) values.emplace_hint(values.end(), name, value);
  }
  if (values.size() == counters.size()) return values;
  // strtod rounds a hexadecimal number of any length correctly.
  for (const auto& [name, text] : ExactCounterTexts(counters))
    values[name] = std::strtod(text.c_str(), nullptr);
  return values;
}

CounterValue ValueOfCounter(const StoredCounters& counters, const std::string& name) {
  const CounterValues values = ValuesOfCounters(counters);
  const auto found = values.find(name);
  return found == values.end() ? CounterValue(int64_t{0}) : found->second;
}

uint64_t CountIn(const StoredCounters& counters, const std::string& name) {
  const auto found = counters.find(name);
  return found == counters.end() || found->second < 0 ? 0 : static_cast<uint64_t>(found->second);
}

std::string CounterText(const CounterValue& value) {
  char text[32];
  const auto print = [&text](auto number) {
    return std::string(text, std::to_chars(text, text + sizeof text, number).ptr);
  };
  return std::visit(print, value);
}

bool IsZero(const CounterValue& value) {
  return std::visit([](auto number) { return number == 0; }, value);
}

bool IsCounterDigit(std::string_view name, const StoredCounters& counters) {
  return ParseCounterDigit(name, counters).has_value();
}

std::map<std::string, std::string> ExactCounterTexts(const StoredCounters& counters) {
  if (HasCounterMarks(counters)) return ExactCounterTexts(SeparateCounters(counters, counters));
  std::map<std::string, CounterDigits> sums;
  for (const auto& [name, value] : counters) {
    if (const auto digit = ParseCounterDigit(name, counters))
      sums[std::string(digit->counter)][digit->index] = value;
  }
  std::map<std::string, std::string> texts;
  for (const auto& [name, digits] : sums)
    texts[name] = ExactTextOfDigits(digits, counters.at(name));
  return texts;
}

bool SetExactCounter(const std::string& name, std::string_view text, StoredCounters& counters) {
  counters[name] = 0;
  if (text == "inf" || text == "nan") counters[CounterDigitName(name, kPlusInfinityDigit)] = 1;
  if (text == "-inf" || text == "nan") counters[CounterDigitName(name, kMinusInfinityDigit)] = 1;
  if (text == "inf" || text == "-inf" || text == "nan") return true;
  const int64_t sign = text.starts_with('-') ? -1 : 1;
  if (sign < 0) text.remove_prefix(1);
  const size_t end = text.find('p');
  int exponent = 0;
  if (!text.starts_with("0x") || end == std::string_view::npos || end == 2 ||
      !ParseWhole(text.substr(end + 1), exponent))
    return false;
  const int64_t bit = int64_t{exponent} - kLowestCounterExponent;
  if (bit < 0 || bit % 32 != 0) return false;
  auto index = static_cast<size_t>(bit / 32);
  for (std::string_view hex = text.substr(2, end - 2); !hex.empty(); ++index) {
    const size_t begin = hex.size() - std::min(hex.size(), kHexPerCounterDigit);
    uint32_t digit = 0;
    if (index >= kPlusInfinityDigit || !ParseWhole(hex.substr(begin), digit, 16)) return false;
    counters[CounterDigitName(name, index)] = sign * digit;
    hex = hex.substr(0, begin);
  }
  return true;
}

}  // namespace mr
