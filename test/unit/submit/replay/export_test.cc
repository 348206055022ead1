#include "submit/replay/export.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <string>

#include "common/wire/codec.h"
#include "test/unit/submit/replay/orders.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

using ::testing::HasSubstr;

constexpr uint64_t kPlenty = 1u << 20;

class ExportCapsuleTest : public ::testing::Test {
 protected:
  // A capsule whose task reads bytes 6 to 12 of a file with lines of 4 bytes, and a side file.
  Capsule Make() {
    wire::CapsuleOrder order = MapOrder();
    const std::string path = tree_.Write("in/a.txt", "aaa\nbbb\nccc\nddd\neee\n");
    order.assignment.work = wire::MapWork{{{{path, "", 20, 1}, 6, 13}}};
    order.assignment.config.code.side_files["stop"] = tree_.Write("stop.txt", "the");
    return MakeCapsule(PosixEnv(), order, "plugin").value();
  }
  // Exports it, moves the directory, removes the originals, and opens it again.
  Capsule Moved(const Capsule& capsule) {
    const auto bytes = ExportCapsule(PosixEnv(), capsule, tree_.Path("d"), kPlenty);
    EXPECT_TRUE(bytes.has_value()) << bytes.error().text;
    EXPECT_TRUE(PosixEnv().Rename(tree_.Path("d"), tree_.Path("e")).has_value());
    EXPECT_TRUE(PosixEnv().RemoveTree(tree_.Path("in")).has_value());
    return OpenExported(PosixEnv(), tree_.Path("e")).value();
  }
  static std::string Read(const std::string& path) {
    return ReadWholeFile(PosixEnv(), path).value_or("cannot read " + path);
  }
  const TemporaryTree tree_;
};

TEST_F(ExportCapsuleTest, Moved_HasTheBytesOfTheSplitAndWholeRecords) {
  const Capsule opened = Moved(Make());
  const wire::Split& split = std::get<wire::MapWork>(opened.order.assignment.work).splits.at(0);
  EXPECT_EQ(split.file.path, tree_.Path("e/input/0/a.txt"));
  EXPECT_EQ(Read(split.file.path), "bb\nccc\nddd\n") << "from the byte before the split";
  EXPECT_EQ(split.begin, 1u);
  EXPECT_EQ(split.end, 8u);
  EXPECT_EQ(split.file.mtime_ns, 0) << "copies may have any time";
  EXPECT_EQ(Read(opened.order.assignment.config.code.side_files.at("stop")), "the");
  EXPECT_EQ(Read(JoinPath(opened.directory, wire::kCapsulePluginFile)), "plugin");
}

TEST_F(ExportCapsuleTest, KeyOfTheJob_IsLeftOut) {
  Capsule capsule = Make();
  capsule.order.assignment.job_key = {"public", Secret("secret")};
  EXPECT_TRUE(Moved(capsule).order.assignment.job_key.empty());
}

TEST_F(ExportCapsuleTest, RecordThatFailed_IsTheLastOne) {
  Capsule capsule = Make();
  wire::Failure failure = ThrownAtRecord();
  failure.input_path = tree_.Path("in/a.txt");
  failure.record_offset = 8;
  failure.record_bytes = 3;
  failure.record_no = 0;
  capsule.order.failure = failure;
  capsule.order.end = wire::RecordPosition{failure.input_path, 0};
  const Capsule opened = Moved(capsule);
  EXPECT_EQ(Read(tree_.Path("e/input/0/a.txt")), "bb\nccc\n");
  EXPECT_EQ(opened.order.end, (wire::RecordPosition{tree_.Path("e/input/0/a.txt"), 0}));
}

TEST_F(ExportCapsuleTest, Refusals_LeaveTheDirectoryAlone) {
  const Capsule capsule = Make();
  const auto refusal = [&](const std::string& name, uint64_t most) {
    return ExportCapsule(PosixEnv(), capsule, tree_.Path(name), most).error().text;
  };
  EXPECT_THAT(refusal("d", 5), HasSubstr("more than 5 B; allow more with --export-bytes SIZE"));
  EXPECT_FALSE(PosixEnv().Exists(tree_.Path("d")));
  tree_.Write("full/mine", "x");
  EXPECT_THAT(refusal("full", kPlenty), HasSubstr("is not empty"));
}

TEST_F(ExportCapsuleTest, OtherVersion_IsNamed) {
  Moved(Make());
  tree_.Write("e/capsule.json", R"({"v":2,"format":9,"made_by":"7.1.0"})");
  const auto opened = OpenExported(PosixEnv(), tree_.Path("e"));
  ASSERT_FALSE(opened.has_value());
  EXPECT_EQ(opened.error().code, ErrorCode::kUnsupported);
  EXPECT_THAT(opened.error().text, HasSubstr("was made by version 7.1.0 of mrsubmit"));
  EXPECT_EQ(OpenExported(PosixEnv(), tree_.root()).error().code, ErrorCode::kNotFound);
}

