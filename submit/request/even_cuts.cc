#include "submit/request/even_cuts.h"

#include <algorithm>
#include <numeric>

#include "common/base/logging.h"

namespace mr::submit {
namespace {

// Element k of the result is the first item from which k parts reach the end, if each has one item
// or weighs at most `limit`. sums[i] is the weight of the items before i.
std::vector<size_t> EarliestBeginnings(std::span<const double> sums, double limit, uint32_t parts) {
  std::vector<size_t> earliest(size_t{parts} + 1, 0);
  earliest[0] = sums.size() - 1;
  for (uint32_t k = 1; k <= parts && earliest[k - 1] > 0; ++k) {
    const size_t end = earliest[k - 1];
    const auto is_too_heavy = [&](double before) { return sums[end] - before > limit; };
    const std::span<const double> choices = sums.first(end - 1);
    earliest[k] =
        static_cast<size_t>(std::ranges::partition_point(choices, is_too_heavy) - choices.begin());
  }
  return earliest;
}

// The lowest limit with which the parts hold all items.
double LowestPartLimit(std::span<const double> sums, uint32_t parts) {
  constexpr int kHalvings = 40;
  double too_low = 0, enough = sums.back();
  for (int i = 0; i < kHalvings; ++i) {
    const double middle = std::midpoint(too_low, enough);
    (EarliestBeginnings(sums, middle, parts).back() == 0 ? enough : too_low) = middle;
  }
  return enough;
}

}  // namespace

std::vector<size_t> EvenCuts(std::span<const double> weights, uint32_t parts) {
  const size_t count = weights.size();
  std::vector<size_t> cuts;
  if (count <= parts || parts <= 1) {
    for (size_t i = 1; i < parts; ++i) cuts.push_back(std::min(i, count));
    return cuts;
  }
  std::vector<double> sums(count + 1, 0);
  std::partial_sum(weights.begin(), weights.end(), sums.begin() + 1);
  const double limit = LowestPartLimit(sums, parts);
  const std::vector<size_t> earliest = EarliestBeginnings(sums, limit, parts);
  // Filling each part to the limit would leave little for the last ones. So each takes an even
  // share of the rest, as far as the limit allows. A dominant item takes only one part, so it
  // counts as no more than the limit.
  double rest = 0;
  for (const double weight : weights) rest += std::min(weight, limit);
  size_t cut = 0;
  for (uint32_t later = parts - 1; later > 0; --later) {
    const size_t begin = cut;
    const double even = rest / (later + 1);
    double taken = 0;
    for (; cut < count - later; ++cut) {
      const double weight = std::min(weights[cut], limit);
      const bool may_end = cut > begin && cut >= earliest[later];
      if (may_end && (taken + weight / 2 >= even || sums[cut + 1] - sums[begin] > limit)) break;
      taken += weight;
    }
    DCHECK_LT(begin, cut);
    cuts.push_back(cut);
    rest -= taken;
  }
  DCHECK_LT(cut, count);  // the last part is not empty either
  return cuts;
}

}  // namespace mr::submit
