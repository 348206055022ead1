// Compares the default sizes with a grid of --split-size and -r, in virtual time. The rules, the
// plan of the splits and the order of the tasks are the real ones; the cost of a task is modelled.
#include "submit/request/sizing.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <iostream>
#include <queue>
#include <vector>

#include "common/base/strings.h"
#include "coordinator/core/live/job_run.h"
#include "coordinator/core/state/split_planner.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::sim {
namespace {

using coordinator::TaskPool;

constexpr uint64_t kKiB = 1u << 10, kMiB = 1u << 20, kGiB = 1u << 30, kTiB = uint64_t{1} << 40;

// Measured with terasort on one slot, by varying the numbers of maps and reduces.
constexpr double kTaskSeconds = 0.005;
constexpr double kSegmentSeconds = 25e-6;  // once for the map, and once for the reduce
constexpr double kReduceSecondsPerMB = 0.005;

// A job whose map output is as large as its input, such as a sort.
struct Workload {
  std::vector<wire::InputFile> inputs;
  uint32_t slots = 1;
  double map_seconds_per_mb = 0;

  uint64_t bytes() const {
    uint64_t sum = 0;
    for (const wire::InputFile& file : inputs) sum += file.size_bytes;
    return sum;
  }
  double megabytes() const { return static_cast<double>(bytes()) / 1e6; }
};

wire::InputFile InputOf(uint64_t bytes, wire::Compression compression = wire::Compression::kNone) {
  return {"/in", "", bytes, 1, compression};
}

// When the last task ends, if each free slot gets the pool's next task.
double RunMaps(TaskPool& pool, uint32_t slots, const std::function<double(uint32_t)>& seconds_of) {
  std::priority_queue<double, std::vector<double>, std::greater<>> free_at;
  for (uint32_t slot = 0; slot < slots; ++slot) free_at.push(0);
  double end = 0;
  while (const auto task = pool.NextPending([](const TaskId&) { return TaskPool::Fit::kWell; })) {
    if (task->phase != Phase::kMap) break;
    pool.GiveUp(*task);  // the cheapest way out of the pool
    const double done = free_at.top() + seconds_of(task->index);
    free_at.pop();
    free_at.push(done);
    end = std::max(end, done);
  }
  return end;
}

double SecondsOf(const Workload& work, uint64_t split_bytes, uint32_t reducers) {
  wire::JobSpec spec = coordinator::test::MakeSpec(1, reducers);
  spec.config.splits.split_bytes = split_bytes;
  spec.inputs = work.inputs;
  coordinator::JobEntry job;
  job.plan = coordinator::PlanSplits(spec).value();
  job.maps.resize(job.plan.size());
  coordinator::JobRun run(job, 1);
  const double maps_end = RunMaps(run.pool, work.slots, [&](uint32_t map) {
    return kTaskSeconds + reducers * kSegmentSeconds +
           static_cast<double>(job.plan.BytesOf(map)) / 1e6 * work.map_seconds_per_mb;
  });
  if (reducers == 0) return maps_end;
  const double reduce = kTaskSeconds + static_cast<double>(job.plan.size()) * kSegmentSeconds +
                        work.megabytes() / reducers * kReduceSecondsPerMB;
  const uint32_t waves = (reducers + work.slots - 1) / work.slots;
  return maps_end + waves * reduce;
}

// The best time of the grid, or less. Plans with many maps are not simulated: they count as if
// their maps were divided evenly among the slots, which no schedule can beat.
double BestSecondsOf(const Workload& work) {
  constexpr uint64_t kMostSimulatedMaps = 500;
  double best = 1e99;
  for (uint64_t split = 256 * kKiB; split <= 4 * kGiB; split *= 4) {
    const uint64_t maps = work.bytes() / split;
    for (const uint32_t reducers : {4u, 16u, 64u, 256u, 1024u, 4096u}) {
      const double segments = static_cast<double>(maps) * reducers * kSegmentSeconds;
      const double even =
          (static_cast<double>(maps) * kTaskSeconds + segments +
           work.megabytes() * work.map_seconds_per_mb) /
              work.slots +
          (segments + work.megabytes() * kReduceSecondsPerMB) / std::min(reducers, work.slots);
      if (even >= best) continue;
      best = std::min(best, maps > kMostSimulatedMaps ? even : SecondsOf(work, split, reducers));
    }
  }
  return best;
}

submit::Sizing DefaultsFor(const Workload& work) {
  return submit::ChooseSizing({.input_bytes = work.bytes(), .slots = work.slots});
}

void ExpectNearTheBest(uint64_t bytes, double map_seconds_per_mb, double factor = 1.25) {
  const Workload work{{InputOf(bytes)}, 256, map_seconds_per_mb};
  const submit::Sizing sizing = DefaultsFor(work);
  const double seconds = SecondsOf(work, sizing.split_bytes, sizing.reducers);
  const double best = BestSecondsOf(work);
  const std::string row = StrCat(FormatSize(bytes), " at ", map_seconds_per_mb, " s/MB: ", seconds,
                                 " s, the best ", best, " s");
  std::cout << row << "\n";
  EXPECT_LE(seconds, factor * best + 1) << row;
}

constexpr double kMapSpeeds[] = {0.002, 0.02, 0.3, 3.0};

TEST(SimulatedSizing, Defaults_AreNearTheBestOfAGrid) {
  for (const uint64_t bytes : {kGiB, 10 * kGiB, 100 * kGiB, kTiB}) {
    for (const double speed : kMapSpeeds) ExpectNearTheBest(bytes, speed);
  }
}

// The minimum default split size keeps only 100 slots busy, while the grid's smallest size uses all
// slots. The difference matters when one split takes seconds.
TEST(SimulatedSizing, Defaults_OfASmallInput_PayForTheSmallestSplit) {
  for (const double speed : {0.002, 0.02, 0.3, 2.0}) ExpectNearTheBest(100 * kMiB, speed);
  ExpectNearTheBest(100 * kMiB, 3.0, 1.45);
}

// With parts of 1 GiB, this input has a billion segments, whose cost matters when maps are fast.
// The grid's best setting has parts of 40 GiB, which the model does not penalise.
TEST(SimulatedSizing, Defaults_OfTenTebibytes_PayForTheirSegments) {
  ExpectNearTheBest(10 * kTiB, 0.002, 1.75);
  ExpectNearTheBest(10 * kTiB, 0.02);
  ExpectNearTheBest(10 * kTiB, 3.0);
}

TEST(SimulatedSizing, SlowMaps_UseAllOfASmallCluster) {
  const Workload work{{InputOf(256 * kMiB)}, 32, 3.0};
  const submit::Sizing sizing = DefaultsFor(work);
  EXPECT_LE(SecondsOf(work, sizing.split_bytes, sizing.reducers),
            0.2 * SecondsOf(work, 64 * kMiB, 1));
}

TEST(SimulatedSizing, LargeGzipFile_AfterSmallOnes_DoesNotBeginLast) {
  Workload work{{}, 2, 0.1};
  for (uint64_t file = 0; file < 100; ++file)
    work.inputs.push_back(InputOf((50 + file * 37 % 100) * kKiB, wire::Compression::kGzip));
  work.inputs.push_back(InputOf(work.bytes() / 2, wire::Compression::kGzip));
  const double ideal = work.megabytes() * work.map_seconds_per_mb / work.slots;
  EXPECT_LE(SecondsOf(work, DefaultsFor(work).split_bytes, 0), 1.1 * ideal);
}

}  // namespace
}  // namespace mr::sim
