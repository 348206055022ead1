// Tests the table in which a map folds its records.
#include <gtest/gtest.h>

#include <mr/test.hpp>
#include <random>
#include <string>
#include <unordered_map>
#include <vector>

#include "test/support/random_seeds.h"
#include "test/unit/apps/folding_job.h"

namespace {
namespace fold_table {

using mr::View;

// Joins adjacent ranges of numbers. At a gap, it throws after it has already modified its state.
using Range = std::pair<int32_t, int32_t>;
struct Join {
  static void step(Range& range, const Range& next) {
    if (std::exchange(range.second, next.second) != next.first) throw mr::BadRecord("a gap");
  }
};

// A table with the host that takes its records.
class Map : mr_sink {
 public:
  explicit Map(uint64_t budget_bytes) : mr_sink{}, emit_(this) {
    size = sizeof(mr_sink);
    may_fold = budget_bytes;
    more = [](mr_sink* self, size_t) { return static_cast<Map*>(self)->Take(); };
    cursor = window_.data();
    end = cursor + window_.size();
    table_.Attach(emit_, this, nullptr);
  }

  // Begins a new epoch, in which `text` is a dictionary.
  void EnterDictionary(View text) {
    const uint32_t offsets[] = {0, static_cast<uint32_t>(text.size())};
    const void* buffers[] = {nullptr, offsets, text.data()};
    ArrowArray dictionary{}, column{}, batch{};
    ArrowArray* columns[] = {&column};
    dictionary.length = batch.n_children = 1;
    dictionary.buffers = buffers;
    column.dictionary = &dictionary;
    batch.children = columns;
    mr_records in{};
    in.size = sizeof in;
    in.batch = &batch;
    in.dictionary_epoch = ++epoch_;
    table_.Attach(emit_, this, &in);
  }

  void Add(View key, bool has_gap = false) {
    std::vector<Range>& ranges = expected_[std::string(key)];
    const int32_t first = ranges.empty() ? 0 : ranges.back().second + (has_gap ? 1 : 0);
    Append(ranges, {first, first + 1});
    emit_(key, {first, first + 1});
    ++records_;
    bytes_ += key.size() + sizeof(Range);
  }
  // Checks the values, their order and the counters. Returns the number of records that remain.
  uint64_t Finish() {
    table_.Drain(this);
    Take();
    EXPECT_TRUE(found_ == expected_);
    EXPECT_EQ(written_records_ + folded_records, records_);
    EXPECT_EQ(written_bytes_ + folded_bytes, bytes_);
    return written_records_;
  }
  uint64_t kept_bytes() const { return may_fold; }
  uint64_t written_records() const { return written_records_; }
  const std::string& output() const { return output_; }

 private:
  static void Append(std::vector<Range>& ranges, Range next) {
    if (ranges.empty() || ranges.back().second != next.first) ranges.push_back(next);
    ranges.back().second = next.second;
  }
  int Take() {
    mr::Arena arena;
    output_.append(window_.data(), cursor);
    for (const auto& [key, value] : mr::test::detail::Unframe(View(window_.data(), cursor))) {
      Append(found_[key], mr::decode<Range>(value, arena));
      ++written_records_;
      written_bytes_ += key.size() + value.size();
    }
    cursor = window_.data();
    return 0;
  }

