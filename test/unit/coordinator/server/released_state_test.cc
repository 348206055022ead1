// A state directory of the first release must stay readable. `MR_REWRITE=1` writes it again: use
// that only before the release.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <vector>

#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "coordinator/replica/group.h"
#include "coordinator/replica/member_store.h"
#include "coordinator/server/coordinator_state.h"
#include "test/support/paths.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

constexpr char kReleased[] = MR_SOURCE_DIR "/test/golden/coord_v1";
constexpr size_t kInSnapshot = 6;  // records before the snapshot

// A job that has succeeded after a failure, and one that runs.
std::vector<wire::RecordBody> Records() {
  const JobId job{1, 7};
  const AttemptId map{{job, Phase::kMap, 0}, 1, 3};
  const AttemptId reduce{{job, Phase::kReduce, 0}, 0, 3};
  const WorkerRef worker{WorkerId{2}, SessionId{9}};
  const wire::AttemptTimes times{1000, 2000, 300, 4096};
  const wire::AttemptOutcome mapped = test::MakeSuccess(map, 1);
  const wire::AttemptOutcome reduced = test::MakeSuccess(reduce, 1);
  wire::Failure failure;
  failure.cause = wire::FailureCause::kException;
  failure.message = "not a number";
  return {wire::PluginStored{test::PluginHash(), 10, "ada"},
          wire::WorkerChanged{"w2", "ada", true, "a new disk", "ada", 900},
          wire::JobSubmitted{job, 5, 6, 950, test::MakeSpec(1, 1), {3, 1}, "ada", {}},
          wire::AttemptFailed{{map.task, 0, 3}, "w1", failure, 1000, times, {3, 2}},
          wire::MapCompleted{map,
                             worker,
                             std::get<wire::MapResult>(*mapped.result),
                             mapped.counters,
                             times,
                             {3, 3},
                             "w2"},
          wire::CommitGrantedRecord{reduce, worker},
          wire::ReduceCommitted{reduce,
                                std::get<wire::ReduceResult>(*reduced.result),
                                reduced.counters,
                                times,
                                {3, 4},
                                "w2"},
          wire::JobFinishing{job, true, false, ""},
          wire::JobEnded{job, 3000, "", {3, 5}, {}},
          wire::JobSubmitted{{2, 8}, 5, 7, 3100, test::MakeSpec(3, 2, "/out2"), {3, 6}, "ada", {}},
          wire::WorkerDied{"w2", 77, {{{2, 8}, Phase::kMap, 1}}, true}};
}

raft::Entry EntryOf(size_t index, const wire::RecordBody& body) {
  return {{index + 1}, {3}, raft::EntryKind::kCommand, wire::Encode(wire::Record{body})};
}

void Write(const std::string& directory) {
  raft::StorageOptions storage;
  storage.segment_bytes = 1 << 12;
  storage.cluster.emplace().fill('c');
  storage.seed = 1;
  raft::Recovered recovered;
  const auto log = raft::LogStorage::Open(PosixEnv(), directory, storage, recovered);
  ASSERT_TRUE(log.has_value()) << log.error().text;
  ASSERT_TRUE((*log)->SaveHardState({{3}, {1}}).has_value());
  CoordinatorState state(/*alone=*/false);
  const std::vector<wire::RecordBody> records = Records();
  for (size_t i = 0; i < records.size(); ++i) {
    const raft::Entry entry = EntryOf(i, records[i]);
    ASSERT_TRUE(state.Apply(entry).has_value());
    ASSERT_TRUE((*log)->Append(std::span(&entry, 1)).has_value());
    ASSERT_TRUE((*log)->Sync().has_value());
    if (i + 1 == kInSnapshot) {
      const std::string snapshot = EncodeReplicaSnapshot("", state.Save()());
      ASSERT_TRUE((*log)->SaveSnapshot({entry.index, entry.term}, snapshot).has_value());
    }
  }
  ASSERT_TRUE((*log)->Fence().has_value());
}

TEST(ReleasedState, IsReadCompletely) {
  if (std::getenv("MR_REWRITE") != nullptr) {
    std::filesystem::remove_all(kReleased);
    Write(kReleased);
    std::filesystem::remove(JoinPath(kReleased, "LOCK"));
  }
  const std::string directory = *CreateTemporaryDirectory(testing::TempDir() + "released-");
  std::filesystem::copy(kReleased, directory, std::filesystem::copy_options::recursive);
  const auto opened = DiskStore::Open(PosixEnv(), directory, {});
  ASSERT_TRUE(opened.has_value()) << opened.error().text;
  EXPECT_TRUE(opened->warnings.empty()) << opened->warnings.front();
  EXPECT_EQ(opened->restored.hard_state.term.value, 3u);
  CoordinatorState read(/*alone=*/false);
  const auto snapshot = DecodeReplicaSnapshot(*opened->restored.snapshot.data);
  ASSERT_TRUE(snapshot.has_value());
  ASSERT_TRUE(read.Load(snapshot->state).has_value());
  for (const raft::EntryPtr& entry : opened->restored.entries)
    ASSERT_TRUE(read.Apply(*entry).has_value());

  CoordinatorState expected(/*alone=*/false);
  const std::vector<wire::RecordBody> records = Records();
  for (size_t i = 0; i < records.size(); ++i)
    ASSERT_TRUE(expected.Apply(EntryOf(i, records[i])).has_value());
  EXPECT_EQ(DescribeRefused(expected.refused()), "");
  EXPECT_EQ(DescribeRefused(read.refused()), "");
  EXPECT_EQ(read.state().jobs.size(), 2u);
  EXPECT_TRUE(read.state() == expected.state());
  ASSERT_TRUE(PosixEnv().RemoveTree(directory).has_value());
}

}  // namespace
}  // namespace mr::coordinator
