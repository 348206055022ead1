#include "submit/request/inputs/input_content.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/strings.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

using ::testing::HasSubstr;
using wire::Compression;

const std::string kGzipHead("\x1f\x8b\x08\0", 4);
const std::string kBgzfHead("\x1f\x8b\x08\x04\0\0\0\0\0\xff\x06\0BC\x02\0\x1b\0", 18);

wire::InputFile AutoFile(const std::string& path) {
  const auto stat = PosixEnv().Stat(path);
  return {path, "", stat ? stat->size_bytes : 0, stat ? stat->mtime_ns : 0, Compression::kAuto};
}

// The compression that JudgeInputs determines for one file.
Result<Compression> JudgeFile(const std::string& path,
                              wire::InputFormat format = wire::InputFormat::kLines,
                              InputCompression given = std::nullopt) {
  wire::JobSpec spec;
  spec.config.reading.input_format = format;
  spec.inputs = {AutoFile(path)};
  MR_RETURN_IF_ERROR(JudgeInputs(PosixEnv(), given, spec));
  return spec.inputs.front().compression;
}

TEST(JudgeInputs, Lines_BytesDecide) {
  TemporaryTree tree;
  EXPECT_EQ(*JudgeFile(tree.Write("a.txt", "text")), Compression::kNone);
  EXPECT_EQ(*JudgeFile(tree.Write("a.log", kGzipHead)), Compression::kGzip);
  EXPECT_EQ(*JudgeFile(tree.Write("b.GZ", kGzipHead)), Compression::kGzip);
  EXPECT_EQ(*JudgeFile(tree.Write("c", "\x28\xb5\x2f\xfd")), Compression::kZstd);
  EXPECT_EQ(*JudgeFile(tree.Write("empty", "")), Compression::kNone);
  EXPECT_EQ(*JudgeFile(tree.Write("d.bz2", "BZh91AY&SY")), Compression::kBzip2);
  EXPECT_EQ(*JudgeFile(tree.Write("e", std::string("\xfd"
                                                   "7zXZ\0",
                                                   6))),
            Compression::kXz);
  EXPECT_EQ(*JudgeFile(tree.Write("f.log.LZ4.12", "\x04\x22\x4d\x18")), Compression::kLz4);
  EXPECT_EQ(*JudgeFile(tree.Write("g.gz", kBgzfHead)), Compression::kBgzf);
  const auto old = JudgeFile(tree.Write("d.Z", "\x1f\x9d\x90"));
  EXPECT_EQ(old.error().code, ErrorCode::kInvalidArgument);
  EXPECT_THAT(old.error().text, HasSubstr("d.Z looks like compress (.Z)"));
  EXPECT_THAT(JudgeFile(tree.Write("parquet", std::string("PAR1\x01\0\0\0PAR1", 12))).error().text,
              HasSubstr("Parquet"));
  EXPECT_THAT(JudgeFile(tree.Write("empty.gz", "")).error().text, HasSubstr("empty.gz is empty"));
}

TEST(JudgeInputs, LooksLike_IsForPrograms) {
  TemporaryTree tree;
  const auto looks_like = [&](const std::string& path) {
    wire::JobSpec spec;
    spec.inputs = {AutoFile(path)};
    RefusedInput what;
    EXPECT_FALSE(JudgeInputs(PosixEnv(), std::nullopt, spec, &what).has_value());
    return what.looks_like;
  };
  EXPECT_EQ(looks_like(tree.Write("d.7z", "7z\xbc\xaf\x27\x1c")), "a 7-Zip archive");
  EXPECT_EQ(looks_like(tree.Write("x.gz", "text")), "text");
  EXPECT_EQ(looks_like(tree.Write("empty.gz", "")), "an empty file");
}

TEST(JudgeInputs, Given_TheUserInsists) {
  TemporaryTree tree;
  const std::string path = tree.Write("d.bz2", "BZh91AY&SY");
  for (const Compression given : {Compression::kNone, Compression::kGzip, Compression::kZstd})
    EXPECT_EQ(*JudgeFile(path, wire::InputFormat::kBlocks, given), given);
}

TEST(JudgeInputs, OtherFormats_NamesDecide) {
  TemporaryTree tree;
  for (const auto format : {wire::InputFormat::kWhole, wire::InputFormat::kFixed}) {
    EXPECT_EQ(*JudgeFile(tree.Write("a.log", kGzipHead), format), Compression::kNone);
    EXPECT_EQ(*JudgeFile(tree.Write("a.gz", kGzipHead), format), Compression::kGzip);
    EXPECT_EQ(*JudgeFile(tree.Write("a.parquet", "PAR1PAR1"), format), Compression::kNone);
  }
}

