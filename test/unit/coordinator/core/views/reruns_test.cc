#include "coordinator/core/views/reruns.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/unit/coordinator/core/core_parts.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using std::chrono::seconds;
using test::MakeSpec;

// Conversations are in test/scenario/jobs/rerun.txt; here is what they do not show.
class DescribeForRerunTest : public testing::Test {
 protected:
  wire::GetTaskResponse Get(const TaskId& task, std::optional<uint32_t> attempt = std::nullopt) {
    return parts_.Send<wire::GetTaskResponse>(wire::GetTaskRequest{task, attempt});
  }
  // Runs the next task of `worker_` to its end.
  AttemptId Complete() {
    const AttemptId attempt = parts_.Ask(worker_).value();
    parts_.Succeed(attempt);
    return attempt;
  }
  test::CoreParts parts_;
  const WorkerId worker_ = parts_.Register("w1", 4);
};

TEST_F(DescribeForRerunTest, MemoryLimit_IsThatOfTheWorkerUnlessTheJobSetsOne) {
  parts_.worker(worker_).info.memory_bytes = 4000;
  wire::JobSpec spec = MakeSpec(1, 1);
  spec.config.limits.slots_per_task = 2;
  const TaskId map{parts_.Submit(spec), Phase::kMap, 0};
  EXPECT_EQ(Get(map).memory_limit_bytes, 0u) << "it has not run";
  parts_.Fail(parts_.Ask(worker_).value(), wire::FailureCause::kMemory, "out of memory");
  EXPECT_EQ(Get(map).memory_limit_bytes, 2000u);
  spec.config.limits.memory_limit_bytes = 3u << 20;
  spec.config.writing.output_dir = "/other";
  EXPECT_EQ(Get({parts_.Submit(spec), Phase::kMap, 0}).memory_limit_bytes, 3u << 20);
}

// A disk error is newer, but a replay cannot show it.
TEST_F(DescribeForRerunTest, NewestFailureOfUserCode_IsChosen) {
  const TaskId map{parts_.Submit(MakeSpec(1, 1)), Phase::kMap, 0};
  parts_.Fail(parts_.Ask(worker_).value(), wire::FailureCause::kException, "bad number");
  parts_.Fail(parts_.Ask(worker_).value(), wire::FailureCause::kBadInput, "no such file");
  EXPECT_EQ(Get(map).failure.value().message, "bad number");
  EXPECT_EQ(Get(map).assignment.attempt.number, 0u);
  EXPECT_EQ(Get(map, 1).failure.value().message, "no such file");
}

TEST_F(DescribeForRerunTest, Reduce_HasItsPartitionOfEachMapOutput) {
  const JobId job = parts_.Submit(MakeSpec(2, 3));
  const AttemptId first = Complete();
  const wire::GetTaskResponse reduce = Get({job, Phase::kReduce, 2});
  EXPECT_EQ(std::get<wire::ReduceWork>(reduce.assignment.work).partition, 2u);
  ASSERT_EQ(reduce.sources.size(), 2u);
  EXPECT_TRUE(reduce.sources[0].held);
  EXPECT_EQ(reduce.sources[0].output.attempt, first);
  EXPECT_EQ(reduce.sources[0].output.endpoint, "tcp://w1");
  EXPECT_EQ(reduce.sources[0].input_bytes, 100u);
  const Completion& map = parts_.core.state().At(first.task).completion.value();
  EXPECT_EQ(reduce.sources[0].bytes,
            std::get<wire::MapResult>(map.result).partition_bytes.Values().at(2));
  EXPECT_FALSE(reduce.sources[1].held) << "this map has not run";
}

TEST_F(DescribeForRerunTest, AfterRestart_WaitsForWorkersOnlyWhileTheyMayReturn) {
  const JobId job = parts_.Submit(MakeSpec(1, 1));
  Complete();
  test::CoreParts next = test::CoreParts::AfterRestartOf(parts_);
  const wire::GetTaskRequest request{{job, Phase::kReduce, 0}, {}};
  EXPECT_TRUE(next.Send<wire::GetTaskResponse>(request).awaits_workers);
  next.Advance(seconds(9));
  next.Register("another");
  EXPECT_TRUE(next.Send<wire::GetTaskResponse>(request).awaits_workers) << "for a whole lease";
  next.Advance(seconds(1));
  EXPECT_FALSE(next.Send<wire::GetTaskResponse>(request).awaits_workers);
}

TEST_F(DescribeForRerunTest, ListReplays_AnswersForEveryAttempt) {
  const JobId job = parts_.Submit(MakeSpec(2, 1));
  parts_.Fail(parts_.Ask(worker_).value(), wire::FailureCause::kException, "bad number");
  Complete();
  Complete();
  const auto all = parts_.Send<wire::ListReplaysResponse>(wire::ListReplaysRequest{job, 0});
  EXPECT_EQ(all.next, 0u);
  EXPECT_EQ(all.config.writing.output_dir, parts_.core.JobOf(job).spec.config.writing.output_dir);
  ASSERT_EQ(all.attempts.size(), 4u) << "one map ran twice, and the reduce has not run";
  for (const wire::GetTaskResponse& each : all.attempts) {
    const AttemptId& attempt = each.assignment.attempt;
    wire::GetTaskResponse one = Get(attempt.task, attempt.number);
    if (attempt.task.phase == Phase::kReduce) one = Get(attempt.task);
    one.assignment.config = {};
    one.sources.clear();
    EXPECT_EQ(each, one) << ToString(attempt);
  }
  const AttemptId& first = all.attempts[0].assignment.attempt;
  EXPECT_EQ(Get(first.task).assignment.attempt, first) << "the one that is chosen by default";
  const auto rest = parts_.Send<wire::ListReplaysResponse>(wire::ListReplaysRequest{job, 2});
  EXPECT_EQ(rest.attempts.size(), 1u) << "the reduce";
}

}  // namespace
}  // namespace mr::coordinator