TEST_F(ExportCapsuleTest, DamagedOrder_IsNamed) {
  Moved(Make());
  tree_.Write("e/order.msgpack", "x");
  const auto opened = OpenExported(PosixEnv(), tree_.Path("e"));
  ASSERT_FALSE(opened.has_value());
  EXPECT_THAT(opened.error().text, HasSubstr("e/order.msgpack is damaged: "));
}

TEST_F(ExportCapsuleTest, RecordsToSkip_AreFoundInTheCopy) {
  Capsule capsule = Make();
  capsule.order.assignment.skip = {{tree_.Path("in/a.txt"), 8, 0, 3, "ccc", ""}};
  const Capsule opened = Moved(capsule);
  const wire::BadRecord& bad = opened.order.assignment.skip.at(0);
  EXPECT_EQ(bad.input_path, tree_.Path("e/input/0/a.txt"));
  EXPECT_EQ(Read(bad.input_path).substr(bad.offset, bad.bytes), "ccc");
}

TEST_F(ExportCapsuleTest, Shorter_IsExportedUpToItsEnd) {
  Capsule capsule = Make();
  wire::Failure failure = ThrownAtRecord();
  failure.input_path = tree_.Path("in/a.txt");
  failure.record_offset = 30;
  failure.record_bytes = 3;
  capsule.order.failure = failure;
  capsule.order.end = wire::RecordPosition{failure.input_path, failure.record_no};
  const Capsule opened = Moved(capsule);
  const wire::Split& split = std::get<wire::MapWork>(opened.order.assignment.work).splits.at(0);
  EXPECT_EQ(Read(split.file.path).size(), split.file.size_bytes);
}

// A capsule of someone else must not read or write other files of this machine.
TEST_F(ExportCapsuleTest, FilesOutside_AreRefused) {
  Moved(Make());
  const std::string secret = tree_.Write("secret", "x");
  const auto refusal = [&](const wire::CapsuleOrder& order) {
    tree_.Write("e/order.msgpack", wire::Encode(order));
    const auto opened = OpenExported(PosixEnv(), tree_.Path("e"));
    return opened ? "none" : opened.error().text;
  };
  wire::CapsuleOrder order = MapOrder();
  for (const std::string& path : {secret, std::string("../secret")}) {
    order.assignment.work = wire::MapWork{{{{path, "", 1, 0}, 0, 1}}};
    EXPECT_THAT(refusal(order), HasSubstr("secret, which is outside of it"));
  }
  order.assignment.work = wire::MapWork();
  EXPECT_EQ(refusal(order), "none");
  order.assignment.config.code.side_files["stop"] = secret;
  EXPECT_THAT(refusal(order), HasSubstr("secret, which is outside of it"));
  order = ReduceOrder();
  ASSERT_EQ(::symlink(tree_.root().c_str(), tree_.Path("e/maps").c_str()), 0);
  EXPECT_THAT(refusal(order), HasSubstr("which is outside of it"));
  order.assignment.work = wire::FinishWork();
  EXPECT_THAT(refusal(order), HasSubstr("its task has no user code"));
}

// Parquet needs its footer, and CSV its header row.
TEST_F(ExportCapsuleTest, Tables_AreCutOnlyIfTheyAreJsonLines) {
  const std::string text = "aaa\nbbb\nccc\nddd\neee\n";
  wire::CapsuleOrder order = MapOrder();
  order.assignment.config.reading.input_format = wire::InputFormat::kRows;
  wire::MapWork work;
  for (const char* name : {"in/a.parquet", "in/a.csv", "in/a.jsonl"})
    work.splits.push_back({{tree_.Write(name, text), "", 20, 1}, 6, 13});
  order.assignment.work = work;
  const Capsule opened = Moved(MakeCapsule(PosixEnv(), order, "plugin").value());
  const auto& splits = std::get<wire::MapWork>(opened.order.assignment.work).splits;
  EXPECT_EQ(Read(splits.at(0).file.path), text);
  EXPECT_EQ(splits.at(0).begin, 6u);
  EXPECT_EQ(splits.at(0).end, 13u);
  EXPECT_EQ(Read(splits.at(1).file.path), text);
  EXPECT_EQ(Read(splits.at(2).file.path), "bb\nccc\nddd\n");
}

}  // namespace
}  // namespace mr::submit
