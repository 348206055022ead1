// The reducer that Hadoop calls "aggregate". The key "LongValueSum:apples" names a function and the
// key of the result.
#pragma once

#include <strings.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <system_error>
#include <vector>

#include <mr/mr.hpp>

namespace streaming {

// The number as Java prints it: "4.0", "0.001", "1.0E7", "2.5E-4".
inline std::string JavaDouble(double number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number < 0 ? "-Infinity" : "Infinity";
  const bool is_plain = number == 0 || (std::abs(number) >= 1e-3 && std::abs(number) < 1e7);
  char buffer[48];
  const auto format = is_plain ? std::chars_format::fixed : std::chars_format::scientific;
  const std::string text(buffer, std::to_chars(buffer, std::end(buffer), number, format).ptr);
  std::string digits = text.substr(0, text.find('e'));
  if (digits.find('.') == std::string::npos) digits += ".0";
  if (is_plain) return digits;
  return digits + "E" + std::to_string(std::stoi(text.substr(text.find('e') + 1)));
}

// Reduces the values of one key. Throws mr::Fatal for an unknown function, for a value that is not
// the number that the function needs, and for a sum that overflows.
class Aggregate {
 public:
  explicit Aggregate(mr::View key) : key_(key) {
    const std::string name = key_.substr(0, key_.find(':'));
    const auto* const found = std::find_if(std::begin(kNames), std::end(kNames), [&](auto* known) {
      return ::strcasecmp(known, name.c_str()) == 0;
    });
    if (found == std::end(kNames) || name.size() == key_.size()) {
      std::string known;
      for (const char* const each : kNames) known.append(" ").append(each) += ':';
      Refuse("the mapper must begin each key with one of" + known);
    }
    function_ = static_cast<Function>(found - std::begin(kNames));
  }

  mr::View result_key() const { return mr::View(key_).substr(key_.find(':') + 1); }

  void Add(mr::View value) {
    switch (function_) {
      case kLongSum:
        AddTo(integer_, Parse<std::int64_t>(value));
        break;
      case kLongMax:
      case kLongMin: {
        const auto number = Parse<std::int64_t>(value);
        if (is_first_ || (number > integer_) == (function_ == kLongMax)) integer_ = number;
        break;
      }
      case kStringMax:
      case kStringMin:
        if (is_first_ || (value > text_) == (function_ == kStringMax)) text_ = value;
        break;
      case kDoubleSum:
        value.remove_prefix(std::min(value.find_first_not_of(" \t"), value.size()));
        real_ += Parse<double>(value.substr(0, value.find_last_not_of(" \t") + 1));
        break;
      case kUniqueCount:
        counts_.try_emplace(std::string(value));
        break;
      case kHistogram: {  // of "ITEM", or of "ITEM<tab>COUNT"
        const std::size_t tab = value.rfind('\t');
        AddTo(counts_[std::string(value.substr(0, tab))],
              tab == mr::View::npos ? 1 : Parse<std::int64_t>(value.substr(tab + 1)));
        break;
      }
    }
    is_first_ = false;
  }

  // Add() must have been called.
  std::string Result() const {
    if (function_ == kStringMax || function_ == kStringMin) return text_;
    if (function_ == kDoubleSum) return JavaDouble(real_);
    if (function_ == kUniqueCount) return std::to_string(counts_.size());
    return function_ == kHistogram ? Histogram() : std::to_string(integer_);
  }

 private:
  enum Function {  // in the order of kNames
    kLongSum,
    kLongMax,
    kLongMin,
    kStringMax,
    kStringMin,
    kDoubleSum,
    kUniqueCount,
    kHistogram,
  };
  static constexpr const char* kNames[] = {"LongValueSum",   "LongValueMax",   "LongValueMin",
                                           "StringValueMax", "StringValueMin", "DoubleValueSum",
                                           "UniqValueCount", "ValueHistogram"};

  [[noreturn]] void Refuse(const std::string& why) const {
    throw mr::Fatal("aggregate, at the key " + mr::detail::Quote(key_) + ": " + why);
  }
  template <class T>
  T Parse(mr::View text) const {
    T number{};
    const char* const end = text.data() + text.size();
    const bool has_plus = text.starts_with('+') && !text.starts_with("+-");
    const auto [at, error] = std::from_chars(text.data() + (has_plus ? 1 : 0), end, number);
    if (error != std::errc() || at != end)
      Refuse("the value " + mr::detail::Quote(text) + " is not a number of that type");
    return number;
  }
  void AddTo(std::int64_t& sum, std::int64_t number) const {
    if (__builtin_add_overflow(sum, number, &sum))
      Refuse("the sum does not fit into 64 bits; use DoubleValueSum");
  }
  // The number of items, and the minimum, median, maximum, mean and standard deviation of counts.
  std::string Histogram() const {
    std::vector<std::int64_t> counts;
    std::int64_t total = 0;
    for (const auto& [item, count] : counts_) {
      counts.push_back(count);
      AddTo(total, count);
    }
    std::sort(counts.begin(), counts.end());
    const auto items = static_cast<double>(counts.size());
    const double mean = static_cast<double>(total) / items;
    double squares = 0;
    for (const std::int64_t count : counts) {
      const double distance = static_cast<double>(count) - mean;
      squares += distance * distance;
    }
    std::string text = std::to_string(counts.size());
    for (const std::int64_t count : {counts.front(), counts[counts.size() / 2], counts.back()})
      text.append("\t").append(std::to_string(count));
    return text + "\t" + JavaDouble(mean) + "\t" + JavaDouble(std::sqrt(squares / items));
  }

  const std::string key_;
  Function function_ = kLongSum;
  bool is_first_ = true;
  std::int64_t integer_ = 0;
  double real_ = 0;
  std::string text_;
  std::map<std::string, std::int64_t> counts_;
};

}  // namespace streaming
