#include "common/base/clock.h"

#include <algorithm>
#include <cstdio>
#include <ctime>

namespace mr {

Now SystemClock::Read() const {
  const auto unix_now = std::chrono::system_clock::now().time_since_epoch();
  return Now{std::chrono::time_point_cast<Duration>(std::chrono::steady_clock::now()),
             ToMs(unix_now)};
}

std::string FormatUtc(int64_t unix_ms) {
  const std::time_t seconds = unix_ms / 1000;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  char text[40];
  const size_t length = std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts);
  std::snprintf(text + length, sizeof text - length, ".%03dZ", static_cast<int>(unix_ms % 1000));
  return text;
}

std::optional<int64_t> ParseUtc(std::string_view text) {
  constexpr std::string_view kForm = "0000-00-00T00:00:00.000Z";  // 0: a digit
  constexpr size_t kSeconds = 19;                                 // their end
  std::string whole(text);
  if (text.size() == kSeconds + 1) whole.insert(kSeconds, ".000");
  const bool fits =
      std::equal(whole.begin(), whole.end(), kForm.begin(), kForm.end(),
                 [](char c, char form) { return form == '0' ? c >= '0' && c <= '9' : c == form; });
  if (!fits) return std::nullopt;
  const auto number = [&whole](size_t begin, size_t size) {
    return std::stoi(whole.substr(begin, size));
  };
  const std::chrono::year_month_day date{std::chrono::year(number(0, 4)),
                                         std::chrono::month(static_cast<unsigned>(number(5, 2))),
                                         std::chrono::day(static_cast<unsigned>(number(8, 2)))};
  const int hour = number(11, 2), minute = number(14, 2), second = number(17, 2);
  if (!date.ok() || hour > 23 || minute > 59 || second > 59) return std::nullopt;
  const std::chrono::milliseconds time = std::chrono::sys_days(date).time_since_epoch() +
                                         std::chrono::hours(hour) + std::chrono::minutes(minute) +
                                         std::chrono::seconds(second) +
                                         std::chrono::milliseconds(number(20, 3));
  return time.count();
}

std::string FormatLocalTime(int64_t unix_ms) {
  const std::time_t seconds = unix_ms / 1000;
  std::tm parts{};
  localtime_r(&seconds, &parts);
  char text[16];
  std::strftime(text, sizeof text, "%H:%M:%S", &parts);
  return text;
}

}  // namespace mr
