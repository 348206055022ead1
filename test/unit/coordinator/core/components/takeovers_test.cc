#include "coordinator/core/components/takeovers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/core/state/split_planner.h"
#include "test/unit/coordinator/support/one_job.h"

namespace mr::coordinator {
namespace {

using test::OneJob;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Key;

// A job was killed after two of its three maps had finished. Another job resumes it.
class TakeoversTest : public testing::Test {
 protected:
  static constexpr JobId kNext{2, 9};

  TakeoversTest() {
    for (uint32_t i = 0; i < 2; ++i) {
      outputs_.push_back(one_.Start(OneJob::Map(i), holder_));
      one_.CompleteMap(outputs_.back());
      takeovers_.Keep(holder_, outputs_.back());
    }
    one_.Record(wire::JobFinishing{OneJob::kId, false, true, "killed"});
    one_.Record(wire::JobEnded{OneJob::kId, 1, ""});
    next_.config.resume_from = OneJob::kId;
  }
  Takeovers::Reusable Find() {
    return takeovers_.Find(next_, *PlanSplits(next_), one_.state, {holder_});
  }
  // Both maps are reserved for their holder, and delayed.
  void Begin() { takeovers_.Reserve(kNext, Find().maps, pool_, one_.clock.Read().mono); }
  static TaskId NextMap(uint32_t index) { return {kNext, Phase::kMap, index}; }

  OneJob one_{3, 1};
  const WorkerId holder_ = one_.AddWorker("holder");
  const WorkerId other_ = one_.AddWorker("other");
  std::vector<AttemptId> outputs_;
  wire::JobSpec next_ = test::MakeSpec(3, 1, "/elsewhere");
  TaskPool pool_{kNext, 1, 3, 1};
  Takeovers takeovers_;
};

TEST_F(TakeoversTest, Find_ReusesFinishedMapsOfTheSameInputAndOptions) {
  EXPECT_THAT(Find().maps, ElementsAre(Key(0u), Key(1u)));
  EXPECT_THAT(takeovers_.Find(next_, *PlanSplits(next_), one_.state, {other_}).maps, IsEmpty());
  next_.inputs[0].blocks = {{0, {"n1"}}};  // the same input, now on another host
  EXPECT_THAT(Find().maps, ElementsAre(Key(0u), Key(1u)));

  next_.config.shuffle.reducers = 2;
  EXPECT_THAT(Find().maps, IsEmpty());
  EXPECT_THAT(Find().note, HasSubstr("differs in reducers"));
  next_ = test::MakeSpec(3, 1);
  next_.config.resume_from = OneJob::kId;
  next_.inputs[0].mtime_ns = 5;  // the file has changed
  EXPECT_THAT(Find().note, HasSubstr("it had other inputs"));
}

TEST_F(TakeoversTest, NextFor_GivesEachMapToItsHolderOnce) {
  Begin();
  EXPECT_TRUE(takeovers_.HasReserved(kNext));
  EXPECT_EQ(takeovers_.NextFor(kNext, other_, pool_), std::nullopt);
  EXPECT_EQ(takeovers_.NextFor(kNext, holder_, pool_), NextMap(0));

  // The other worker takes the first map because the holder did not ask in time.
  pool_.Release(NextMap(0));
  pool_.Start(NextMap(0), one_.worker(other_).ref(), "other", one_.clock.Read());
  EXPECT_EQ(takeovers_.NextFor(kNext, holder_, pool_), NextMap(1));
  takeovers_.OnAssigned(NextMap(1), holder_);
  EXPECT_FALSE(takeovers_.HasReserved(kNext));
}

TEST_F(TakeoversTest, OutputFor_IsForTheHolderAlone) {
  Begin();
  const AttemptId attempt{NextMap(0), 0, 1};
  const std::optional<wire::EarlierOutput> output =
      takeovers_.OutputFor(attempt, holder_, one_.state);
  ASSERT_TRUE(output.has_value());
  EXPECT_EQ(output->attempt, outputs_[0]);
  EXPECT_FALSE(takeovers_.OutputFor(attempt, other_, one_.state).has_value());
  EXPECT_FALSE(takeovers_.OutputFor({NextMap(2), 0, 1}, holder_, one_.state).has_value());
}

TEST_F(TakeoversTest, Finish_ReturnsWhatTheHolderNeedNotKeepAnyLonger) {
  Begin();
  const std::optional<Takeovers::Source> source = takeovers_.Finish(NextMap(0));
  ASSERT_TRUE(source.has_value());
  EXPECT_EQ(source->attempt, outputs_[0]);
  EXPECT_FALSE(takeovers_.Finish(NextMap(0)).has_value());
  EXPECT_FALSE(takeovers_.Finish(NextMap(2)).has_value()) << "it was never to be taken over";
  EXPECT_EQ(takeovers_.CountFor(kNext), 1u);
  EXPECT_THAT(takeovers_.KeptBy(holder_), ElementsAre(outputs_[1]));
}

TEST_F(TakeoversTest, LostOutputs_ReleaseTheMapsThatWaitForThem) {
  Begin();
  EXPECT_THAT(takeovers_.KeepOnly(holder_, {outputs_[1]}), ElementsAre(NextMap(0)));
  EXPECT_THAT(takeovers_.Drop(holder_, OneJob::kId), ElementsAre(NextMap(1)));
  EXPECT_THAT(takeovers_.Lose(holder_), IsEmpty());
  EXPECT_FALSE(takeovers_.HasReserved(kNext));
  EXPECT_FALSE(takeovers_.Keeps(holder_, OneJob::kId));
}

}  // namespace
}  // namespace mr::coordinator
