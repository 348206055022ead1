#include "worker/diagnosis/sanitizer_report.h"

#include <gtest/gtest.h>

#include "common/base/strings.h"

namespace mr::worker {
namespace {

TEST(FindSanitizerReport, AddressSanitizer) {
  const auto found = FindSanitizerReport(
      "reading\n=====\n==12==ERROR: AddressSanitizer: heap-use-after-free on address 0x60 at pc "
      "0x7f\n"
      "READ of size 1\n\nSUMMARY: AddressSanitizer: heap-use-after-free\nShadow bytes\n");
  ASSERT_TRUE(found);
  EXPECT_EQ(found->sanitizer, "AddressSanitizer");
  EXPECT_EQ(found->message, "heap-use-after-free");
  EXPECT_EQ(found->report,
            "==12==ERROR: AddressSanitizer: heap-use-after-free on address 0x60 at pc 0x7f\n"
            "READ of size 1\n");
}

TEST(FindSanitizerReport, CrashKeepsItsAddress) {
  const auto found = FindSanitizerReport(
      "==7==ERROR: AddressSanitizer: SEGV on unknown address 0x10 (pc 0x7f bp 0x7f)\n");
  ASSERT_TRUE(found);
  EXPECT_EQ(found->message, "SEGV on unknown address 0x10");
}

// The report of a view that was kept too long has two stacks, and both are of interest.
TEST(FindSanitizerReport, LeavesOutTheFramesOfMillrace) {
  std::string engine;
  for (int i = 2; i < 40; ++i) engine += StrCat("    #", i, " 0x1 in mr::worker::Run\n");
  const auto found = FindSanitizerReport(StrCat(
      "==12==ERROR: AddressSanitizer: heap-use-after-free on address 0x60\n",
      "    #0 0x1 in Mean::map mean.cpp:8\n",
      "    #1 0x1 in mr::detail::Adapter<Mean>::Map adapter.hpp:224\n", engine,
      "freed by thread T0 here:\n    #0 0x1 in operator delete\n    #1 0x1 in Mean::drop\n"));
  ASSERT_TRUE(found);
  EXPECT_EQ(found->report,
            "==12==ERROR: AddressSanitizer: heap-use-after-free on address 0x60\n"
            "    #0 Mean::map mean.cpp:8\n"
            "freed by thread T0 here:\n"
            "    #0 operator delete\n"
            "    #1 Mean::drop\n");
}

TEST(FindSanitizerReport, LongFrame_KeepsItsPlace) {
  const std::string name(1000, 'x');
  const auto found = FindSanitizerReport(StrCat(
      "WARNING: ThreadSanitizer: data race\n  #0 0x1 in Mean::map(", name, ") mean.cpp:8\n"));
  ASSERT_TRUE(found);
  EXPECT_NE(found->report.find("#0 Mean::map(xx"), std::string::npos) << found->report;
  EXPECT_TRUE(found->report.ends_with("xx) mean.cpp:8\n")) << found->report;
  EXPECT_LT(found->report.size(), 250u);
}

TEST(FindSanitizerReport, ThreadSanitizer) {
  const auto found = FindSanitizerReport("WARNING: ThreadSanitizer: data race (pid=7)\n");
  ASSERT_TRUE(found);
  EXPECT_EQ(found->sanitizer, "ThreadSanitizer");
  EXPECT_EQ(found->message, "data race");
}

TEST(FindSanitizerReport, UndefinedBehaviour_KeepsItsPlace) {
  const auto found =
      FindSanitizerReport("one\nmean.cpp:8:3: runtime error: division by zero\n    #0 0x7f\n");
  ASSERT_TRUE(found);
  EXPECT_EQ(found->sanitizer, "UndefinedBehaviorSanitizer");
  EXPECT_EQ(found->message, "mean.cpp:8:3: runtime error: division by zero");
}

TEST(FindSanitizerReport, OrdinaryLog_HasNone) {
  for (const char* log : {"", "all is well\n", "hand Sanitizer: 3 bottles\n",
                          "ERROR: no Sanitizer: here\n", "panic: runtime error: no such file\n"})
    EXPECT_FALSE(FindSanitizerReport(log)) << log;
}

}  // namespace
}  // namespace mr::worker
