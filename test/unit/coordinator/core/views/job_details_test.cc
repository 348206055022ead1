#include "coordinator/core/views/job_details.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

// One map whose output has a hot key in partition 2.
wire::AttemptOutcome SkewedMap(const AttemptId& attempt) {
  wire::AttemptOutcome outcome = test::MakeSuccess(attempt, 12);
  outcome.counters["mr.map_output_records"] = 1000;
  outcome.counters["mr.map_output_bytes"] = 10'000;
  auto& result = std::get<wire::MapResult>(*outcome.result);
  result.partition_bytes = {10, 10, 5000, 10, 10, 10, 10, 10, 10, 10, 10, 300};
  result.partition_records = {1, 1, 600, 1, 1, 1, 1, 1, 1, 1, 1, 1};
  result.groups.heavy = {{"the", 42, 500, 4000, 0, 2}};
  return outcome;
}

TEST(JobDetails, OnlyForClientsThatWantThem) {
  test::CoreParts parts;
  const JobId job = parts.Submit(test::MakeSpec(1, 12));
  const WorkerId worker = parts.Register("a");
  parts.lifecycle.OnOutcome(parts.worker(worker), SkewedMap(*parts.Ask(worker)));

  wire::WatchJobRequest request;
  request.job = job;
  const wire::JobView plain = parts.Send<wire::JobResponse>(request).job;
  EXPECT_THAT(plain.partitions, IsEmpty());
  EXPECT_THAT(plain.partition_bytes, IsEmpty());

  request.details = true;
  const wire::JobView view = parts.Send<wire::JobResponse>(request).job;
  EXPECT_THAT(view.partition_bytes, SizeIs(12));
  ASSERT_THAT(view.partitions, SizeIs(10));
  EXPECT_EQ(view.partitions[0],
            (wire::PartitionView{2, 5000, 600, {wire::FoundKey{"the", 500, 500}}}));
  EXPECT_EQ(view.partitions[1].partition, 11u);
  EXPECT_EQ(view.partitions[2].partition, 0u) << "of equal ones, the first";
}

// The state keeps only bands of each map output, but the job's sums are exact.
TEST(JobDetails, ManyPartitions_AreSummedExactlyAndOnce) {
  test::CoreParts parts;
  const JobId job = parts.Submit(test::MakeSpec(2, 1000));
  const WorkerId worker = parts.Register("a", 1);
  const auto complete = [&] {
    wire::AttemptOutcome outcome = test::MakeSuccess(*parts.Ask(worker), 1000);
    auto& result = std::get<wire::MapResult>(*outcome.result);
    std::vector<uint64_t> bytes(1000, 10);
    bytes[777] = 5000;
    result.partition_bytes = bytes;
    result.partition_records = std::vector<uint64_t>(1000, 1);
    parts.lifecycle.OnOutcome(parts.worker(worker), outcome);
    return outcome.attempt;
  };
  parts.outputs.Lose(complete(), "the disk is gone");
  complete();
  const AttemptId last = complete();
  const auto& kept = std::get<wire::MapResult>(parts.core.state().At(last.task).completion->result);
  EXPECT_EQ(kept.partition_bytes.size(), 63u);

  EXPECT_EQ(DecodeState(EncodeState(parts.core.state())).value(), parts.core.state());
  test::CoreParts next = test::CoreParts::AfterRestartOf(parts);
  for (CoreContext* core : {&parts.core, &next.core}) {
    const wire::JobView view = WatchedView(*core, job, true);
    EXPECT_EQ(view.partitions.front(), (wire::PartitionView{777, 10'000, 2, {}}));
    EXPECT_EQ(view.partition_bytes[776], 20u);
    EXPECT_EQ(view.shuffle.bytes_total, 2u * (999 * 10 + 5000));
  }
}

TEST(JobDetails, OfAJobWhoseTasksAreForgotten_RemainAfterARestart) {
  CoreOptions options;
  options.state_memory = 0;
  test::CoreParts parts(options);
  const JobId job = parts.Submit(test::MakeSpec(2, 3));
  const WorkerId worker = parts.Register("a");
  while (const std::optional<AttemptId> attempt = parts.Ask(worker)) parts.Succeed(*attempt);
  const wire::JobView before = WatchedView(parts.core, job, true);
  ASSERT_EQ(before.state, wire::JobState::kSucceeded);
  parts.lifecycle.ExpireHistory();
  EXPECT_THAT(parts.core.JobOf(job).maps, IsEmpty());
  wire::ListTasksRequest request;
  request.job = job;
  EXPECT_EQ(parts.Refusal(request),
            "the tasks of j1 have been forgotten: the coordinator keeps at most 0 B about the "
            "tasks of ended jobs; to keep more, start it with a higher --state-memory");

  const Result<State> copy = DecodeState(EncodeState(parts.core.state()));
  ASSERT_TRUE(copy.has_value()) << copy.error().text;
  EXPECT_EQ(*copy, parts.core.state());
  test::CoreParts next = test::CoreParts::AfterRestartOf(parts);
  for (CoreContext* core : {&parts.core, &next.core}) {
    const wire::JobView after = WatchedView(*core, job, true);
    EXPECT_EQ(after.map, before.map);
    EXPECT_EQ(after.counters, before.counters);
    EXPECT_EQ(after.files, before.files);
    EXPECT_EQ(after.partitions, before.partitions);
    EXPECT_EQ(after.partition_bytes, before.partition_bytes);
  }
}

TEST(JobDetails, ListFailures_CountsThoseThatLookAlike) {
  test::CoreParts parts;
  const JobId job = parts.Submit(test::MakeSpec(3, 1));
  const WorkerId worker = parts.Register("a");
  for (const char* message : {"line 1 is empty", "line 22 is empty"})
    parts.Fail(*parts.Ask(worker), wire::FailureCause::kException, message);
  const auto failures = parts.Send<wire::ListFailuresResponse>(wire::ListFailuresRequest{job});
  ASSERT_THAT(failures.failures, SizeIs(1));
  EXPECT_EQ(failures.failures[0].attempts_failed, 2u);
  EXPECT_EQ(failures.failures[0].failure.message, "line 1 is empty");
  EXPECT_THAT(parts.Refusal(wire::ListFailuresRequest{{99, 1}}),
              testing::HasSubstr("no longer knows job j99"));
}

}  // namespace
}  // namespace mr::coordinator
