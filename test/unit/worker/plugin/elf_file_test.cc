#include "worker/plugin/elf_file.h"

#include <elf.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

namespace mr::worker {
namespace {

using ::testing::Contains;
using ::testing::Field;
using ::testing::HasSubstr;

// Each test damages a copy of a real plugin.
class ElfFileTest : public ::testing::Test {
 protected:
  void SetUp() override {
    directory_ = *CreateTemporaryDirectory(JoinPath(::testing::TempDir(), "elf-"));
    path_ = JoinPath(directory_, "plugin.so");
    bytes_ = *ReadWholeFile(PosixEnv(), MR_TEST_PLUGIN);
  }
  void TearDown() override { ASSERT_TRUE(PosixEnv().RemoveTree(directory_)); }

  template <class T>
  T& At(uint64_t offset) {
    return *reinterpret_cast<T*>(bytes_.data() + offset);
  }
  Elf64_Ehdr& Header() { return At<Elf64_Ehdr>(0); }
  Elf64_Shdr& SectionHeader(std::string_view name) {
    const auto elf = ElfFile::Open(PosixEnv(), MR_TEST_PLUGIN);
    const size_t index = elf->FindSection(name) - elf->sections().data();
    return At<Elf64_Shdr>(Header().e_shoff + index * sizeof(Elf64_Shdr));
  }
  // With `size`, the file is padded with a hole.
  Result<ElfFile> Open(off_t size = 0) {
    EXPECT_TRUE(ReplaceFile(PosixEnv(), path_, bytes_));
    EXPECT_TRUE(size == 0 || ::truncate(path_.c_str(), size) == 0);
    return ElfFile::Open(PosixEnv(), path_);
  }
  template <class T>
  static std::string ErrorOf(const Result<T>& result) {
    return result ? "no error" : result.error().text;
  }

  std::string directory_;
  std::string path_;
  std::string bytes_;
};

// The file is larger than what ReadWholeFile accepts, so it must be read through its descriptor.
TEST_F(ElfFileTest, LargeFile_HasItsTables) {
  const auto elf = Open(off_t{4} << 30);
  ASSERT_TRUE(elf) << elf.error().text;
  EXPECT_TRUE(elf->Exports("mr_plugin_entry").value());
  EXPECT_FALSE(elf->Exports("mr_plugin").value());
  EXPECT_THAT(elf->NeededLibraries().value(), Contains("libc.so.6"));
  EXPECT_THAT(elf->VersionNeeds().value(),
              Contains(Field(&ElfFile::VersionNeed::library, "libc.so.6")));
  EXPECT_TRUE(elf->DefinedVersions().value().empty());
  EXPECT_THAT(elf->BuildId(), ::testing::MatchesRegex("[0-9a-f]{16,}"));
}

TEST_F(ElfFileTest, DamagedSectionTable_IsNamed) {
  const std::string good = bytes_;
  Header().e_shnum = 0;  // libelf would take the count from section 0
  EXPECT_THAT(ErrorOf(Open()), HasSubstr("(no section table)"));
  bytes_ = good;
  Header().e_shnum = 0xffff;
  EXPECT_THAT(ErrorOf(Open()), HasSubstr("(its section table is cut off)"));
  bytes_ = good;
  Header().e_shstrndx = Header().e_shnum;
  EXPECT_THAT(ErrorOf(Open()), HasSubstr("(no section names)"));
  bytes_ = good;
  SectionHeader(".text").sh_offset = UINT64_MAX;
  EXPECT_THAT(ErrorOf(Open()), HasSubstr("(a section is cut off)"));
}

TEST_F(ElfFileTest, TableAboveTheLimit_IsNotRead) {
  SectionHeader(".dynstr").sh_size = (256U << 20) + 1;
  const auto elf = Open(off_t{1} << 30);
  ASSERT_TRUE(elf);
  EXPECT_THAT(ErrorOf(elf->Exports("mr_plugin_entry")), HasSubstr("damaged"));
  EXPECT_THAT(ErrorOf(elf->ReadSection(*elf->FindSection(".dynstr"))), HasSubstr("damaged"));
}

TEST_F(ElfFileTest, CompressedStringTable_IsNotInflated) {
  SectionHeader(".dynstr").sh_flags |= SHF_COMPRESSED;
  EXPECT_THAT(ErrorOf(Open().value().Exports("mr_plugin_entry")), HasSubstr("damaged"));
}

TEST_F(ElfFileTest, VersionOffsetBeyond32Bits_DoesNotWrap) {
  const uint64_t start = SectionHeader(".gnu.version_r").sh_offset;
  auto& need = At<Elf64_Verneed>(start);
  need.vn_cnt = 2;
  At<Elf64_Vernaux>(start + need.vn_aux).vna_next = -need.vn_aux;
  EXPECT_THAT(ErrorOf(Open().value().VersionNeeds()), HasSubstr("version table is truncated"));
}

TEST_F(ElfFileTest, LongName_IsTruncated) {
  SectionHeader(".text").sh_name = 0;
  SectionHeader(".shstrtab").sh_offset = bytes_.size();
  SectionHeader(".shstrtab").sh_size = 100'001;
  bytes_ += std::string(100'000, 'x') + '\0';
  EXPECT_NE(Open().value().FindSection(std::string(1024, 'x')), nullptr);
}

TEST_F(ElfFileTest, FileThatShrinks_IsAnError) {
  const auto elf = Open();
  ASSERT_TRUE(elf);
  ASSERT_EQ(::truncate(path_.c_str(), 0), 0);
  EXPECT_THAT(ErrorOf(elf->Exports("mr_plugin_entry")), HasSubstr("damaged"));
  EXPECT_THAT(ErrorOf(elf->ReadSection(*elf->FindSection(".text"))), HasSubstr("it shrank"));
}

}  // namespace
}  // namespace mr::worker
