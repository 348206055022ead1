#include <memory>

#include "submit/gen/kinds.h"
#include "submit/gen/rows.h"
#include "submit/gen/words.h"

namespace mr::submit {
namespace {

constexpr uint32_t kHotKey = 0;
enum SkewCount : size_t { kSkewRows, kHotRows, kSum, kSkewCounts };

}  // namespace

Dataset SkewData(const DataRequest& request) {
  const auto words = std::make_shared<const Words>(request.zipf);
  const double share = static_cast<double>(request.share_permille) / 1000;
  const auto append = [words, share, seed = request.seed](uint64_t unit, std::string& out,
                                                          Counts& counts) {
    Random random = RandomOf(seed, unit);
    uint32_t key = kHotKey;
    if (!random.Chance(share)) {
      do key = words->Draw(random);
      while (key == kHotKey);
    }
    const uint64_t number = random.Below(1000);
    AppendRow(out, random, words->Text(key), number);
    ++counts[kSkewRows];
    counts[kHotRows] += key == kHotKey ? 1 : 0;
    counts[kSum] += number;
  };
  const auto answers = [words](const Counts& counts) -> Json {
    return {{"records", counts[kSkewRows]},
            {"sum", counts[kSum]},
            {"key", words->Text(kHotKey)},
            {"records_of_key", counts[kHotRows]},
            {"share_of_key",
             static_cast<double>(counts[kHotRows]) / static_cast<double>(counts[kSkewRows])}};
  };
  return {{{"", request.size_bytes / kRowBytes, append}}, kSkewCounts, answers};
}

}  // namespace mr::submit
