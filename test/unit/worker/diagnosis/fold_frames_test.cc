#include "worker/diagnosis/fold_frames.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace mr::worker {
namespace {

using ::testing::ElementsAre;
using Frames = std::vector<std::string>;

Frames Times(size_t count, const std::string& frame) { return Frames(count, frame); }

Frames Joined(std::initializer_list<Frames> parts) {
  Frames frames;
  for (const Frames& part : parts) frames.insert(frames.end(), part.begin(), part.end());
  return frames;
}

TEST(FoldFrames, Recursion_IsOneLineWithItsCount) {
  const Frames frames = Joined({{"visit(N*) at t.cc:30 (t.so)"},
                                Times(9, "visit(N*) at t.cc:33 (t.so)"),
                                {"map() at t.cc:9 (t.so)"}});
  EXPECT_THAT(FoldFrames(frames, frames.size(), 0),
              ElementsAre("visit(N*) at t.cc:30 (t.so)", "visit(N*) at t.cc:33 (t.so)", "… 9 times",
                          "map() at t.cc:9 (t.so)"));
}

TEST(FoldFrames, Recursion_ContinuesAcrossTheGap) {
  const Frames frames = Joined({Times(40, "f (t.so)"), Times(14, "f (t.so)"), {"g (t.so)", "h"}});
  EXPECT_THAT(FoldFrames(frames, 40, 8000),
              ElementsAre("f (t.so)", "f (t.so)", "… 8,053 times", "g (t.so)", "h"));
}

TEST(FoldFrames, Gap_WithSomethingElseBehindItIsNamed) {
  const Frames frames = Joined({Times(40, "f"), {"a", "b"}});
  EXPECT_THAT(FoldFrames(frames, 40, 8000),
              ElementsAre("f", "f", "… 39 times", "… 8,000 frames left out", "a", "b"));
}

TEST(FoldFrames, FunctionsThatCallEachOther_AreOneGroup) {
  const Frames frames = {"x",    "sum", "term", "atom", "sum", "term",
                         "atom", "sum", "term", "atom", "map"};
  EXPECT_THAT(FoldFrames(frames, frames.size(), 0),
              ElementsAre("x", "sum", "term", "atom", "… these 3 frames 3 times", "map"));
}

TEST(FoldFrames, FewRepetitions_Stay) {
  const Frames frames = {"a", "f", "f", "b", "f", "b", "f", "c"};
  EXPECT_EQ(FoldFrames(frames, frames.size(), 0), frames);
  EXPECT_THAT(FoldFrames({}, 0, 0), ElementsAre());
}

TEST(BusiestFunction, Name_HasNoParameters) {
  EXPECT_EQ(
      BusiestFunction({"memcpy (libc.so.6)", "Tree::visit(Node const*) const at t.cc:3 (t.so)",
                       "Tree::visit(Node const*) const at t.cc:4 (t.so)", "map (t.so)"}),
      "Tree::visit");
  EXPECT_EQ(BusiestFunction({"(anonymous namespace)::f(void (*)(int)) (t.so)"}),
            "(anonymous namespace)::f");
  EXPECT_EQ(BusiestFunction({"t.so+0x12"}), "t.so+0x12");
  EXPECT_EQ(BusiestFunction({}), "");
}

}  // namespace
}  // namespace mr::worker