  std::string window_ = std::string(1 << 14, '\0');
  mr::detail::FoldTable<View, mr::detail::StepState<Join, Range>> table_;
  mr::Emit<View, Range> emit_;
  std::unordered_map<std::string, std::vector<Range>> expected_, found_;
  std::string output_;
  uint64_t epoch_ = 0;
  uint64_t records_ = 0, bytes_ = 0, written_records_ = 0, written_bytes_ = 0;
};

TEST(FoldTable, KeepsAllValuesInOrder_WithAnyKeysAndBudget) {
  for (const uint64_t seed : mr::test::MixedSeeds(0, 48)) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Map map(seed % 2 == 0 ? 1 : 4 << 20);
    const size_t keys = size_t{2} << random() % 15;
    const size_t length_max = seed % 8 < 2 ? 5000 : 50;
    for (size_t left = random() % 8000; left > 0; --left) {
      // Some keys are empty, or differ only in their trailing NULs.
      const size_t number = random() % keys;
      const std::string digits = number < 4 ? "" : std::to_string(number / 4);
      const std::string zeros(number * 7 % length_max, '\0');
      map.Add(seed % 3 == 0 ? zeros + digits : digits + zeros, random() % 5000 == 0);
    }
    map.Finish();
  }
}

// Hits of the cache depend on addresses, but the audit compares the outputs of two attempts.
TEST(FoldTable, WritesTheSameBytes_WithAndWithoutDictionaries) {
  for (const uint64_t seed : mr::test::MixedSeeds(0, 24)) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const uint64_t budget = seed % 2 == 0 ? 1 : 4 << 20;
    Map plain(budget), cached(budget);
    std::string text(size_t{8} << seed % 11, ' ');
    for (int epoch = 0; epoch < 3; ++epoch) {
      for (char& letter : text) letter = static_cast<char>('a' + random() % 3);
      cached.EnterDictionary(View(text).substr(0, text.size() - 1));
      View key;
      for (size_t left = random() % 6000; left > 0; --left) {
        if (random() % (1 + seed % 5) == 0)
          key = View(text).substr(random() % text.size()).substr(0, random() % 2 * 90 + 9);
        text.back() = static_cast<char>('a' + random() % 2);  // it is outside of the dictionary
        const bool has_gap = random() % 20'000 == 0;
        for (Map* map : {&plain, &cached}) map->Add(key, has_gap);
      }
    }
    EXPECT_EQ(cached.Finish(), plain.Finish());
    EXPECT_TRUE(cached.output() == plain.output());
  }
}

TEST(FoldTable, RefusedValue_ReachesTheCombinerUnfolded) {
  Map map(1);
  for (const bool has_gap : {false, false, true, false}) map.Add("a", has_gap);
  EXPECT_EQ(map.Finish(), 3u);
}

TEST(FoldTable, KeysWithEqualHashesStayApart) {
  for (const size_t prefix_bytes : {0, 8, 40}) {
    std::unordered_map<uint32_t, std::string> seen;
    for (int number = 1'000'000;; ++number) {
      const std::string key = std::string(prefix_bytes, 'k') + std::to_string(number);
      const std::string padded = key + std::string(mr::detail::kKeyBlockBytes, '\0');
      const auto [other, is_new] =
          seen.emplace(mr::detail::KeyTable<8, 8>::HashOf({padded.data(), key.size()}), key);
      if (is_new) continue;
      Map map(1);
      for (int i = 0; i < 1000; ++i) map.Add(i % 2 == 0 ? key : other->second);
      EXPECT_EQ(map.Finish(), 2u);
      break;
    }
  }
}

TEST(FoldTable, GrowsOnlyWithinItsBudget) {
  for (const uint64_t budget : {16 << 20, 512 << 10}) {
    std::mt19937 random(1);
    Map map(budget);
    for (int i = 0; i < 150'000; ++i) map.Add(std::to_string(random() % 50'000));
    EXPECT_EQ(map.Finish() <= 50'000, budget > 1 << 20);
  }
}

