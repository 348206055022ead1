#include "worker/map/map_memory.h"

#include <algorithm>

#include "worker/run/block_codec.h"

namespace mr::worker {
namespace {

// Memory needed besides the collector: the input's buffer and batch, the window, a run's blocks and
// compressor, and library code that an idle task has not touched yet.
constexpr uint64_t kFixedBytes = 3u << 20;
constexpr uint32_t kFanInMax = 128;  // bounds the number of open files

}  // namespace

MapMemory MapMemory::Of(uint64_t budget, uint64_t decoder) {
  MapMemory memory;
  const uint64_t others = std::min(budget, kFixedBytes + decoder);
  memory.collector_bytes = std::max(budget - others, budget / 4);
  memory.fan_in = static_cast<uint32_t>(
      std::clamp<uint64_t>(memory.collector_bytes / kCursorBytes, 2, kFanInMax));
  return memory;
}

}  // namespace mr::worker
