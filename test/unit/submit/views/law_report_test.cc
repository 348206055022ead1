#include "submit/views/law_report.h"

#include <gtest/gtest.h>

namespace mr::submit {
namespace {

class LawReportTest : public testing::Test {
 protected:
  LawReportTest() {
    order_.config.code.job_name = "Mean";
    order_.config.code.plugin_name = "mean.so";
    report_.records = 31'102;
    report_.bytes = 4'400'000;
    report_.files = 66;
  }
  wire::LawFinding& Find(const char* law, const char* sentence) {
    wire::LawFinding& finding = report_.finding.emplace();
    finding.law = law;
    finding.sentence = sentence;
    finding.seed = 5;
    report_.failing_records = 2;
    return finding;
  }
  LawResult Finished() const {
    LawResult result{order_, report_};
    if (!report_.finding) return result;
    result.failing_inputs = {"mr-failing-input.txt"};
    result.again = "mrsubmit test mean.so mr-failing-input.txt --seed 5 --rounds 1";
    return result;
  }

  wire::LawOrder order_;
  wire::LawReport report_;
};

TEST_F(LawReportTest, LawfulJob_IsOneLine) {
  EXPECT_EQ(LawText(Finished(), {}),
            "✓ Mean: 20 rounds over 31,102 records (4.2 MiB of 66 files): the same output\n");
  EXPECT_EQ(LawJson(Finished())["ok"], true);
}

TEST_F(LawReportTest, Difference_ShowsBothRuns) {
  wire::LawFinding& finding = Find("combiner", "the output depends on how often combine() runs");
  finding.expected = {"tea\t2.5"};
  finding.got = {"tea\t2.25", "milk\t1"};
  finding.expected_run = "one partition, one split, not combined";
  finding.got_run = "3 partitions, 2 records per split, combined twice";
  EXPECT_EQ(LawText(Finished(), {}),
            "✗ Mean: the output depends on how often combine() runs   seed 5\n"
            "  expected  tea   2.5    one partition, one split, not combined\n"
            "  got       tea   2.25   3 partitions, 2 records per split, combined twice\n"
            "            milk   1\n"
            "  input     2 of 31,102 records are enough: mr-failing-input.txt\n"
            "  again     mrsubmit test mean.so mr-failing-input.txt --seed 5 --rounds 1\n");
  const Json json = LawJson(Finished());
  EXPECT_EQ(json["ok"], false);
  EXPECT_EQ(json["law"], "combiner");
  EXPECT_EQ(json["got"], Json({"tea\t2.25", "milk\t1"}));
  EXPECT_TRUE(json["failure"].is_null());
}

TEST_F(LawReportTest, Failure_IsExplainedAsByRun) {
  wire::Failure& failure = Find("crash", "the job fails").failure.emplace();
  failure.cause = wire::FailureCause::kException;
  failure.type = "std::runtime_error";
  failure.message = "no price";
  failure.function = "map";
  failure.input_path = "/in.txt";
  failure.line_no = 7;
  failure.excerpt = "tea";
  const std::string text = LawText(Finished(), {});
  EXPECT_NE(text.find("the job fails   [MR1001]   seed 5\n"), std::string::npos) << text;
  EXPECT_NE(text.find("std::runtime_error: no price"), std::string::npos) << text;
  EXPECT_NE(text.find("/in.txt line 7"), std::string::npos) << text;
  EXPECT_EQ(LawJson(Finished())["failure"]["line"], 7);
}

TEST_F(LawReportTest, OtherThanExpected_ShowsTheDifference) {
  LawResult result = Finished();
  result.difference = "-tea\t1\n+tea\t2\n";
  EXPECT_EQ(LawText(result, {}), "✗ Mean: the output is not the expected one\n-tea\t1\n+tea\t2\n");
  EXPECT_EQ(LawJson(result)["law"], "expect");
}

TEST_F(LawReportTest, Rows_AreShownUpToTheirLastColumn) {
  const std::string begin = R"({"host":")" + std::string(100, 'x') + R"(","mean":)";
  wire::LawFinding& finding = Find("combiner", "the output depends on how often combine() runs");
  finding.expected = {begin + "2.5}"};
  finding.got = {begin + "2.25}"};
  const std::string text = LawText(Finished(), {});
  EXPECT_NE(text.find(finding.expected[0]), std::string::npos) << text;
  EXPECT_NE(text.find(finding.got[0]), std::string::npos) << text;
}

}  // namespace
}  // namespace mr::submit
