// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// mr::Date and mr::Timestamp: members of rows, keys and values. Both use the Gregorian calendar and
// UTC. Constructors throw BadRecord for a malformed text, or a day that does not exist.
#pragma once

#include <compare>
#include <cstdint>
#include <cstdio>
#include <string>

#include <mr/codec.hpp>
#include <mr/text.hpp>

namespace mr {

namespace detail {

inline constexpr std::int64_t kMicrosPerSecond = 1'000'000;
inline constexpr std::int64_t kMicrosPerDay = 86'400 * kMicrosPerSecond;

// Rounds down, also below zero. `by` is positive.
constexpr std::int64_t FloorDivide(std::int64_t n, std::int64_t by) {
  return n / by - (n % by < 0 ? 1 : 0);
}

// Days from 1970-01-01 to the first day of a month. Month 13 is January of the next year.
constexpr std::int64_t DaysToMonth(std::int64_t year, int month) {
  // A year that begins in March ends with its leap day, and every five months have 153 days.
  const std::int64_t y = month <= 2 ? year - 1 : year;
  const std::int64_t leap_days = FloorDivide(y, 4) - FloorDivide(y, 100) + FloorDivide(y, 400);
  return 365 * y + leap_days + (153 * ((month + 9) % 12) + 2) / 5 - 719'468;
}

// Reads a date or a time from left to right. After a mistake, ok() is false for good.
class TimeScanner {
 public:
  constexpr explicit TimeScanner(View text) : rest_(text) {}
  constexpr bool ok() const { return ok_; }
  constexpr bool done() const { return rest_.empty(); }
  constexpr bool at_digit() const { return !done() && rest_[0] >= '0' && rest_[0] <= '9'; }
  constexpr void Require(bool condition) { ok_ = ok_ && condition; }
  constexpr bool Take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  constexpr int Number(int digits, int most) {
    int number = 0;
    for (int i = 0; i < digits; ++i) {
      Require(at_digit());
      if (!ok_) return 0;
      number = number * 10 + (rest_[0] - '0');
      rest_.remove_prefix(1);
    }
    Require(number <= most);
    return number;
  }
  // YYYY-MM-DD, as days since 1970. The year may have a sign, and more digits.
  constexpr std::int64_t Days() {
    const bool is_negative = !Take('+') && Take('-');
    std::int64_t year = Number(4, 9999);
    for (int i = 0; i < 3 && at_digit(); ++i) year = year * 10 + Number(1, 9);
    Require(Take('-'));
    const int month = Number(2, 12);
    Require(Take('-'));
    return DaysOf(is_negative ? -year : year, month, Number(2, 31));
  }
  constexpr std::int64_t DaysOf(std::int64_t year, int month, int day) {
    Require(month >= 1 && month <= 12 && day >= 1);
    if (!ok_) return 0;
    const std::int64_t days = DaysToMonth(year, month) + day - 1;
    Require(days < DaysToMonth(year, month + 1) && days >= INT32_MIN && days <= INT32_MAX);
    return days;
  }

 private:
  View rest_;
  bool ok_ = true;
};

}  // namespace detail

struct Date {
  std::int32_t days = 0;  // since 1970-01-01

  Date() = default;
  constexpr explicit Date(std::int32_t days_since_1970) : days(days_since_1970) {}
  constexpr Date(int the_year, int the_month, int the_day) {
    detail::TimeScanner scanner({});
    days = static_cast<std::int32_t>(scanner.DaysOf(the_year, the_month, the_day));
    if (!scanner.ok()) detail::NotA("a date", Text(the_year, the_month, the_day), false);
  }
  // "1998-09-02"
  constexpr explicit Date(View the_text) {
    detail::TimeScanner scanner(the_text);
    days = static_cast<std::int32_t>(scanner.Days());
    if (!scanner.ok() || !scanner.done())
      detail::NotA("a date such as 2026-01-31", the_text, false);
  }

  constexpr int year() const {
    // 400 years have 146,097 days, so this is wrong by at most one.
    std::int64_t y = 1970 + detail::FloorDivide(std::int64_t{days} * 400, 146'097);
    if (days < detail::DaysToMonth(y, 1)) --y;
    if (days >= detail::DaysToMonth(y + 1, 1)) ++y;
    return static_cast<int>(y);
  }
  constexpr int month() const {  // from 1
    const int y = year();
    const int m = 1 + static_cast<int>((days - detail::DaysToMonth(y, 1)) / 31);
    return days >= detail::DaysToMonth(y, m + 1) ? m + 1 : m;
  }
  constexpr int day() const {  // from 1
    return static_cast<int>(days - detail::DaysToMonth(year(), month())) + 1;
  }
  std::string text() const { return Text(year(), month(), day()); }
  friend constexpr auto operator<=>(const Date&, const Date&) = default;

 private:
  static std::string Text(long long y, int m, int d) {
    char bytes[64];
    std::snprintf(bytes, sizeof bytes, "%s%04lld-%02d-%02d",
                  y < 0      ? "-"
                  : y > 9999 ? "+"
                             : "",
                  y < 0 ? -y : y, m, d);
    return bytes;
  }
};

struct Timestamp {
  std::int64_t micros = 0;  // since 1970-01-01T00:00:00Z, without leap seconds

