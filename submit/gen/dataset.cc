#include "submit/gen/dataset.h"

#include <algorithm>
#include <numeric>

#include "common/base/strings.h"

namespace mr::submit {
namespace {

constexpr size_t kDigitsMin = 5;

std::string PaddedNumber(uint64_t number, size_t digits) {
  const std::string text = StrCat(number);
  return std::string(digits - std::min(digits, text.size()), '0') + text;
}

// Where the files of a table begin, and where the last one ends.
std::vector<uint64_t> Boundaries(uint64_t units, uint64_t parts, Sizes sizes, Random random) {
  std::vector<uint64_t> at(parts + 1);
  if (sizes == Sizes::kEven || units < parts) {
    for (uint64_t i = 0; i <= parts; ++i)
      at[i] = static_cast<uint64_t>(static_cast<unsigned __int128>(units) * i / parts);
    return at;
  }
  // Random places, but with at least one unit between two of them.
  const uint64_t spare = units - parts;
  for (uint64_t i = 1; i < parts; ++i) at[i] = random.Below(spare + 1);
  at[parts] = spare;
  std::sort(at.begin(), at.end());
  for (uint64_t i = 0; i <= parts; ++i) at[i] += i;
  return at;
}

}  // namespace

std::vector<DataFile> CutIntoFiles(const Dataset& data, uint64_t parts, Sizes sizes,
                                   uint64_t seed) {
  const size_t digits = std::max(kDigitsMin, StrCat(parts - 1).size());
  std::vector<DataFile> files;
  for (size_t table = 0; table < data.tables.size(); ++table) {
    const std::string& name = data.tables[table].name;
    const std::string prefix = name.empty() ? "part-" : StrCat("part-", name, "-");
    const std::vector<uint64_t> at =
        Boundaries(data.tables[table].units, parts, sizes, RandomOf(seed, ~table));
    for (uint64_t i = 0; i < parts; ++i)
      files.push_back({prefix + PaddedNumber(i, digits), table, at[i], at[i + 1]});
  }
  return files;
}

Json TopTen(std::span<const uint64_t> counts, const std::function<std::string(size_t)>& name_of,
            const std::string& name, const std::string& count) {
  std::vector<size_t> order(counts.size());
  std::iota(order.begin(), order.end(), size_t{0});
  const auto end = order.begin() + static_cast<std::ptrdiff_t>(std::min<size_t>(10, order.size()));
  std::partial_sort(order.begin(), end, order.end(), [&](size_t a, size_t b) {
    return counts[a] != counts[b] ? counts[a] > counts[b] : name_of(a) < name_of(b);
  });
  Json top = Json::array();
  for (auto index = order.begin(); index != end && counts[*index] > 0; ++index)
    top.push_back({{name, name_of(*index)}, {count, counts[*index]}});
  return top;
}

}  // namespace mr::submit
