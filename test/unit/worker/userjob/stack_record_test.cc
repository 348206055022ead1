#include "worker/userjob/stack_record.h"

#include <dlfcn.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>

namespace mr::worker {
namespace {

using ::testing::HasSubstr;

constexpr uint64_t kMiB = 1u << 20;

TEST(IsOverflow, Address_JustBelowTheStackOrBelowLargeVariables) {
  const StackRange stack{1000 * kMiB, 1008 * kMiB};
  EXPECT_TRUE(IsOverflow(stack, stack.begin - 8));
  EXPECT_TRUE(IsOverflow(stack, stack.begin - 20 * kMiB));
  EXPECT_FALSE(IsOverflow(stack, stack.begin)) << "that is part of the stack";
  EXPECT_FALSE(IsOverflow(stack, 0x10));
  EXPECT_FALSE(IsOverflow(stack, stack.end - 129 * kMiB));
  EXPECT_FALSE(IsOverflow({}, 0x10)) << "an unknown stack";
}

TEST(OwnStack, Range_HoldsLocalVariables) {
  const StackRange stack = OwnStack();
  const auto here = reinterpret_cast<uint64_t>(&stack);
  EXPECT_GT(here, stack.begin);
  EXPECT_LT(here, stack.end);
}

[[gnu::noinline]] uint64_t Dive(BlackBox& box, int depth) {
  if (depth == 0) {
    RecordStack(box, nullptr);
    return 0;
  }
  return Dive(box, depth - 1) + box.frame_count;  // not a tail call
}

TEST(RecordStack, DeepStack_LacksTheMiddle) {
  const auto box = std::make_unique<BlackBox>();
  Dive(*box, 1);
  const uint32_t usual = box->frame_count;
  EXPECT_EQ(box->frames_left_out, 0u);
  Dive(*box, 1000);
  EXPECT_EQ(box->frame_count, BlackBox::kFrames);
  EXPECT_GT(box->frames_left_out, 900u);
  EXPECT_LT(usual, BlackBox::kFrames);
  EXPECT_THAT(FieldText(box->frame_text[0], sizeof box->frame_text[0]), HasSubstr("+0x"));
}

TEST(ModuleName, DescribeFrame_NamesTheModuleByIt) {
  const void* const here = reinterpret_cast<const void*>(&Dive);
  Dl_info info{};
  ASSERT_NE(::dladdr(here, &info), 0);
  char frame[200];
  {
    const ModuleName name(info.dli_fname, "/cache/0123.so");
    DescribeFrame(frame, sizeof frame, here);
    EXPECT_THAT(frame, ::testing::StartsWith("/cache/0123.so+0x"));
  }
  DescribeFrame(frame, sizeof frame, here);
  EXPECT_THAT(frame, ::testing::StartsWith(info.dli_fname));
}

}  // namespace
}  // namespace mr::worker
