// Runs a job with the SDK's test host (mr/test/host.hpp) and keeps the black box informed, so that
// a death of this process can be explained.
#pragma once

#include <cstdint>
#include <mr/test/laws.hpp>
#include <string>
#include <vector>

#include "common/wire/law_check.h"
#include "worker/userjob/black_box.h"

namespace mr::worker {

inline constexpr uint64_t kLawMemoryBytes = 4ull << 30;  // of the process that runs the job

struct LawJob {
  const mr_job_def& def;
  const wire::JobConfig& config;
  std::string scratch_dir;  // exists
  std::string program;      // mrtask, which finds out where exceptions were thrown; empty: do not
};

// The finding that user code has broken the test host or ended its process.
wire::LawFinding CrashFinding(uint64_t seed, wire::Failure failure);

// Checks the laws with `rounds` seeds, starting at `first_seed`. Returns an encoded LawReport that
// has a finding, or is empty. The box's records_done counts the completed rounds.
std::string CheckLaws(const LawJob& job, const std::vector<test::Input>& inputs,
                      uint64_t first_seed, uint32_t rounds, BlackBox& box);

// Runs the job once. Returns 'T' and the sorted lines of its output, or if it fails, 'F' and an
// encoded LawReport.
std::string RunOnce(const LawJob& job, const std::vector<test::Input>& inputs, BlackBox& box);

}  // namespace mr::worker
