#include "submit/request/inputs/input_pages.h"

#include <gtest/gtest.h>

#include <limits>

#include "common/wire/codec.h"
#include "common/wire/request_size.h"

namespace mr::submit {
namespace {

std::vector<wire::InputFile> Inputs(size_t count) {
  std::vector<wire::InputFile> inputs;
  for (size_t i = 0; i < count; ++i) {
    inputs.push_back({"/data/part-" + std::to_string(i), "tag",
                      std::numeric_limits<uint64_t>::max(), std::numeric_limits<int64_t>::min(),
                      wire::Compression::kLz4});
  }
  return inputs;
}

TEST(InputPages, ShortListStaysInTheRequest) { EXPECT_TRUE(DivideIntoPages(Inputs(1000)).empty()); }

void ExpectPagesThatFit(const std::vector<wire::InputFile>& all) {
  const auto pages = DivideIntoPages(all);
  EXPECT_GT(pages.size(), 3u);
  std::vector<wire::InputFile> together;
  for (const auto inputs : pages) {
    const std::string bytes = wire::Encode(wire::InputPage{{inputs.begin(), inputs.end()}});
    EXPECT_LE(bytes.size(), wire::kBlobChunkBytes);
    const auto page = wire::Decode<wire::InputPage>(bytes);
    ASSERT_TRUE(page.has_value()) << page.error().text;
    EXPECT_LE(page->inputs.size(), wire::kMaxInputsPerPage);
    together.insert(together.end(), page->inputs.begin(), page->inputs.end());
  }
  EXPECT_EQ(together, all);
}

TEST(InputPages, LongListTravelsInPagesThatFitIntoOnePiece) { ExpectPagesThatFit(Inputs(100'000)); }

TEST(InputPages, EverythingThatIsKnownAboutAFileCounts) {
  std::vector<wire::InputFile> inputs = Inputs(10'000);
  for (wire::InputFile& input : inputs) {
    input.etag = std::string(100, 'e');
    input.blocks.assign(10, {1u << 27, {"datanode-1.example.org"}});
  }
  ExpectPagesThatFit(inputs);
}

}  // namespace
}  // namespace mr::submit
