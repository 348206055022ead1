// The files through which mrsubmit gives work to `mrtask sample` and gets the result. Both programs
// come from the same release.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/wire/job.h"

namespace mr::wire {

// Reading the beginning of a compressed file or of a row group costs about this many stored bytes.
inline constexpr uint64_t kProbeCostBytes = 512u << 10;
// The read limit of a head probe. The rest of kProbeCostBytes allows for a decoder's read-ahead.
inline constexpr uint64_t kProbeHeadBytes = kProbeCostBytes / 2;

// A part of the input whose records are sampled evenly.
struct SampleProbe {
  Split split;
  uint64_t stands_for_bytes = 0;  // the stored input bytes that this probe represents
  uint64_t records = 0;           // the minimum to map, if the split has that many
  // For a file without random access: whether all of it is read, or only its head.
  bool is_scan = false;
  bool is_head = false;
  // If the file turns out to be Parquet, this many row groups and bytes may be read.
  uint64_t places = 1;
  uint64_t scan_bytes = 0;
  MR_FIELDS(SampleProbe, split, stands_for_bytes, records, is_scan, is_head, places, scan_bytes)
};

struct SampleOrder {
  JobConfig config;
  std::vector<SampleProbe> probes;  // the probes of one file are adjacent
  uint64_t key_bytes = 0;           // size limit of all keys, divided in proportion to `records`
  MR_FIELDS(SampleOrder, config, probes, key_bytes)
};

// Sampled keys that all have the same weight.
struct ProbeKeys {
  uint64_t probe = 0;    // index in SampleOrder::probes; probes.size() for keys from finish()
  uint64_t records = 0;  // how many map output records the keys represent in total
  std::string keys;      // concatenated
  std::vector<uint32_t> key_sizes;
  MR_FIELDS(ProbeKeys, probe, records, keys, key_sizes)
};

struct SampleReport {
  std::vector<ProbeKeys> groups;  // none is empty
  MR_FIELDS(SampleReport, groups)
};

// While it works, `mrtask sample` prints lines with a number that grows from 0 to this.
inline constexpr uint32_t kSampleDone = 1000;

}  // namespace mr::wire
