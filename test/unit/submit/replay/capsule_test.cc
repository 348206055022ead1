#include "submit/replay/capsule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "submit/replay/debugger.h"
#include "test/unit/submit/replay/orders.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class AdoptInputsTest : public ::testing::Test {
 protected:
  // A file of 10 bytes, as it was when the job was submitted.
  wire::InputFile Submitted(const std::string& name) {
    const std::string path = tree_.Write(name, "0123456789");
    return {path, "", 10, PosixEnv().Stat(path)->mtime_ns};
  }
  static std::vector<std::string> Adopt(wire::Assignment& assignment) {
    return AdoptInputs(PosixEnv(), assignment).value();
  }
  const TemporaryTree tree_;
};

TEST_F(AdoptInputsTest, Unchanged_SaysNothing) {
  wire::Assignment assignment;
  const wire::MapWork work{{{Submitted("a"), 0, 10}}};
  assignment.work = work;
  EXPECT_THAT(Adopt(assignment), IsEmpty());
  EXPECT_EQ(std::get<wire::MapWork>(assignment.work), work);
}

TEST_F(AdoptInputsTest, Longer_OnlyTheLastSplitGrows) {
  const wire::InputFile file = Submitted("a");
  wire::Assignment assignment;
  assignment.work = wire::MapWork{{{file, 0, 5}, {file, 5, 10}}};
  tree_.Write("a", "0123456789abc");
  const std::string change = file.path + " has changed since (10 → 13 bytes)";
  EXPECT_THAT(Adopt(assignment), ElementsAre(change, change));
  const auto& splits = std::get<wire::MapWork>(assignment.work).splits;
  EXPECT_EQ(splits[0].end, 5u);
  EXPECT_EQ(splits[1].end, 13u);
  EXPECT_EQ(splits[1].file.size_bytes, 13u);
}

TEST_F(AdoptInputsTest, Shorter_TheSplitMayBeEmpty) {
  const wire::InputFile file = Submitted("a");
  wire::Assignment assignment;
  assignment.work = wire::MapWork{{{file, 5, 8}}};
  tree_.Write("a", "012");
  Adopt(assignment);
  const wire::Split& split = std::get<wire::MapWork>(assignment.work).splits[0];
  EXPECT_EQ(split.begin, 3u);
  EXPECT_EQ(split.end, 3u);
}

TEST_F(AdoptInputsTest, Missing_IsNamed) {
  wire::Assignment assignment;
  assignment.work = wire::MapWork{{{{"/no/such/file", "", 1, 1}, 0, 1}}};
  const auto adopted = AdoptInputs(PosixEnv(), assignment);
  ASSERT_FALSE(adopted.has_value());
  EXPECT_EQ(adopted.error().code, ErrorCode::kNotFound);
  EXPECT_THAT(adopted.error().text, HasSubstr("/no/such/file"));
  assignment = {};
  assignment.config.code.side_files["stop"] = "/no/such/list";
  EXPECT_THAT(AdoptInputs(PosixEnv(), assignment).error().text, HasSubstr("the side file stop: "));
}

TEST(CheckRoom, TooMuch_IsRefusedWithTheLimit) {
  EXPECT_TRUE(CheckRoom(PosixEnv(), "/", 0).has_value());
  const Status refused = CheckRoom(PosixEnv(), "/", 9ull << 30);
  ASSERT_FALSE(refused.has_value());
  EXPECT_THAT(refused.error().text, HasSubstr("9.0 GiB; a replay can copy at most 8.0 GiB"));
}

TEST(GdbScript, StopsBeforeTheRecordAndThenInTheFunction) {
  wire::CapsuleOrder order = MapOrder();
  order.failure = ThrownAtRecord();
  const auto enters = [](const std::string& arguments) {
    return testing::EndsWith("\npython enter(" + arguments + ")\n");
  };
  EXPECT_THAT(GdbScript(order), HasSubstr("tbreak mr_replay_stop\nrun\ncatch throw\n"));
  EXPECT_THAT(GdbScript(order), enters(R"("map", "continue")"));
  order.end.reset();
  order.failure->function = "reduce\nshell rm x";
  EXPECT_THAT(GdbScript(order), enters(R"("map", "continue")"));
  order.failure->function = "setup";
  EXPECT_THAT(GdbScript(order), enters(R"("setup", "run")"));
  order = ReduceOrder();
  EXPECT_THAT(GdbScript(order), enters(R"("reduce", "continue")"));
  EXPECT_THAT(GdbScript(order), testing::Not(HasSubstr("catch throw")));
  EXPECT_THAT(GdbScript(order, "set substitute-path /build DIR"),
              testing::StartsWith("# DIR: where the sources are now\n"
                                  "# set substitute-path /build DIR\nset confirm off\n"));
}

TEST(ParseSourcePlace, FindsTheFileAndWhereItWasCompiled) {
  EXPECT_EQ(ParseSourcePlace("\nFile src/totals.cpp:\n20:\tTotals;\n"
                             "Current source file is include/mr/text.hpp\n"
                             "Compilation directory is /build/shop\nSource language is c++.\n"),
            (SourcePlace{"/build/shop/src/totals.cpp", "/build/shop"}));
  EXPECT_EQ(ParseSourcePlace("\nFile /home/me/totals.cpp:\n20:\tTotals;\n"),
            (SourcePlace{"/home/me/totals.cpp", "/home/me"}));
  EXPECT_EQ(ParseSourcePlace("No current source file.\n"), SourcePlace());
}

}  // namespace
}  // namespace mr::submit