  Timestamp() = default;
  constexpr explicit Timestamp(std::int64_t micros_since_1970) : micros(micros_since_1970) {}
  // The beginning of that day.
  constexpr explicit Timestamp(Date the_date) {
    if (__builtin_mul_overflow(the_date.days, detail::kMicrosPerDay, &micros))
      detail::NotA("a timestamp", the_date.text(), true);
  }
  // "2026-01-31T12:00:00.25+01:00" (RFC 3339). A space may stand for the T, and a time without a
  // zone is in UTC. Digits after the microseconds are dropped.
  constexpr explicit Timestamp(View the_text) {
    detail::TimeScanner scanner(the_text);
    const std::int64_t days = scanner.Days();
    scanner.Require(scanner.Take('T') || scanner.Take('t') || scanner.Take(' '));
    std::int64_t minutes = Minutes(scanner);
    scanner.Require(scanner.Take(':'));
    std::int64_t rest = scanner.Number(2, 60) * detail::kMicrosPerSecond;
    if (scanner.Take('.')) {
      std::int64_t unit = detail::kMicrosPerSecond;
      do {
        unit /= 10;
        rest += scanner.Number(1, 9) * unit;
      } while (scanner.ok() && scanner.at_digit());
    }
    if (scanner.Take('+')) {
      minutes -= Minutes(scanner);
    } else if (scanner.Take('-')) {
      minutes += Minutes(scanner);
    } else if (!scanner.Take('Z')) {
      scanner.Take('z');
    }
    if (!scanner.ok() || !scanner.done())
      detail::NotA("a timestamp such as 2026-01-31T12:00:00Z", the_text, false);
    const __int128_t all =
        (__int128_t{days} * 24 * 60 + minutes) * 60 * detail::kMicrosPerSecond + rest;
    if (all < INT64_MIN || all > INT64_MAX) detail::NotA("a timestamp", the_text, true);
    micros = static_cast<std::int64_t>(all);
  }

  constexpr Date date() const {
    return Date(static_cast<std::int32_t>(detail::FloorDivide(micros, detail::kMicrosPerDay)));
  }
  // "2026-01-31T11:00:00.250Z", with 0, 3 or 6 digits after the seconds.
  std::string text() const {
    const std::int64_t of_day =
        (micros % detail::kMicrosPerDay + detail::kMicrosPerDay) % detail::kMicrosPerDay;
    const auto second = static_cast<int>(of_day / detail::kMicrosPerSecond);
    const auto fraction = static_cast<int>(of_day % detail::kMicrosPerSecond);
    char bytes[64];
    std::snprintf(bytes, sizeof bytes, "T%02d:%02d:%02d.%06d", second / 3600, second / 60 % 60,
                  second % 60, fraction);
    return date()
        .text()
        .append(bytes, fraction == 0          ? 9
                       : fraction % 1000 == 0 ? 13
                                              : 16)
        .append("Z");
  }
  friend constexpr auto operator<=>(const Timestamp&, const Timestamp&) = default;

 private:
  // HH:MM
  static constexpr int Minutes(detail::TimeScanner& scanner) {
    const int hours = scanner.Number(2, 23);
    scanner.Require(scanner.Take(':'));
    return 60 * hours + scanner.Number(2, 59);
  }
};

namespace detail {

template <>
inline constexpr bool kColumnValue<Date> = true;
template <>
inline constexpr bool kColumnValue<Timestamp> = true;

// Encodes a T like the signed integer in its member.
template <class T, class I, I T::*kMember>
struct CountCodec {
  using Standard = T;
  static std::size_t size(T, bool) { return sizeof(I); }
  static char* put(char* to, T v, bool last) { return Codec<I>::put(to, v.*kMember, last); }
  static T get(const char*& from, const char* end, bool last, Arena& arena) {
    return T(Codec<I>::get(from, end, last, arena));
  }
};

}  // namespace detail

template <>
struct Codec<Date> : detail::CountCodec<Date, std::int32_t, &Date::days> {
  static const char* name() { return "date"; }
};
template <>
struct Codec<Timestamp> : detail::CountCodec<Timestamp, std::int64_t, &Timestamp::micros> {
  static const char* name() { return "timestamp"; }
};

}  // namespace mr
