// Time as the engine sees it. Only shells read a clock; cores receive the time with each event.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace mr {

using Duration = std::chrono::nanoseconds;
// Monotonic, for intervals and deadlines. It has no relation to the date.
using Time = std::chrono::time_point<std::chrono::steady_clock, Duration>;

constexpr int64_t ToMs(Duration duration) { return duration / std::chrono::milliseconds(1); }

// The time that a core receives with every event.
struct Now {
  Time mono;            // for deadlines
  int64_t unix_ms = 0;  // for people: shown and recorded, never compared
};

// Thread-safe.
class Clock {
 public:
  virtual ~Clock() = default;
  virtual Now Read() const = 0;
};

class SystemClock final : public Clock {
 public:
  Now Read() const override;
};

// RFC 3339 in UTC with milliseconds, as JSON carries it: 2025-11-23T09:14:10.123Z.
std::string FormatUtc(int64_t unix_ms);
// Reads such a time back; the milliseconds may be missing. None for any other text.
std::optional<int64_t> ParseUtc(std::string_view text);
// Local time of day for progress lines: 09:14:10.
std::string FormatLocalTime(int64_t unix_ms);

}  // namespace mr
