#include "submit/replay/verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/unit/submit/replay/orders.h"

namespace mr::submit {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

wire::AttemptOutcome Passed() {
  wire::AttemptOutcome outcome;
  outcome.result = wire::MapResult{};
  outcome.counters = {{"mr.map_input_records", 88'214}, {"words", 3}};
  outcome.times.ended_unix_ms = 2'100;
  return outcome;
}

wire::AttemptOutcome Failed(const wire::Failure& failure) {
  wire::AttemptOutcome outcome;
  outcome.failure = failure;
  return outcome;
}

TEST(Judge, SameFailure_MayHaveAnotherMessage) {
  const wire::Failure before = ThrownAtRecord();
  const auto judge = [&](auto change) {
    wire::Failure now = before;
    change(now);
    return Judge(before, now);
  };
  EXPECT_EQ(judge([](wire::Failure& it) { it.message = "other"; }), Verdict::kSame);
  EXPECT_EQ(judge([](wire::Failure& it) { it.type = "std::length_error"; }), Verdict::kAnother);
  EXPECT_EQ(judge([](wire::Failure& it) { it.function = "setup"; }), Verdict::kAnother);
  EXPECT_EQ(judge([](wire::Failure& it) { it.record_no = 2; }), Verdict::kAnother);
  EXPECT_EQ(judge([](wire::Failure& it) { it.thrown_at[0] = "Totals::map at totals.cpp:32"; }),
            Verdict::kAnother);
  EXPECT_EQ(Judge(before, std::nullopt), Verdict::kPasses);
  EXPECT_EQ(Judge(std::nullopt, before), Verdict::kFails);
}

// A hanging task is interrupted anywhere in its loop, and memory runs out sooner or later.
TEST(Judge, PlacesThatVary_DoNotCount) {
  wire::Failure before = ThrownAtRecord(), now = before;
  now.thrown_at[0] = "operator new";
  for (const auto cause : {wire::FailureCause::kTimeout, wire::FailureCause::kMemory}) {
    before.cause = now.cause = cause;
    EXPECT_EQ(Judge(before, now), Verdict::kSame);
  }
  now.record_no = 5'000;
  EXPECT_EQ(Judge(before, now), Verdict::kSame);
  before.cause = now.cause = wire::FailureCause::kTimeout;
  EXPECT_EQ(Judge(before, now), Verdict::kAnother);
}

TEST(CapsuleLine, NamesWhatRuns) {
  wire::CapsuleOrder order = MapOrder();
  EXPECT_EQ(CapsuleLine(order),
            "capsule j43-m7.2: all of /in/a.txt and 1 more file, plugin totals.so (build-id "
            "3f9c1b7e)");
  order.end = wire::RecordPosition{"/in/b.txt", 88'213};
  EXPECT_EQ(RangeText(order), "record 88,214 of /in/b.txt");
  order = ReduceOrder();
  EXPECT_EQ(RangeText(order), "all of partition 3");
  order.end = wire::RecordPosition{"", 6};
  EXPECT_EQ(RangeText(order), "group 7 of partition 3");
}

TEST(ReplayReport, HeadSaysWhetherItIsTheSame) {
  wire::CapsuleOrder order = MapOrder();
  const auto report = [&](const wire::AttemptOutcome& outcome) {
    return ReplayReport(order, outcome, Style{}, "");
  };
  wire::Failure failure = ThrownAtRecord();
  EXPECT_THAT(report(Failed(failure)), StartsWith("✗ j43-m7 fails\n"));
  order.failure = failure;
  const std::string text = report(Failed(failure));
  EXPECT_THAT(text, StartsWith("✗ j43-m7 fails again: the same as before\n"));
  EXPECT_THAT(text, HasSubstr("  error    std::invalid_argument: not a number: 'x'\n"));
  failure.type = "std::length_error";
  EXPECT_THAT(report(Failed(failure)),
              StartsWith("✗ j43-m7 fails again, but differently: before, it was "
                         "std::invalid_argument in map()\n"));
}

TEST(ReplayReport, Passes_SaysWhatComesNext) {
  wire::CapsuleOrder order = MapOrder();
  order.failure = ThrownAtRecord();
  EXPECT_EQ(ReplayReport(order, Passed(), Style{}, "mrsubmit set j43 plugin=new.so"),
            "✓ j43-m7 passes now (88,214 records, 2.1 s)\n"
            "  counters  words 3\n"
            "  next      mrsubmit set j43 plugin=new.so\n");
  order.end = wire::RecordPosition{"/in/b.txt", 11};
  order.failure.reset();
  EXPECT_EQ(ReplayReport(order, Passed(), Style{}, ""),
            "✓ j43-m7 passes (88,214 records, 2.1 s)\n");
}

TEST(ReplayJson, HasVerdictAndFailure) {
  wire::CapsuleOrder order = MapOrder();
  order.failure = ThrownAtRecord();
  const Json failed = ReplayJson(order, Failed(ThrownAtRecord()), "");
  EXPECT_EQ(failed["type"], "replay");
  EXPECT_EQ(failed["attempt"], "j43-m7.2");
  EXPECT_EQ(failed["ok"], false);
  EXPECT_EQ(failed["verdict"], "same");
  EXPECT_EQ(failed["failure"]["record"], 12);
  const Json passed = ReplayJson(order, Passed(), "mrsubmit set j43 plugin=new.so");
  EXPECT_EQ(passed["ok"], true);
  EXPECT_EQ(passed["next"], "mrsubmit set j43 plugin=new.so");
  EXPECT_FALSE(passed.contains("failure"));
}

TEST(RangeText, OfParquet_NamesTheRowOfTheFile) {
  wire::CapsuleOrder order = MapOrder();
  wire::Failure failure = ThrownAtRecord();
  failure.row = 1'402'117;
  order.failure = failure;
  order.end = wire::RecordPosition{"/in/a.parquet", failure.record_no};
  EXPECT_EQ(RangeText(order), "row 1,402,117 of /in/a.parquet");
  order.end = wire::RecordPosition{"/in/a.parquet", 0};
  EXPECT_EQ(RangeText(order), "record 1 of /in/a.parquet");
}

}  // namespace
}  // namespace mr::submit
