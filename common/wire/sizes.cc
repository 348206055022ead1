#include "common/wire/sizes.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/base/logging.h"

namespace mr::wire {
namespace {

void AppendVarint(uint64_t value, std::string& out) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

// Accepts only the shortest form, so that equal lists have equal bytes.
bool TakeVarint(std::string_view& bytes, uint64_t& value) {
  value = 0;
  for (unsigned shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(bytes.front());
    bytes.remove_prefix(1);
    value |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return (byte != 0 || shift == 0) && (shift < 63 || byte == 1);
  }
  return false;
}

// Calls `take(value, how often)` for each run. False: the bytes are malformed.
template <class Take>
bool ForEachRun(std::string_view bytes, const Take& take) {
  for (bool after_zeros = false; !bytes.empty();) {
    uint64_t value = 0, more = 0;
    if (!TakeVarint(bytes, value)) return false;
    if (value == 0 && (after_zeros || !TakeVarint(bytes, more) || more >= Sizes::kMaxCount))
      return false;
    after_zeros = value == 0;
    take(value, 1 + more);
  }
  return true;
}

}  // namespace

Sizes::Sizes(const std::vector<uint64_t>& values) : count_(values.size()) {
  CHECK_LE(count_, kMaxCount) << "no reader would accept this list";
  for (auto next = values.begin(); next != values.end();) {
    const uint64_t value = *next++;
    AppendVarint(value, bytes_);
    if (value != 0) continue;
    const auto end = std::find_if(next, values.end(), [](uint64_t each) { return each != 0; });
    AppendVarint(static_cast<uint64_t>(end - next), bytes_);
    next = end;
  }
}

std::optional<Sizes> Sizes::FromBytes(std::string bytes) {
  Sizes sizes;
  const auto count = [&sizes](uint64_t /*value*/, size_t times) { sizes.count_ += times; };
  if (!ForEachRun(bytes, count) || sizes.count_ > kMaxCount) return std::nullopt;
  sizes.bytes_ = std::move(bytes);
  return sizes;
}

std::vector<uint64_t> Sizes::Values() const {
  std::vector<uint64_t> values(count_);
  size_t next = 0;
  ForEachRun(bytes_, [&](uint64_t value, size_t times) {
    values[next] = value;
    next += times;
  });
  return values;
}

}  // namespace mr::wire
