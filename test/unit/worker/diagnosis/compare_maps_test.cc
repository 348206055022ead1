// Compares map outputs with the real mrtask, and fetches one of them from a real segment server.
#include "worker/diagnosis/compare_maps.h"

#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "test/support/paths.h"
#include "test/unit/worker/run/run_test_util.h"
#include "worker/shuffle/run_files.h"
#include "worker/shuffle/segment_server.h"

namespace mr::worker {
namespace {

constexpr char kComparer[] = MR_BIN_DIR "/mrtask";

class CompareMapsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    folder_ = *CreateTemporaryDirectory(JoinPath(::testing::TempDir(), "compare-"));
    for (const std::string& directory : {Here(), There()})
      ASSERT_TRUE(PosixEnv().CreateDirectories(directory));
    worker_.own_endpoint = "here";
    worker_.map_output_dirs = {Here()};
  }
  void TearDown() override { ASSERT_TRUE(PosixEnv().RemoveTree(folder_)); }

  std::string Here() const { return JoinPath(folder_, "here"); }
  std::string There() const { return JoinPath(folder_, "there"); }
  static wire::MapOutput Write(const std::string& directory, const std::string& endpoint,
                               uint32_t number, const test::Partitions& records) {
    const AttemptId attempt{{JobId{1, 2}, Phase::kMap, 3}, number, 4};
    test::WriteRun(PosixEnv(), RunFilePath(directory, attempt), 2, records);
    return {attempt, {}, endpoint};
  }
  std::optional<wire::RecordDifference> Ask(const wire::MapComparison& question) {
    const wire::ComparedMaps compared =
        AskForComparison(kComparer, worker_, question, [] { return false; });
    EXPECT_EQ(compared.now, question.now.attempt);
    return compared.difference;
  }

  std::string folder_;
  wire::TaskHello worker_;
};

TEST_F(CompareMapsTest, OutputOfAnotherWorker_IsFetched) {
  const auto server = SegmentServer::Start(PosixEnv(), "tcp://127.0.0.1:0", "", {There()});
  ASSERT_TRUE(server) << server.error().text;
  const wire::MapComparison question{
      Write(There(), (*server)->address(), 0, {{1, {{"a", "1"}, {"x", "0.31"}}}}),
      Write(Here(), "here", 1, {{1, {{"a", "1"}, {"x", "0.74"}}}}),
      1,
      {}};
  EXPECT_EQ(Ask(question), (wire::RecordDifference{1, "\"x\"", "\"0.31\"", "\"0.74\""}));
}

TEST_F(CompareMapsTest, OutputWithoutRecords_LacksTheFirstOne) {
  const wire::MapComparison question{
      Write(Here(), "here", 0, {}), Write(Here(), "here", 1, {{0, {{"a", "1"}}}}), 0, {}};
  EXPECT_EQ(Ask(question), (wire::RecordDifference{0, "\"a\"", "", "\"1\""}));
}

TEST_F(CompareMapsTest, Band_GivesItsFirstPartitionThatDiffers) {
  const wire::MapComparison question{
      Write(Here(), "here", 0, {{0, {{"a", "1"}}}, {1, {{"x", "1"}}}}),
      Write(Here(), "here", 1, {{0, {{"a", "1"}}}, {1, {{"x", "2"}}}}),
      0,
      {},
      2};
  EXPECT_EQ(Ask(question), (wire::RecordDifference{1, "\"x\"", "\"1\"", "\"2\""}));
}

TEST_F(CompareMapsTest, MissingOutput_GivesNoRecord) {
  wire::MapComparison question{Write(Here(), "here", 0, {}), Write(Here(), "here", 1, {}), 0, {}};
  question.before.attempt.number = 7;
  EXPECT_EQ(Ask(question), std::nullopt);
  EXPECT_FALSE(CompareMaps(PosixEnv(), worker_, question).has_value());
}

TEST_F(CompareMapsTest, WorkerThatStops_DoesNotWait) {
  // Nothing answers at this address, and a fetch tries for 5 seconds.
  const wire::MapComparison question{
      Write(There(), "tcp://127.0.0.1:1", 0, {}), Write(Here(), "here", 1, {}), 0, {}};
  const auto begin = std::chrono::steady_clock::now();
  AskForComparison(kComparer, worker_, question, [] { return true; });
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(4));
}

}  // namespace
}  // namespace mr::worker
