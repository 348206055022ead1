#include "coordinator/core/state/input_list.h"

#include <gtest/gtest.h>

#include "common/base/strings.h"

namespace mr::coordinator {
namespace {

std::vector<wire::InputFile> NumberedFiles(size_t first, size_t count) {
  std::vector<wire::InputFile> files;
  for (size_t i = first; i < first + count; ++i)
    files.push_back({StrCat("/data/part-", i), "", i, 5, wire::Compression::kNone});
  return files;
}

StoredPage StoredPageOf(const std::string& name, const std::vector<wire::InputFile>& files) {
  return std::make_shared<const wire::InputsStored>(PackInputs(name, files));
}

TEST(InputList, ListedFilesAndPages_AreOneList) {
  const InputList list(NumberedFiles(0, 3),
                       {StoredPageOf("a", NumberedFiles(3, 700)), StoredPageOf("empty", {}),
                        StoredPageOf("b", NumberedFiles(703, 256))});
  ASSERT_EQ(list.size(), 959u);
  EXPECT_EQ(list.Range(0, 5000), NumberedFiles(0, 959));
  EXPECT_EQ(list.Range(700, 5), NumberedFiles(700, 5));
  EXPECT_EQ(list.total_bytes(), 958u * 959 / 2);
  EXPECT_EQ(list.Listed(), NumberedFiles(0, 3));
  EXPECT_EQ(list.PageNames(), (std::vector<std::string>{"a", "empty", "b"}));
}

TEST(InputList, MoreBlocksThanStayUnpacked_AreReadInAnyOrder) {
  const InputList list(NumberedFiles(0, 30'000), {});
  for (size_t step = 0, i = 0; step < 500; ++step, i = (i + 7919) % list.size())
    ASSERT_EQ(list[i], NumberedFiles(i, 1).front());
}

TEST(InputList, Shapes_HaveWhatAPlanNeeds) {
  std::vector<wire::InputFile> files = NumberedFiles(10, 2);
  EXPECT_FALSE(InputList(files, {}).has_hosts());
  files[1].compression = wire::Compression::kBgzf;
  files[1].data_begin = 4;
  files[1].blocks = {{0, {"h1"}}};
  const InputList list(files, {});
  EXPECT_TRUE(list.has_hosts());
  const auto parts = [&list](size_t index) {
    const FileShape shape = list.ShapeOf(index);
    return std::tuple(shape.size_bytes, shape.compression, shape.has_data_begin, shape.has_hosts);
  };
  EXPECT_EQ(parts(0), std::tuple(10u, wire::Compression::kNone, false, false));
  EXPECT_EQ(parts(1), std::tuple(11u, wire::Compression::kBgzf, true, true));
}

TEST(InputList, TotalBytes_DoesNotWrap) {
  std::vector<wire::InputFile> files = NumberedFiles(5, 2);
  files[0].size_bytes = UINT64_MAX - 1;
  EXPECT_EQ(InputList(files, {}).total_bytes(), UINT64_MAX);
}

TEST(InputList, IsIntact_NoticesEachKindOfDamage) {
  const wire::InputsStored page = PackInputs("a", NumberedFiles(0, 300));
  EXPECT_TRUE(IsIntact(page));
  const auto is_intact_after = [&page](const auto& damage) {
    wire::InputsStored copy = page;
    damage(copy);
    return IsIntact(copy);
  };
  EXPECT_FALSE(is_intact_after([](auto& copy) { copy.blocks[1][5] ^= 1; }));
  EXPECT_FALSE(is_intact_after([](auto& copy) { copy.blocks.pop_back(); }));
  EXPECT_FALSE(is_intact_after([](auto& copy) { copy.sizes.push_back(1); }));
  EXPECT_FALSE(is_intact_after([](auto& copy) { copy.traits[0] = 9; }));
}

}  // namespace
}  // namespace mr::coordinator
