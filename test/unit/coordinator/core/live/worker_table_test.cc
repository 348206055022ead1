#include "coordinator/core/live/worker_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"

namespace mr::coordinator {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(WorkerTable, Check_RefusesOldSessionsAndExpiredLeases) {
  WorkerTable table;
  Worker& worker = *table.FindOrAdd("ada").value();
  worker.info.name = "ada";
  worker.session = table.NewSession();
  worker.alive = true;
  const WorkerRef old = worker.ref();
  EXPECT_EQ(table.Check(old, "").value(), &worker);

  worker.session = table.NewSession();
  EXPECT_EQ(
      table.Check(old, "").error(),
      (Error{ErrorCode::kFenced, StrCat("session ", ToString(old), " is stale; register again")}));
  EXPECT_EQ(table.Check({WorkerId{2}, worker.session}, "").error().code, ErrorCode::kFenced);
  worker.alive = false;
  EXPECT_EQ(table.Check(worker.ref(), "").error(),
            (Error{ErrorCode::kFenced, StrCat("the lease of ", ToString(worker.ref()),
                                              " (ada) has expired; register again")}));
}

TEST(WorkerTable, NewSession_CannotBeGuessedWithoutTheKey) {
  WorkerTable table({7, 1}), same({7, 1}), other_seed({8, 1}), other_epoch({7, 2});
  std::set<uint64_t> sessions;
  for (int i = 0; i < 1000; ++i) {
    const SessionId session = table.NewSession();
    EXPECT_EQ(session, same.NewSession());
    sessions.insert({session.value, other_seed.NewSession().value, other_epoch.NewSession().value});
  }
  EXPECT_EQ(sessions.size(), 3000u);
}

TEST(WorkerTable, FindOrAdd_KnowsNamesAndRefusesTooMany) {
  WorkerTable table;
  for (uint32_t i = 0; i < kMaxWorkers; ++i)
    ASSERT_TRUE(table.FindOrAdd(std::to_string(i)).has_value());
  EXPECT_EQ(table.FindOrAdd("41").value()->id, WorkerId{42});
  const auto refused = table.FindOrAdd("one more");
  ASSERT_FALSE(refused.has_value());
  EXPECT_EQ(refused.error().text,
            "the coordinator knows 10000 workers, which is its limit; it forgets lost ones after "
            "--forget-workers");
  EXPECT_EQ(table.FindByName("one more"), nullptr);
  EXPECT_EQ(table.Find(WorkerId{0}), nullptr);
  EXPECT_EQ(table.Find(WorkerId{kMaxWorkers + 1}), nullptr);
}

TEST(WorkerTable, ForgetLost_KeepsLiveAndDrainedOnes) {
  constexpr Time kLimit{std::chrono::seconds(100)};
  WorkerTable table;
  for (const char* name : {"lives", "lost", "drained", "lost later"}) {
    Worker& worker = *table.FindOrAdd(name).value();
    worker.session = table.NewSession();
    worker.alive = worker.id == WorkerId{1};
    worker.taken_out = worker.id == WorkerId{3};
    if (worker.id == WorkerId{4}) worker.lost_at = kLimit;
  }
  EXPECT_THAT(table.ForgetLost(kLimit), ElementsAre(WorkerId{2}));
  EXPECT_THAT(table.ForgetLost(kLimit), IsEmpty());
  EXPECT_EQ(table.FindByName("lost"), nullptr);
  EXPECT_NE(table.FindByName("drained"), nullptr);

  Worker& next = *table.FindOrAdd("new").value();
  EXPECT_EQ(next.id, WorkerId{2});
  EXPECT_EQ(next.session, SessionId{}) << "it must count as a newcomer";
  EXPECT_FALSE(next.forgotten);
}

TEST(WorkerTable, OnOneHost_UntilAWorkerComesFromAnother) {
  WorkerTable table;
  EXPECT_TRUE(table.OnOneHost());
  table.NoteHost("n1");
  table.NoteHost("n1");
  EXPECT_TRUE(table.OnOneHost());
  table.NoteHost("n2");
  table.NoteHost("n1");
  EXPECT_FALSE(table.OnOneHost()) << "some outputs may still be on the other host";
}

TEST(Worker, DataAddress_LacksNumberAndKeyOfTheServer) {
  Worker worker;
  worker.info.data_endpoint = "07e2b10b3f910a2b@tcp://127.0.0.1:46761";
  EXPECT_EQ(worker.data_address(), "tcp://127.0.0.1:46761");
  worker.info.data_endpoint = "tcp://127.0.0.1:46761";
  EXPECT_EQ(worker.data_address(), "tcp://127.0.0.1:46761");
  worker.info.data_endpoint =
      "07e2b10b3f910a2b@tcp://127.0.0.1:46761#K@$RZ>]M@Tec($(qPVGRs:52<5^lt3d1>nOH>/zC";
  EXPECT_EQ(worker.data_address(), "tcp://127.0.0.1:46761");
}

TEST(Notices, Tell_RepeatsEachNoticeInThreeAnswers) {
  Notices<int> notices;
  notices.Add(1);
  EXPECT_THAT(notices.Tell(true), ElementsAre(1));
  notices.Add(2);
  EXPECT_THAT(notices.Tell(true), ElementsAre(1, 2));
  for (int i = 0; i < 5; ++i) EXPECT_THAT(notices.Tell(false), ElementsAre(1, 2)) << "repeated";
  EXPECT_THAT(notices.Tell(true), ElementsAre(1, 2));
  EXPECT_THAT(notices.Tell(true), ElementsAre(2));
  EXPECT_THAT(notices.Tell(true), IsEmpty());
}

TEST(RangeOf, HasTheAttemptsOfOneJob) {
  const auto attempt = [](uint64_t job, Phase phase, uint32_t index) {
    return AttemptId{{JobId{job, 9}, phase, index}, 1, 1};
  };
  const std::set<AttemptId> attempts{attempt(1, Phase::kFinish, 7), attempt(2, Phase::kMap, 0),
                                     attempt(2, Phase::kReduce, 5), attempt(3, Phase::kMap, 0)};
  const auto [first, last] = RangeOf(attempts, JobId{2, 9});
  EXPECT_THAT(std::vector(first, last),
              ElementsAre(attempt(2, Phase::kMap, 0), attempt(2, Phase::kReduce, 5)));
  const auto [none, end] = RangeOf(attempts, JobId{4, 9});
  EXPECT_EQ(none, end);
}

}  // namespace
}  // namespace mr::coordinator
