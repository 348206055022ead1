// Writes merged runs, reads them, and puts them in the place of their originals.
#include "worker/shuffle/merged_run.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "test/support/fault_env.h"
#include "test/support/memory_env.h"
#include "test/support/paths.h"
#include "test/support/watched_env.h"
#include "test/unit/worker/shuffle/shuffle_testing.h"

namespace mr::worker {
namespace {

class MergedRunTest : public testing::Test {
 protected:
  Result<std::string> Merged(const std::vector<AttemptId>& maps, Env& env = PosixEnv()) const {
    std::string bytes;
    MR_RETURN_IF_ERROR(WriteMergedRun(env, {outputs_.path}, maps, [&](std::string_view piece) {
      bytes += piece;
      return Status();
    }));
    return bytes;
  }

  static Result<std::vector<MergedSegment>> Find(const std::string& run, uint32_t partition) {
    mr::test::MemoryEnv env;
    env.Write("/run", run);
    const std::shared_ptr<const ReadableFile> file = *env.OpenForRead("/run");
    MR_ASSIGN_OR_RETURN(const RunIndex index, RunIndex::Read(*file));
    return LocateSegments({index.maps().at(0), file, index}, partition);
  }

  // Writes maps 0 to count - 1.
  std::vector<AttemptId> WriteOutputs(uint32_t count, const std::vector<size_t>& sizes) const {
    std::vector<AttemptId> maps(count);
    for (uint32_t index = 0; index < count; ++index)
      WriteRun(folder_, maps[index] = MapAttempt(index), sizes);
    return maps;
  }

