// The values of counters, as people and programs see them. Pure.
//
// The engine stores and adds only integers. A counter of doubles (mr::RealCounter) is a fixed-point
// number whose digits are integer counters beside the counter's own name:
//
//   NAME                  an integer that is part of the sum; usually 0
//   NAME~real~00 … 67     digit i counts units of 2^(32 i - 1074); it may be negative or above 2^32
//   NAME~real~68, 69      how often +infinity and -infinity were added; a NaN counts as both
//
// So the sums of tasks, or of jobs, are added name by name, exactly and in any order. The result is
// rounded only once, to be shown. Plugins contain this layout (<mr/real_counter.hpp>), so it must
// never change.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>

namespace mr {

using StoredCounters = std::map<std::string, int64_t>;  // the same type as wire::Counters
using CounterValue = std::variant<int64_t, double>;
using CounterValues = std::map<std::string, CounterValue>;

// One value for each counter. A double is the nearest to the exact sum, or infinite if the sum is
// too large. It is NaN if a NaN or both infinities were added.
CounterValues ValuesOfCounters(const StoredCounters& counters);
// The value of one counter; 0 if it was never counted.
CounterValue ValueOfCounter(const StoredCounters& counters, const std::string& name);
// One of the engine's counts; 0 if it is missing or negative.
uint64_t CountIn(const StoredCounters& counters, const std::string& name);

// "-12", "0.1", "1e-09", "inf", "-inf", "nan": the shortest text that reads back as the value.
std::string CounterText(const CounterValue& value);
bool IsZero(const CounterValue& value);

// Whether `name` is a digit of one of `counters`. Digits do not count toward the limit on counters.
bool IsCounterDigit(std::string_view name, const StoredCounters& counters);

// The exact sum of each counter of doubles as a hexadecimal number of any length, such as
// "-0x1a2b3c4d5e6f7a8b9p-82", or "inf", "-inf" or "nan". Equal sums have equal texts.
std::map<std::string, std::string> ExactCounterTexts(const StoredCounters& counters);
// Stores a text from ExactCounterTexts as the new counter `name`. Returns false if it is malformed.
bool SetExactCounter(const std::string& name, std::string_view text, StoredCounters& counters);

}  // namespace mr
