#include "worker/agent/core/finish_pages.h"

#include "common/base/hash.h"
#include "common/wire/codec.h"
#include "test/unit/worker/agent/core/agent_core_fixture.h"

namespace mr::worker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

const AttemptId kFinish{{JobId{1}, Phase::kFinish, 0}, 0, 7};
constexpr size_t kPageBytes = 60;

// Takes two pages.
wire::FinishWork WorkWith(char letter) { return {true, {}, std::string(100, letter), {}}; }

wire::FinishPage PageOf(const wire::FinishWork& work, uint64_t offset) {
  const std::string bytes = wire::Encode(work);
  return {kFinish, Hash64(bytes), bytes.size(), offset, bytes.substr(offset, kPageBytes)};
}

TEST(FinishPages, RepeatedPage_IsIgnored) {
  FinishPages pages;
  for (int copy = 0; copy < 2; ++copy)
    EXPECT_EQ(pages.Add(PageOf(WorkWith('a'), 0)).value(), std::nullopt);
  EXPECT_EQ(pages.Add(PageOf(WorkWith('a'), pages.offset())).value(), WorkWith('a'));
}

TEST(FinishPages, PageOfAnotherLeader_StartsOver) {
  FinishPages pages;
  ASSERT_TRUE(pages.Add(PageOf(WorkWith('a'), 0)).has_value());
  EXPECT_EQ(pages.Add(PageOf(WorkWith('b'), kPageBytes)).value(), std::nullopt);
  EXPECT_EQ(pages.offset(), 0u);
  ASSERT_TRUE(pages.Add(PageOf(WorkWith('b'), 0)).has_value());
  EXPECT_EQ(pages.Add(PageOf(WorkWith('b'), kPageBytes)).value(), WorkWith('b'));
}

TEST(FinishPages, DamagedPage_IsAnError) {
  FinishPages pages;
  wire::FinishPage first = PageOf(WorkWith('a'), 0);
  first.bytes.back() = 'b';
  ASSERT_TRUE(pages.Add(first).has_value());
  EXPECT_EQ(pages.Add(PageOf(WorkWith('a'), kPageBytes)).error().code, ErrorCode::kDataLoss);
}

// Without its files, the task would publish an empty result.
TEST_F(AgentCoreTest, PagedFinishTask_StartsWithItsLastPage) {
  Register();
  wire::Assignment assignment = AssignmentOf(kFinish);
  std::get<wire::FinishWork>(assignment.work).is_paged = true;
  Answer(Channel::kWork, wire::WorkResponse{wire::WorkVerdict::kAssigned, {assignment}});
  for (const uint64_t offset : {size_t{0}, kPageBytes}) {
    EXPECT_THAT(All<StartAttempt>(), IsEmpty());
    EXPECT_THAT(Sent<wire::WorkRequest>().value().waiting,
                ElementsAre(wire::SourcePosition{kFinish, offset}));
    Step(PluginArrived{"abc"});  // another attempt of the job has asked for it
    EXPECT_THAT(All<StartAttempt>(), IsEmpty());
    Answer(Channel::kWork, wire::WorkResponse{.finish_page = PageOf(WorkWith('a'), offset)});
  }
  EXPECT_EQ(std::get<wire::FinishWork>(All<StartAttempt>().at(0).assignment.work), WorkWith('a'));
}

}  // namespace
}  // namespace mr::worker
