// Converts a long list into another one without holding both in memory.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace mr::submit {

// Calls take(T&&) for each item in order, and meanwhile returns their memory to the kernel.
template <class T, class Take>
void ConsumeEach(std::vector<T> items, const Take& take) {
  constexpr size_t kBatchItems = 8192;
  const auto page_bytes = static_cast<size_t>(::getpagesize());
  // Only the spare capacity at the end of a vector has no live objects.
  std::ranges::reverse(items);
  for (size_t taken = 1; !items.empty(); ++taken) {
    take(std::move(items.back()));
    items.pop_back();
    if (taken % kBatchItems != 0) continue;
    void* spare = items.data() + items.size();
    size_t bytes = kBatchItems * sizeof(T);
    if (std::align(page_bytes, page_bytes, spare, bytes) != nullptr)
      ::madvise(spare, bytes - bytes % page_bytes, MADV_DONTNEED);
  }
}

}  // namespace mr::submit