// Files that the kernel generates report a size of 0 (/proc) or 4096 bytes (/sys).
TEST(JudgeInputs, SizesThatLie_AreRefusedInEveryFormat) {
  for (const auto format : {wire::InputFormat::kLines, wire::InputFormat::kWhole})
    EXPECT_THAT(JudgeFile("/proc/version", format).error().text,
                HasSubstr("does not contain the 0 bytes"));
  if (PosixEnv().Exists("/sys/kernel/mm/transparent_hugepage/enabled")) {
    EXPECT_THAT(JudgeFile("/sys/kernel/mm/transparent_hugepage/enabled").error().text,
                HasSubstr("4096 bytes"));
  }
}

TEST(JudgeInputs, ManySmallFiles_AreLeftToTheWorkers) {
  TemporaryTree tree;
  wire::JobSpec spec;
  spec.config.splits.split_bytes = 10;
  spec.inputs.assign(301, AutoFile(tree.Write("small", "text")));
  spec.inputs.push_back(AutoFile(tree.Write("large", "text that makes two splits")));
  ASSERT_TRUE(JudgeInputs(PosixEnv(), std::nullopt, spec).has_value());
  EXPECT_EQ(spec.inputs[299].compression, Compression::kNone);
  EXPECT_EQ(spec.inputs[300].compression, Compression::kAuto);
  EXPECT_EQ(spec.inputs[301].compression, Compression::kNone) << "or it could not be split";
}

// For --like and describe --spec: a repeated job reads its inputs the same way.
TEST(GivenCompression, OnlyWhatAutoWouldNotDo) {
  TemporaryTree tree;
  const auto given = [&](const std::string& path, InputCompression option) {
    wire::JobSpec spec;
    spec.inputs = {AutoFile(path)};
    EXPECT_TRUE(JudgeInputs(PosixEnv(), option, spec).has_value());
    return GivenCompression(PosixEnv(), spec);
  };
  const std::string text = tree.Write("a.txt", "text"), gzip = tree.Write("log", kGzipHead);
  const std::string old = tree.Write("d.Z", "\x1f\x9d\x90"), bgzf = tree.Write("b.gz", kBgzfHead);
  EXPECT_EQ(given(text, std::nullopt), "auto");
  EXPECT_EQ(given(text, Compression::kNone), "auto") << "the same";
  EXPECT_EQ(given(gzip, std::nullopt), "auto");
  EXPECT_EQ(given(gzip, Compression::kNone), "none");
  EXPECT_EQ(given(old, Compression::kNone), "none") << "auto refuses it";
  EXPECT_EQ(given(bgzf, std::nullopt), "auto");
  EXPECT_EQ(given(bgzf, Compression::kGzip), "gzip") << "one task reads it";
  EXPECT_EQ(given(text, Compression::kZstd), "zstd");

  wire::JobSpec spec;
  spec.inputs = {AutoFile(text)};
  spec.inputs.front().compression = Compression::kNone;
  tree.Write("a.txt", kGzipHead + "since then");
  EXPECT_EQ(GivenCompression(PosixEnv(), spec), "auto") << "another file by now";
}

TEST(ParseInputCompression, Words) {
  EXPECT_EQ(*ParseInputCompression(""), std::nullopt);
  EXPECT_EQ(*ParseInputCompression("auto"), std::nullopt);
  EXPECT_EQ(*ParseInputCompression("none"), Compression::kNone);
  EXPECT_EQ(*ParseInputCompression("gzip"), Compression::kGzip);
  EXPECT_EQ(*ParseInputCompression("zstd"), Compression::kZstd);
  EXPECT_EQ(*ParseInputCompression("bzip2"), Compression::kBzip2);
  EXPECT_EQ(*ParseInputCompression("xz"), Compression::kXz);
  EXPECT_EQ(*ParseInputCompression("lz4"), Compression::kLz4);
  EXPECT_EQ(*ParseInputCompression("bgzf"), Compression::kBgzf);
  EXPECT_THAT(ParseInputCompression("rar").error().text,
              HasSubstr("'rar' is not one of auto, none, gzip, zstd"));
}

TEST(TellCompression, SaysWhatCanBeSplit) {
  wire::JobSpec spec;
  for (const Compression compression : {Compression::kGzip, Compression::kNone, Compression::kGzip,
                                        Compression::kBgzf, Compression::kAuto})
    spec.inputs.push_back({"/in", "", 1, 1, compression});
  EXPECT_THAT(
      TellCompression(spec),
      testing::ElementsAre("gzip: 2 files; 1 file = 1 task; bgzip FILE makes it splittable, "
                           "and every gzip reads it",
                           "bgzf: 1 file, split like plain text"));
  spec.config.reading.input_format = wire::InputFormat::kCsv;
  EXPECT_THAT(TellCompression(spec), testing::ElementsAre("gzip: 2 files; 1 file = 1 task",
                                                          "bgzf: 1 file; 1 file = 1 task"));
}

}  // namespace
}  // namespace mr::submit
