// Decides which parts of an input are sampled, and the weight of each sampled key. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/wire/key_sample.h"

namespace mr::submit {

// The defaults take a few milliseconds on a local disk.
struct SampleSize {
  uint64_t records = 32'768;         // about how many records are mapped
  uint64_t places = 64;              // the number of positions at which the input is read
  uint64_t place_bytes = 64u << 10;  // read at each position of an uncompressed file
  // The budget in stored bytes for files without random access. With 0, only their heads are
  // sampled; otherwise, at least one file is read to its end.
  uint64_t scan_bytes = 0;
};

struct WeightedKey {
  std::string key;
  double weight = 1;  // how many records of the whole map output it stands for
};

// Spreads probes over all bytes of the input. The job's seed determines where they are.
wire::SampleOrder PlanSample(const wire::JobSpec& spec, const SampleSize& size);

// All keys of the report, ascending.
std::vector<WeightedKey> WeighKeys(const wire::SampleOrder& order,
                                   const wire::SampleReport& report);

// ---- a total order

SampleSize SampleSizeFor(uint32_t reducers);
// A larger size if a sample of `size` has too few keys for each reduce, and the input has more.
std::optional<SampleSize> LargerSampleSize(SampleSize size, const std::vector<WeightedKey>& keys,
                                           uint32_t reducers);

// Returns reducers-1 ascending bounds at the quantiles of the ascending keys. They are distinct,
// unless the sample has too few distinct keys: repeated bounds leave their partitions empty.
std::vector<std::string> QuantileBounds(const std::vector<WeightedKey>& keys, uint32_t reducers);

}  // namespace mr::submit