TEST(FoldTable, StaysSmall_IfEqualKeysAreNeighbours) {
  Map map(1 << 30);
  for (int i = 0; i < 200'000; ++i) map.Add(std::to_string(i / 2));
  EXPECT_GT(map.written_records(), 50'000u);
  EXPECT_LT(map.Finish(), 100'100u);
  EXPECT_EQ(map.kept_bytes() >> 20, 256u);
}

TEST(FoldTable, FoldsAgain_AfterKeysThatNeverRepeat) {
  Map map(1);
  for (int i = 0; i < 200'000; ++i) map.Add(i < 10'000 ? std::to_string(i) : "same");
  EXPECT_LT(map.Finish(), 60'000u);
}

TEST(FoldTable, WaitsForALongTask_IfKeysRepeatRarely) {
  std::mt19937 random(1);
  Map map(1 << 28);
  for (int i = 0; i < 100'000; ++i) map.Add(std::to_string(random() % 800'000));
  EXPECT_GT(map.written_records(), 90'000u);
  for (int i = 0; i < 500'000; ++i) map.Add(std::to_string(random() % 10));
  EXPECT_LT(map.Finish(), 300'000u);
  EXPECT_EQ(map.kept_bytes(), 1u << 28);
}

// Each line has a key and a number.
template <class V, class R>
struct Numbers : mr::Job<std::pair<View, int16_t>, V> {
  void map(View line, mr::Emit<std::pair<View, int16_t>, V>& emit) {
    const auto f = mr::fields(line, ',');
    emit({f[0], f[0].size()}, mr::to<V>(f[1]));
  }
  using Reduce = R;
};

void CompareWithoutTable(const mr_job_def& plain, const mr_job_def& folding,
                         const std::vector<std::string>& rare_numbers) {
  for (const uint64_t seed : mr::test::MixedSeeds(1, 6)) {
    std::mt19937 random(seed);
    std::string input;
    for (int i = 0; i < 1000; ++i) {
      const std::string key = std::to_string(random() % 200) + ",";
      input += key + std::to_string(random() % 1000) + "\n";
      if (random() % 10 > 0) continue;
      // These cancel, so that the final sum fits.
      const std::string& rare = rare_numbers[random() % rare_numbers.size()];
      for (const char* sign : {"", "", "-", "-"}) input.append(key).append(sign) += rare + "\n";
    }
    mr::test::Options options;
    options.records_per_split = 300 + random() % 1000;
    options.combines = static_cast<int>(seed % 3);
    const auto expected = mr::test::Driver(plain, options).run({{"a", input, ""}});
    ASSERT_GT(expected.text().size(), 1000u) << expected.text();
    EXPECT_EQ(mr::test::Driver(folding, options).run({{"a", input, ""}}).text(), expected.text());
  }
}
template <class V, class R>
void CheckState(const std::vector<std::string>& rare_numbers) {
  using Job = Numbers<V, R>;
  SCOPED_TRACE(testing::PrintToString(rare_numbers) + mr::test::DefOf<Job>().combine_name);
  CompareWithoutTable(mr::test::DefOf<Job>(), Folding<Job>(), rare_numbers);
  EXPECT_GT(Folding<Job>::folded_records, 1000u);
}

TEST(FoldTable, EachNamedReduceHasTheSameResultAsWithoutIt) {
  const std::vector<std::string> reals = {"0.1", "1e-30", "1e20", "3e38", "0", "inf", "nan"};
  CheckState<float, mr::Sum>(reals);
  CheckState<double, mr::Mean>(reals);
  CheckState<double, mr::Top<3>>(reals);
  CheckState<double, mr::Aggregates<mr::Count, mr::Sum, mr::Min, mr::Max, mr::Mean>>(reals);
  CheckState<int64_t, mr::Mean>({"9223372036854775807"});
  CheckState<mr::Decimal<9, 2>, mr::Sum>({"9999999.99"});
}

struct Pairs : mr::Job<View, std::pair<double, int16_t>> {
  void map(View line, Emit& emit) {
    const auto f = mr::fields(line, ',');
    const auto number = mr::to<double>(f[1]);
    emit(f[0], {number / 7, std::abs(number) < 1000 ? 1 : number < 0 ? -30'000 : 30'000});
  }
  using Reduce = mr::Sum;
};

TEST(FoldTable, SumsOfPartsAreTheSameAsWithoutIt) {
  CompareWithoutTable(mr::test::DefOf<Pairs>(), Folding<Pairs>(),
                      {"1e-30", "1e20", "1e308", "inf"});
  EXPECT_GT(Folding<Pairs>::folded_records, 1000u);
}

TEST(FoldTable, IsBypassed_WhileSumsAreTooWide) {
  using Job = Numbers<double, mr::Sum>;
  std::string input;
  for (int i = 0; i < 20'000; ++i) input += "a,1.1e" + std::to_string(i / 4 % 4 * 30) + "\n";
  mr::test::Options options;
  options.records_per_split = 20'000;
  const auto run = [&](const mr_job_def& def) {
    return mr::test::Driver(def, options).run({{"a", input, ""}}).text();
  };
  EXPECT_EQ(run(Folding<Job>()), run(mr::test::DefOf<Job>()));
  EXPECT_LT(Folding<Job>::folded_records, 2000u);
}

}  // namespace fold_table
}  // namespace
