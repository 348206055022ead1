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

TEST(InputPages, ShortListStaysInTheRequest) {
  EXPECT_TRUE(DivideIntoPages(Inputs(1000))->empty());
}

void ExpectPagesThatFit(const std::vector<wire::InputFile>& all) {
  const auto pages = DivideIntoPages(all).value();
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

// The documented limit of 2 million files needs full pages.
TEST(InputPages, PathsOfUpTo200BytesFillTheirPages) {
  for (const size_t length : {2, 20, 200}) {
    const std::vector<wire::InputFile> inputs(4 * wire::kMaxInputsPerPage,
                                              {std::string(length, '/'), ""});
    EXPECT_EQ(DivideIntoPages(inputs)->size(), 4u) << length;
    ExpectPagesThatFit(inputs);
  }
}

TEST(InputPages, FilesThatNeedMuchMemoryGetSmallerPages) {
  std::vector<wire::InputFile> inputs = Inputs(4000);
  for (wire::InputFile& input : inputs) input.blocks.assign(10, {1, {"a", "b", "c"}});
  ExpectPagesThatFit(inputs);
}

TEST(InputPages, TooManyFilesAreRefused) {
  std::vector<wire::InputFile> inputs = Inputs(wire::kMaxInputPages + 1);
  for (wire::InputFile& input : inputs) input.path.resize(wire::kBlobChunkBytes / 2, 'x');
  EXPECT_EQ(DivideIntoPages(inputs).error().text,
            "the job has 513 input files; with names of this length, the limit is 512. Split the "
            "job, or merge small files");
}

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
