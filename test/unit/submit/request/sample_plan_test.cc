#include "submit/request/sample_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>

#include "common/base/random.h"
#include "common/base/strings.h"

namespace mr::submit {
namespace {

constexpr uint64_t kSimulatedRecordBytes = 100;

wire::JobSpec SpecOfEqualFiles(size_t count, uint64_t bytes, wire::Compression compression) {
  wire::JobSpec spec;
  for (size_t i = 0; i < count; ++i)
    spec.inputs.push_back({StrCat("/", i), "", bytes, 1, compression});
  return spec;
}

// Keys of 7 bytes stand for numbers from 0 to 1.
std::string KeyOfFraction(double fraction) {
  const auto number = static_cast<uint64_t>(fraction * 0x1p56);
  std::string key;
  for (int shift = 48; shift >= 0; shift -= 8) key += static_cast<char>(number >> shift);
  return key;
}
double FractionOfKey(const std::string& key) {
  uint64_t number = 0;
  for (const char c : key) number = number << 8 | static_cast<unsigned char>(c);
  return static_cast<double>(number) / 0x1p56;
}

// The key at a place (from 0 to 1) of a file. Over all files, the keys must be uniform.
using SimulatedKeys = std::function<double(double file, double place, double chance)>;

// Simulates `mrtask sample`, and returns the size of the largest part relative to the mean.
double LargestSimulatedPart(const wire::JobSpec& spec, uint32_t reducers,
                            const SimulatedKeys& key_at) {
  Random random(spec.config.code.seed);
  const auto chance = [&] { return static_cast<double>(random.Next() >> 11) * 0x1p-53; };
  const wire::SampleOrder order = PlanSample(spec, SampleSizeFor(reducers));
  wire::SampleReport report;
  uint64_t keys = 0;
  for (size_t i = 0; i < order.probes.size(); ++i) {
    const wire::SampleProbe& probe = order.probes[i];
    const wire::Split& split = probe.split;
    const uint64_t bytes = probe.is_head ? wire::kProbeHeadBytes : split.end - split.begin;
    wire::ProbeKeys& group = report.groups.emplace_back();
    group.probe = i;
    group.records = probe.stands_for_bytes / kSimulatedRecordBytes;
    const uint64_t count = std::min(probe.records, bytes / kSimulatedRecordBytes);
    for (uint64_t n = 0; n < count; ++n, ++keys) {
      const uint64_t offset = split.begin + bytes / count * n;
      const double place = static_cast<double>(offset) / static_cast<double>(split.file.size_bytes);
      group.keys += KeyOfFraction(key_at(std::stod(split.file.path.substr(1)), place, chance()));
      group.key_sizes.push_back(7);
    }
  }
  EXPECT_GE(keys, 100u * reducers);
  double largest = 0, begin = 0;
  for (const std::string& bound : QuantileBounds(WeighKeys(order, report), reducers)) {
    largest = std::max(largest, FractionOfKey(bound) - begin);
    begin = FractionOfKey(bound);
  }
  return std::max(largest, 1 - begin) * reducers;
}

double ShuffledKey(double, double, double chance) { return chance; }

TEST(TotalOrder, TenThousandParts_AreEven) {
  const wire::JobSpec spec = SpecOfEqualFiles(777, uint64_t{10} << 30, wire::Compression::kNone);
  EXPECT_LE(LargestSimulatedPart(spec, 10'000, ShuffledKey), 1.4);
  const auto sorted = [](double file, double place, double) { return (file + place) / 777; };
  EXPECT_LE(LargestSimulatedPart(spec, 10'000, sorted), 1.4);
}

TEST(TotalOrder, CompressedFiles_GiveEvenPartsWhetherOrNotAllAreScanned) {
  const auto daily = [](double file, double place, double) { return (file + place) / 300; };
  const auto each_sorted = [](double, double place, double) { return place; };
  for (const uint64_t bytes : {uint64_t{400} << 10, uint64_t{20} << 20, uint64_t{4} << 30}) {
    wire::JobSpec spec = SpecOfEqualFiles(300, bytes, wire::Compression::kGzip);
    for (spec.config.code.seed = 1; spec.config.code.seed <= 3; ++spec.config.code.seed) {
      SCOPED_TRACE(StrCat(bytes, " bytes, seed ", spec.config.code.seed));
      EXPECT_LE(LargestSimulatedPart(spec, 20, ShuffledKey), 1.2);
      EXPECT_LE(LargestSimulatedPart(spec, 20, daily), 1.2);
      EXPECT_LE(LargestSimulatedPart(spec, 20, each_sorted), 1.2);
    }
  }
}

TEST(PlanSample, Probes_StandForAllBytesOfEachKindOfFile) {
  wire::JobSpec spec = SpecOfEqualFiles(5000, 1000, wire::Compression::kAuto);
  spec.inputs.push_back({"/plain", "", 30'000'000, 1, wire::Compression::kNone});
  spec.inputs.push_back({"/empty", "", 0, 1, wire::Compression::kNone});
  spec.inputs.push_back({"/blocks", "", 15'000'000, 1, wire::Compression::kBgzf});
  std::map<wire::Compression, double> bytes;
  for (const wire::SampleProbe& probe : PlanSample(spec, {}).probes) {
    EXPECT_LT(probe.split.begin, probe.split.end);
    EXPECT_LE(probe.split.end, probe.split.file.size_bytes);
    bytes[probe.split.file.compression] += static_cast<double>(probe.stands_for_bytes);
  }
  EXPECT_NEAR(bytes[wire::Compression::kAuto], 5e6, 10);
  EXPECT_EQ(bytes[wire::Compression::kNone], 30e6);
  EXPECT_EQ(bytes[wire::Compression::kBgzf], 15e6);
}

TEST(PlanSample, Cost_IsBounded) {
  const auto read_bytes = [](const wire::JobSpec& spec, const SampleSize& size) {
    uint64_t bytes = 0;
    for (const wire::SampleProbe& probe : PlanSample(spec, size).probes)
      bytes += probe.is_head ? wire::kProbeCostBytes : probe.split.end - probe.split.begin;
    return bytes;
  };
  constexpr uint64_t kFileBytes = 1u << 30;
  EXPECT_EQ(read_bytes(SpecOfEqualFiles(1, kFileBytes, wire::Compression::kNone), SampleSizeFor(4)),
            4u << 20);
  const wire::JobSpec packed = SpecOfEqualFiles(100'000, kFileBytes, wire::Compression::kGzip);
  EXPECT_LE(read_bytes(packed, {}), 64 * wire::kProbeCostBytes);
  for (const uint32_t reducers : {2, 100, 10'000}) {
    const SampleSize size = SampleSizeFor(reducers);
    EXPECT_LE(read_bytes(packed, size), size.scan_bytes + std::max(size.scan_bytes, kFileBytes));
  }
}

TEST(PlanSample, Places_DependOnlyOnTheSeed) {
  wire::JobSpec spec = SpecOfEqualFiles(1, 1u << 30, wire::Compression::kNone);
  const wire::SampleOrder first = PlanSample(spec, {});
  EXPECT_TRUE(PlanSample(spec, {}).probes == first.probes);
  ++spec.config.code.seed;
  EXPECT_FALSE(PlanSample(spec, {}).probes == first.probes);
}

TEST(LargerSampleSize, OnlyIfKeysAreFewAndTheInputHasMore) {
  const SampleSize size = SampleSizeFor(10);
  EXPECT_FALSE(LargerSampleSize(size, std::vector<WeightedKey>(1000, {"k", 50}), 10));
  EXPECT_FALSE(LargerSampleSize(size, std::vector<WeightedKey>(200, {"k", 1}), 10));
  const SampleSize larger =
      LargerSampleSize(size, std::vector<WeightedKey>(200, {"k", 50}), 10).value_or(size);
  EXPECT_EQ(larger.places, 10 * size.places);
  EXPECT_EQ(larger.records, 10 * size.records);
}

TEST(QuantileBounds, AHotKey_LeavesTheOtherPartitionsEven) {
  std::vector<WeightedKey> keys(4000, {"m"});  // half of all records
  for (int i = 0; i < 4000; ++i) keys.push_back({StrCat(i % 2 == 0 ? "a" : "z", 1000 + i)});
  std::ranges::sort(keys, {}, &WeightedKey::key);
  const std::vector<std::string> bounds = QuantileBounds(keys, 8);
  std::vector<size_t> sizes(8);
  for (const WeightedKey& each : keys)
    ++sizes.at(std::ranges::upper_bound(bounds, each.key) - bounds.begin());
  std::ranges::sort(sizes);
  EXPECT_GT(sizes[0], 0u);
  EXPECT_EQ(sizes[6], 667u) << "the keys on one side have three parts, and the others four";
  EXPECT_EQ(sizes[7], 4000u);
}

TEST(QuantileBounds, Bounds_AreQuantilesOfTheWeights) {
  std::vector<WeightedKey> keys;
  for (char c = 'a'; c < 'a' + 8; ++c) keys.push_back({std::string(1, c)});
  EXPECT_THAT(QuantileBounds(keys, 4), testing::ElementsAre("c", "e", "g"));
  keys[0].weight = keys[1].weight = 3;
  EXPECT_THAT(QuantileBounds(keys, 4), testing::ElementsAre("b", "c", "f"));
  EXPECT_TRUE(QuantileBounds(keys, 1).empty());
  EXPECT_EQ(QuantileBounds({}, 3).size(), 2u);
}

}  // namespace
}  // namespace mr::submit
