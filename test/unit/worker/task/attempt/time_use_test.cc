#include "worker/task/attempt/time_use.h"

#include <gtest/gtest.h>

namespace mr::worker {
namespace {

using std::chrono::microseconds;

// Blocked for 1 µs elsewhere, 2 on input, 4 on output, 8 on scratch, 16 on shuffle, 32 on tasks.
wire::TimeUse UseOfMap(const std::string& input, const std::string& output, uint32_t reducers,
                       int64_t process_cpu_us = 100) {
  WaitMeter::Times times{microseconds(100), microseconds(200)};
  for (size_t i = 0; i < times.blocked.size(); ++i) times.blocked[i] = microseconds(1 << i);
  wire::MapWork work;
  work.splits.emplace_back().file.path = input;
  wire::Assignment assignment;
  assignment.work = work;
  assignment.config.writing.output_dir = output;
  assignment.config.shuffle.reducers = reducers;
  return TimeUseOf(assignment, times, microseconds(process_cpu_us));
}

TEST(TimeUseOf, StoresCountAsNetwork) {
  EXPECT_EQ(UseOfMap("/in", "/out", 0), (wire::TimeUse{1, 100, 200, 2 + 4 + 8, 16, 32, 1}));
  EXPECT_EQ(UseOfMap("s3://b/in", "/out", 0).network_us, 2u + 16);
  EXPECT_EQ(UseOfMap("/in", "hdfs://h:1/out", 0).network_us, 4u + 16);
  EXPECT_EQ(UseOfMap("/in", "s3://b/out", 1).network_us, 16u) << "this map writes to scratch";
}

TEST(TimeUseOf, WaitingForOthersThatCompute_IsCpuTime) {
  EXPECT_EQ(UseOfMap("/in", "/out", 0, 102), (wire::TimeUse{1, 102, 200, 1 + 4 + 8, 16, 32, 0}));
  EXPECT_EQ(UseOfMap("/in", "/out", 0, 9000), (wire::TimeUse{1, 103, 200, 4 + 8, 16, 32, 0}))
      << "many threads do not make the attempt longer";
}

}  // namespace
}  // namespace mr::worker
