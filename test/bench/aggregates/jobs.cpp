// Each built-in aggregate beside the reduce() that a user would write instead. See run.py.
#include <algorithm>
#include <cmath>
#include <map>
#include <mr/mr.hpp>
#include <mr/statistics.hpp>
#include <unordered_set>
#include <vector>

namespace {

using mr::View;
using Point = std::array<double, 4>;
using Money = mr::Decimal<15, 2>;

// ---- values, made from random bits ----

int64_t Long(uint64_t bits) { return static_cast<int64_t>(bits % 100'000); }
double Real(uint64_t bits) { return static_cast<double>(bits % 1'000'000) / 1000; }
double Time(uint64_t bits) { return 1.8e9 + Real(bits); }
// From 1e-20 to 1e20.
double Wide(uint64_t bits) { return std::bit_cast<double>((957 + bits % 133) << 52 | bits >> 12); }
Money Price(uint64_t bits) { return Money::from_unscaled(Long(bits)); }
Point Place(uint64_t bits) { return {Real(bits), Real(bits / 3), Real(bits / 5), Real(bits / 7)}; }
std::optional<double> Maybe(uint64_t bits) {
  return bits % 11 > 0 ? std::optional(Real(bits)) : std::nullopt;
}
View Name(uint64_t bits) {
  return View("the quick brown fox jumps over the lazy dog and runs far away")
      .substr(bits % 47, 12);
}

template <auto kValue>
struct Rows : mr::Job<int64_t, decltype(kValue(0))> {
  mr::Param<uint64_t> keys{"keys", "the number of different keys", 100};
  void map(View number, typename Rows::Emit& emit) {
    mr::Rng random(mr::to<uint64_t>(number));
    const auto key = static_cast<int64_t>(random() % *keys);
    emit(key, kValue(random()));
  }
};

template <auto kValue, class R>
struct BuiltIn : Rows<kValue> {
  using Reduce = R;
};

template <auto kValue, auto kLoop>
struct ByHand : Rows<kValue> {
  void reduce(int64_t key, typename ByHand::Values& values, mr::Out& out) {
    kLoop(values, [&](const auto& result) { out.kv(key, result); });
  }
};

// ---- the obvious loops ----

constexpr auto kCount = [](auto& values, auto write) {
  uint64_t count = 0;
  for ([[maybe_unused]] const auto value : values) ++count;
  write(count);
};
constexpr auto kSum = [](auto& values, auto write) {
  decltype(values.value()) sum{};
  for (const auto value : values) sum += value;
  write(sum);
};
constexpr auto kSumOfPoints = [](auto& values, auto write) {
  Point sum{};
  for (const Point point : values) {
    for (size_t i = 0; i < sum.size(); ++i) sum[i] += point[i];
  }
  write(sum);
};
constexpr auto kMean = [](auto& values, auto write) {
  double sum = 0, count = 0;
  for (const double value : values) sum += value, ++count;
  write(sum / count);
};
constexpr auto kMin = [](auto& values, auto write) {
  double least = INFINITY;
  for (const double value : values) least = std::min(least, value);
  write(least);
};
constexpr auto kLastName = [](auto& values, auto write) {
  uint64_t count = 0;
  std::string last;
  for (const View name : values) {
    ++count;
    if (name > last) last = name;
  }
  write(std::tuple(count, last));
};
constexpr auto kSummary = [](auto& values, auto write) {
  uint64_t count = 0, numbers = 0;
  double sum = 0, least = INFINITY, most = -INFINITY;
  for (const std::optional<double> value : values) {
    ++count;
    if (!value) continue;
    ++numbers;
    sum += *value;
    least = std::min(least, *value);
    most = std::max(most, *value);
  }
  write(std::tuple(count, sum, sum / static_cast<double>(numbers), least, most));
};
// Welford's method.
constexpr auto kSpread = [](auto& values, auto write) {
  uint64_t count = 0;
  double mean = 0, squares = 0;
  for (const auto value : values) {
    const double step = static_cast<double>(value) - mean;
    mean += step / static_cast<double>(++count);
    squares += step * (static_cast<double>(value) - mean);
  }
  write(std::tuple(count, mean, std::sqrt(squares / static_cast<double>(count - 1))));
};
constexpr auto kMedian = [](auto& values, auto write) {
  std::vector<double> all;
  for (const double value : values) all.push_back(value);
  const auto middle = all.begin() + std::ssize(all) / 2;
  std::nth_element(all.begin(), middle, all.end());
  write(((all.size() % 2 == 1 ? *middle : *std::max_element(all.begin(), middle)) + *middle) / 2);
};
constexpr auto kDistinct = [](auto& values, auto write) {
  std::unordered_set<int64_t> seen;
  for (const int64_t value : values) seen.insert(value);
  write(seen.size());
};
constexpr auto kHistogram = [](auto& values, auto write) {
  std::map<int64_t, uint64_t> counts;
  for (const int64_t value : values) ++counts[value];
  for (const auto& [value, count] : counts) write(std::pair(value, count));
};
constexpr auto kTop = [](auto& values, auto write) {
  std::vector<double> all;
  for (const double value : values) all.push_back(value);
  const auto end = all.begin() + std::min<std::ptrdiff_t>(3, std::ssize(all));
  std::partial_sort(all.begin(), end, all.end(), std::greater());
  std::for_each(all.begin(), end, write);
};

using Summary = mr::Aggregates<mr::Count, mr::Sum, mr::Mean, mr::Min, mr::Max>;
using Spread = mr::Aggregates<mr::Count, mr::Mean, mr::StdDev>;
using CountAndMax = mr::Aggregates<mr::Count, mr::Max>;

}  // namespace

// run.py compiles one pair at a time, as a user's plugin would have it.
struct Named : BuiltIn<VALUE, REDUCE> {};
struct Written : ByHand<VALUE, LOOP> {};
MR_JOB(Named);
MR_JOB(Written);
