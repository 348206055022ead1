// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Counts how often each value occurs in a group, within a share of --task-memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include <mr/detail/sorted_values.hpp>
#include <mr/key_parts.hpp>
#include <mr/order.hpp>

namespace mr::detail {

template <class V>
class ValueCounts {
 public:
  void Add(const V& value, std::size_t encoded_bytes) {
    if (counts_[Own(value)]++ > 0) return;
    bytes_ += kNodeBytes + sizeof(Owned<V>) + kHeapBytesPerEncoded * encoded_bytes;
    if (bytes_ > limit_bytes_) [[unlikely]]
      Spill();
  }

  // Calls put(value, count) for each different value, least first. Call it only once.
  void Each(auto put) {
    if (!spilled_) {
      for (const auto& [value, count] : counts_) put(value, count);
      return;
    }
    Spill();
    std::string last;  // the first entry of the value that `total` counts
    std::uint64_t total = 0;
    const auto put_last = [&] {
      Arena arena;
      put(decode<Entry>(last, arena).first, std::exchange(total, 0));
    };
    spilled_->Each([&](const std::string& entry) {
      const std::size_t value_bytes = entry.size() - sizeof total;
      if (total > 0 && !last.starts_with(View(entry.data(), value_bytes))) put_last();
      if (total == 0) last = entry;
      const char* count = entry.data() + value_bytes;
      total += GetBits<std::uint64_t>(count, count + sizeof total);
    });
    put_last();
  }

 private:
  // Encoded entries sort by their values, and no encoded value is a prefix of another one.
  using Entry = std::pair<V, std::uint64_t>;
  using Spilled = SortedValues<std::string, InOrder<std::string>, /*kDropsRepeats=*/false>;
  static constexpr std::size_t kNodeBytes = 64, kHeapBytesPerEncoded = 2;

  [[gnu::noinline]] void Spill() {
    if (!spilled_) spilled_ = std::make_unique<Spilled>();
    for (const auto& entry : std::exchange(counts_, {})) spilled_->Add(EncodeAs<Entry>(entry));
    bytes_ = 0;
  }

  std::map<Owned<V>, std::uint64_t, InOrder<V>> counts_;
  std::size_t bytes_ = 0;
  const std::size_t limit_bytes_ = GroupMemoryBytes();
  std::unique_ptr<Spilled> spilled_;
};

}  // namespace mr::detail
