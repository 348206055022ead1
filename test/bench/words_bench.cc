// The speed of mr::words and mr::utf8_words alone, for test/bench/words.
//   words_bench FILE
// Prints the best CPU time of each in nanoseconds per byte: for the whole text, and line by line.
#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <iterator>
#include <mr/utf8.hpp>
#include <string>
#include <vector>

namespace {

volatile std::size_t checksum = 0;

template <class Words>
[[gnu::noinline]] double SplitSeconds(const std::vector<mr::View>& texts) {
  const std::clock_t start = std::clock();
  std::size_t sum = 0;
  for (const mr::View text : texts) {
    for (const mr::View word : Words(text))
      sum += word.size() + static_cast<unsigned char>(word[0]);
  }
  checksum = sum;
  return static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  std::ifstream file(argv[1], std::ios::binary);
  const std::string text{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  std::vector<mr::View> lines;
  mr::each_line(text, [&lines](mr::View line) { lines.push_back(line); });
  for (const std::vector<mr::View>& texts : {std::vector<mr::View>{text}, lines}) {
    std::array<double, 2> best = {1e9, 1e9};
    for (int run = 0; run < 100; ++run) {
      best[0] = std::min(best[0], SplitSeconds<mr::words>(texts));
      best[1] = std::min(best[1], SplitSeconds<mr::utf8_words>(texts));
    }
    for (const double seconds : best)
      std::printf("%f\n", seconds * 1e9 / static_cast<double>(text.size()));
  }
}
