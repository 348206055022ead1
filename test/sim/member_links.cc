#include "test/sim/member_links.h"

#include <algorithm>

namespace mr::sim {
namespace {

constexpr Duration kLongestQueue = std::chrono::seconds(5);

}  // namespace

bool MemberLinks::JoinOne() {
  if (cut_.empty()) return false;
  cut_.erase(cut_.begin());
  return true;
}

void MemberLinks::Throttle(uint64_t from, uint64_t to, uint64_t bytes_per_second) {
  slow_[{from, to}].bytes_per_second = bytes_per_second;
}

std::optional<Duration> MemberLinks::Send(uint64_t from, uint64_t to, size_t bytes, Time now) {
  if (IsCut(from, to)) return std::nullopt;
  const auto found = slow_.find({from, to});
  if (found == slow_.end()) return Duration::zero();

  Slow& link = found->second;
  if (link.busy_until > now + kLongestQueue) return std::nullopt;
  const std::chrono::microseconds takes(bytes * 1'000'000 / link.bytes_per_second);
  link.busy_until = std::max(link.busy_until, now) + takes;
  return link.busy_until - now;
}

}  // namespace mr::sim
