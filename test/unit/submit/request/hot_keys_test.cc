#include "submit/request/hot_keys.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "common/wire/join_params.h"

namespace mr::submit {
namespace {

class JoinSample {
 public:
  JoinSample& Left(const std::string& key, int count, double weight = 1) {
    return Add(key + std::string(4, '\0'), count, weight);
  }
  JoinSample& Right(const std::string& key, int count, double weight = 1) {
    return Add(key + '\x80' + std::string(3, '\0'), count, weight);
  }
  // Right rows with a key each.
  JoinSample& Rare(int count) {
    for (int i = 0; i < count; ++i) Right(StrCat("rare", i, "."), 1);
    return *this;
  }
  JoinSample& Add(const std::string& key, int count, double weight) {
    keys_.insert(keys_.end(), count, WeightedKey{key, weight});
    return *this;
  }
  std::string Choose(uint32_t reducers) {
    std::ranges::sort(keys_, {}, &WeightedKey::key);
    return ChooseHotKeys(keys_, reducers);
  }

 private:
  std::vector<WeightedKey> keys_;
};

TEST(ChooseHotKeys, WidthFollowsTheShare_AndTheHottestComesFirst) {
  // A mean partition has 80 rows, so a key is hot above 20, and a piece has at most 10.
  EXPECT_EQ(JoinSample().Right("a", 25).Right("b", 1000).Right("c", 20).Rare(555).Choose(20),
            "62:20,61:3");
}

TEST(ChooseHotKeys, EvenOrEmptySample_HasNone) {
  EXPECT_EQ(JoinSample().Rare(1000).Choose(100), "none");
  EXPECT_EQ(JoinSample().Choose(4), "none");
}

TEST(ChooseHotKeys, WeightsCount_ButAFewSightingsDoNot) {
  EXPECT_EQ(JoinSample().Right("a", 16, 100).Right("b", 15, 100).Right("c", 50).Choose(4), "61:4");
}

TEST(ChooseHotKeys, CopiesOfLeftRows_DoNotOutnumberTheRightRows) {
  EXPECT_EQ(JoinSample().Left("a", 1).Right("a", 900).Choose(50), "61:50");
  EXPECT_EQ(JoinSample().Left("a", 300).Right("a", 900).Choose(50), "61:4");
  EXPECT_EQ(JoinSample().Left("a", 901).Right("a", 900).Choose(50), "none");
}

TEST(ChooseHotKeys, RowsThatAreSpreadAlready_AndTornKeys_AreNoCandidates) {
  EXPECT_EQ(JoinSample().Add(std::string("a\x80\0\0\2", 5), 900, 1).Add("x", 900, 1).Choose(4),
            "none");
}

TEST(ChooseHotKeys, KeyThatIsTooLong_LeavesRoomForOthers) {
  const std::string long_key(100, 'l');
  const std::string text =
      JoinSample().Right(std::string(20'000, 'x'), 40).Right(long_key, 30).Choose(2);
  EXPECT_EQ(text, ToHex(long_key) + ":2");
  EXPECT_TRUE(wire::ListsHotKey(text, long_key.substr(0, wire::kMaxGroupHead)));
  EXPECT_FALSE(wire::ListsHotKey(text, "x"));
}

class HotKeySearch : public testing::Test {
 protected:
  HotKeySearch() {
    job_.params = {{"find_hot", "enum:auto|on|off", "auto", ""}, {"mr_hot_keys", "string", "", ""}};
    spec_.config.code.params = {{"find_hot", "auto"}, {"mr_hot_keys", ""}};
    spec_.config.shuffle.reducers = 2;
    spec_.inputs = {{"/l.csv", "left", 1u << 30}, {"/r.csv", "right", 32u << 20}};
  }
  bool Wanted() const { return WantsHotKeySearch(job_, spec_); }

  PluginJob job_;
  wire::JobSpec spec_;
};

TEST_F(HotKeySearch, NeedsALargeRightSide_OrTheParameter) {
  EXPECT_TRUE(Wanted());
  --spec_.inputs[1].size_bytes;
  EXPECT_FALSE(Wanted());
  spec_.config.code.params["find_hot"] = "on";
  EXPECT_TRUE(Wanted());
  spec_.config.shuffle.reducers = 1;
  EXPECT_FALSE(Wanted());
}

TEST_F(HotKeySearch, CanBeTurnedOff_AndIsNotForOlderPlugins) {
  spec_.config.code.params["find_hot"] = "off";
  EXPECT_FALSE(Wanted());
  spec_.config.code.params = {{"hot", ""}};
  EXPECT_FALSE(Wanted());
}

TEST_F(HotKeySearch, IsNotAutomatic_WhereItCouldChangeRows) {
  spec_.config.faults.skip_bad_records = 1;
  EXPECT_FALSE(Wanted());
  spec_.config.faults.skip_bad_records = 0;
  job_.params[0].default_value = "off";
  EXPECT_FALSE(Wanted());
}

TEST_F(HotKeySearch, ReadsASmallShareOfTheInput) {
  spec_.config.reading.input_format = wire::InputFormat::kRows;
  spec_.config.plan.split_csv = true;
  spec_.config.shuffle.reducers = 1000;
  spec_.inputs = {{"/l.csv", "left", 1u << 20}, {"/r.csv", "right", 32u << 20}};
  uint64_t bytes = 0;
  for (const wire::SampleProbe& probe : PlanSample(spec_, HotKeySampleSize(spec_)).probes)
    bytes += probe.split.end - probe.split.begin;
  EXPECT_GT(bytes, 0u);
  EXPECT_LE(bytes, (33u << 20) / 30);
  spec_.inputs[1].path = "/r.parquet";
  EXPECT_EQ(HotKeySampleSize(spec_).places, 4u);
  spec_.inputs[1].size_bytes = uint64_t{1} << 40;
  EXPECT_EQ(HotKeySampleSize(spec_).places, 4096u);
}

TEST_F(HotKeySearch, ReadsALargeGzipFileToItsEnd_OnlyIfAskedToSearch) {
  spec_.config.reading.input_format = wire::InputFormat::kRows;
  const auto scans = [&] {
    return std::ranges::count(PlanSample(spec_, HotKeySampleSize(spec_)).probes, true,
                              &wire::SampleProbe::is_scan);
  };
  spec_.inputs = {{"/r.csv.gz", "right", 1u << 30}};
  spec_.inputs[0].compression = wire::Compression::kGzip;
  EXPECT_EQ(scans(), 0);
  spec_.config.code.params["find_hot"] = "on";
  EXPECT_EQ(scans(), 1);
  // Scanning one file out of many is cheap enough.
  spec_.config.code.params["find_hot"] = "auto";
  spec_.inputs[0].size_bytes = 16u << 20;
  spec_.inputs = std::vector(100, spec_.inputs[0]);
  EXPECT_EQ(scans(), 1);
}

TEST_F(HotKeySearch, ResumingJob_KeepsTheKeys_UnlessItSearchesInAnotherWay) {
  wire::JobConfig resumed = spec_.config;
  resumed.code.params["mr_hot_keys"] = "61:2";
  EXPECT_TRUE(InheritHotKeys(resumed, spec_.config.code));
  EXPECT_EQ(spec_.config.code.params, resumed.code.params);
  spec_.config.code.params["find_hot"] = "off";
  EXPECT_FALSE(InheritHotKeys(resumed, spec_.config.code));
  EXPECT_FALSE(InheritHotKeys(wire::JobConfig(), spec_.config.code));
}

}  // namespace
}  // namespace mr::submit