  const TemporaryDirectory outputs_;
  const std::string folder_ = MakeJobFolder(outputs_.path);
};

TEST_F(MergedRunTest, Segments_AreUnchangedAndAdjacent) {
  Random random(54);
  constexpr uint32_t kPartitions = 5;
  std::vector<AttemptId> maps;
  for (const uint32_t index : {7u, 2u, 11u, 3u}) {
    std::vector<size_t> sizes(kPartitions);
    for (size_t& size : sizes) size = random.Below(3) == 0 ? 0 : random.Below(400'000);
    maps.push_back(MapAttempt(index, index % 2));
    WriteRun(folder_, maps.back(), sizes);
  }
  const std::string run = Merged(maps).value();
  std::ranges::sort(maps);
  uint64_t offset = 0;
  for (uint32_t partition = 0; partition < kPartitions; ++partition) {
    const std::vector<MergedSegment> segments = Find(run, partition).value();
    ASSERT_EQ(segments.size(), maps.size());
    for (size_t i = 0; i < maps.size(); ++i) {
      EXPECT_EQ(segments[i].map, maps[i]);
      EXPECT_EQ(segments[i].offset, offset);
      EXPECT_TRUE(run.substr(offset, segments[i].bytes) ==
                  BytesInRun(outputs_.path, maps[i], partition));
      offset += segments[i].bytes;
    }
  }
  EXPECT_EQ(Find(run, kPartitions).error().code, ErrorCode::kDataLoss);
}

// Its inputs are the golden runs of both versions.
TEST_F(MergedRunTest, Format_MatchesTheGoldenBytes) {
  const auto golden = [](const char* name) { return JoinPath(MR_SOURCE_DIR "/test/golden", name); };
  const AttemptId first{{{1, 2}, Phase::kMap, 3}, 4, 5}, second{{{1, 2}, Phase::kMap, 6}, 7, 8};
  ASSERT_TRUE(CopyFile(PosixEnv(), golden("run_v1.bin"), RunFilePath(outputs_.path, first)));
  ASSERT_TRUE(CopyFile(PosixEnv(), golden("run_v2.bin"), RunFilePath(outputs_.path, second)));
  EXPECT_EQ(ToHex(Merged({first, second}).value()),
            ToHex(ReadWholeFile(PosixEnv(), golden("merged_run_v2.bin")).value()));
}

TEST_F(MergedRunTest, PartsOfMergedRuns_GiveTheSameAsTheirOriginals) {
  const std::vector<AttemptId> maps = WriteOutputs(6, {3000, 0, 1000});
  const std::vector<AttemptId> some = {maps[0], maps[1], maps[4], maps[5]};
  const std::string expected = Merged(some).value();
  MergeOutputs(outputs_.path, {maps[0], maps[2], maps[4]});
  MergeOutputs(outputs_.path, {maps[1], maps[3]});
  EXPECT_TRUE(Merged(some).value() == expected);
}

TEST_F(MergedRunTest, Write_ReadsEachInputInFewPieces) {
  const std::vector<AttemptId> maps = WriteOutputs(4, std::vector<size_t>(500, 1));
  mr::test::WatchedEnv env;
  ASSERT_TRUE(Merged(maps, env));
  EXPECT_LE(env.reads.load(), 4u * 25) << "for 2,000 segments";
}

TEST_F(MergedRunTest, Write_RefusesWhatIsNoMergedRun) {
  WriteOutputs(2, {1, 1});
  WriteRun(folder_, MapAttempt(2), {1});
  AttemptId foreign = MapAttempt(1);
  foreign.task.job.nonce = 9;
  EXPECT_EQ(Merged({}).error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(Merged({MapAttempt(0), MapAttempt(0, 1)}).error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(Merged({MapAttempt(0), foreign}).error().code, ErrorCode::kInvalidArgument);
  EXPECT_EQ(Merged({MapAttempt(0), MapAttempt(9)}).error().code, ErrorCode::kNotFound);
  EXPECT_EQ(Merged({MapAttempt(0), MapAttempt(2)}).error().code, ErrorCode::kDataLoss);
}

TEST_F(MergedRunTest, PartOfAnEarlierJobsRun_NamesTheNewAttempts) {
  const std::vector<AttemptId> maps = WriteOutputs(3, {3000, 1000});
  const std::string expected = BytesInRun(outputs_.path, maps[2], 1);
  MergeOutputs(outputs_.path, maps);
  std::vector<AttemptId> later = {maps[0], maps[2]};
  for (AttemptId& map : later) ++map.task.job.value;
  std::string run;
  ASSERT_TRUE(WriteMergedRun(OpenRunFile(PosixEnv(), {outputs_.path}, maps[0]).value(), 500, later,
                             [&](std::string_view piece) {
                               run += piece;
                               return Status();
                             }));
  const std::vector<MergedSegment> segments = Find(run, 1).value();
  ASSERT_EQ(segments.size(), 2u);
  EXPECT_EQ(segments[1].map, later[1]);
  EXPECT_TRUE(run.substr(segments[1].offset, segments[1].bytes) == expected);
}

TEST_F(MergedRunTest, Reader_NoticesAnyDamageOfTheIndex) {
  const std::string good = Merged(WriteOutputs(3, {1, 1})).value();
  const MergedSegment last = Find(good, 1)->back();
  for (size_t at = last.offset + last.bytes; at < good.size(); ++at) {
    std::string bad = good;
    bad[at] = static_cast<char>(bad[at] ^ (1 << (at % 8)));
    EXPECT_FALSE(Find(bad, 0) && Find(bad, 1)) << "a bit of byte " << at;
    EXPECT_EQ(Find(good.substr(0, at), 0).error().code, ErrorCode::kDataLoss) << "cut to " << at;
  }
}

// --resume renames an output, and its worker then reports the size of each segment.
TEST_F(MergedRunTest, OutputUnderAnotherName_HasItsOwnIndex) {
  const std::vector<AttemptId> maps = WriteOutputs(3, {3000, 0, 1000});
  const auto extents_of = [&](const AttemptId& map) {
    const OpenRun run = OpenRunFile(PosixEnv(), {outputs_.path}, map).value();
    std::vector<PartitionExtent> extents = run.index.ReadExtents(*run.file, run.place).value();
    for (PartitionExtent& extent : extents) extent.offset = 0;
    return extents;
  };
  const std::vector<PartitionExtent> before = extents_of(maps[1]);
  MergeOutputs(outputs_.path, maps);
  AttemptId heir = maps[1], stranger = MapAttempt(5);
  heir.task.job.value = 2;
  ASSERT_TRUE(PosixEnv().Rename(RunFilePath(folder_, maps[1]), RunFilePath(outputs_.path, heir)));
  ASSERT_TRUE(PosixEnv().Rename(RunFilePath(folder_, maps[2]), RunFilePath(folder_, stranger)));
  EXPECT_EQ(extents_of(heir), before);
  const auto located = LocateSegments(*OpenRunFile(PosixEnv(), {outputs_.path}, heir), 0);
  ASSERT_EQ(located->size(), 1u) << "the others belong to another job";
  EXPECT_EQ(located->front().map, heir);
  EXPECT_EQ(OpenRunFile(PosixEnv(), {outputs_.path}, stranger).error().code, ErrorCode::kDataLoss);
}

// Whichever call fails, or is the last before the worker is killed, each output stays readable.
TEST_F(MergedRunTest, FailureAtAnyCall_LosesNoOutput) {
  for (uint64_t call = 1;; ++call) {
    const TemporaryDirectory memory, disk;
    const std::vector<std::string> directories = {memory.path, disk.path};
    const std::vector<AttemptId> maps = {MapAttempt(0), MapAttempt(1)};
    WriteRun(MakeJobFolder(memory.path), maps[0], {2000});
    WriteRun(MakeJobFolder(disk.path), maps[1], {3000});
    const std::string first = BytesInRun(memory.path, maps[0], 0);
    const std::string second = BytesInRun(disk.path, maps[1], 0);
    mr::test::FaultEnv env(PosixEnv());
    env.CrashAt(call);
    const auto file = WriteMergedFile(env, directories, disk.path, maps, [] { return false; });
    for (const AttemptId& map : maps) {
      if (file) (void)LinkToMergedFile(env, directories, *file, map);
    }
    const bool has_moved = !PosixEnv().Exists(FindRunFile(PosixEnv(), {memory.path}, maps[0]));
    EXPECT_TRUE(BytesInRun(has_moved ? disk.path : memory.path, maps[0], 0) == first) << call;
    EXPECT_TRUE(BytesInRun(disk.path, maps[1], 0) == second) << call;
    if (env.call_count() >= call) continue;
    EXPECT_TRUE(has_moved);
    break;
  }
}

TEST_F(MergedRunTest, FullDiskOrStop_LeavesNoFile) {
  const std::vector<AttemptId> maps = WriteOutputs(2, {5000});
  mr::test::FaultEnv env(PosixEnv());
  env.LimitSpace(1000);
  for (const bool stops : {false, true}) {
    const auto file =
        WriteMergedFile(env, {outputs_.path}, outputs_.path, maps, [stops] { return stops; });
    EXPECT_EQ(file.error().code, stops ? ErrorCode::kCancelled : ErrorCode::kNoSpace);
    EXPECT_EQ(PosixEnv().ListDirectory(folder_)->size(), 2u);
  }
}

TEST_F(MergedRunTest, OutputThatIsDroppedMeanwhile_DoesNotComeBack) {
  const std::vector<AttemptId> maps = WriteOutputs(2, {5000});
  const std::string file = WriteMergedFile(PosixEnv(), {outputs_.path}, outputs_.path, maps, [] {
                             return false;
                           }).value();
  ASSERT_TRUE(PosixEnv().RemoveFile(RunFilePath(folder_, maps[0])));
  for (const AttemptId& map : maps)
    ASSERT_TRUE(LinkToMergedFile(PosixEnv(), {outputs_.path}, file, map));
  ReleaseMergedFile(PosixEnv(), file);
  EXPECT_THAT(*PosixEnv().ListDirectory(folder_),
              testing::ElementsAre(AttemptFileName(maps[1]) + ".run"));
}

}  // namespace
}  // namespace mr::worker
