#include "coordinator/core/state/packed_list.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <thread>
#include <utility>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "coordinator/core/live/task_pool.h"
#include "coordinator/core/state/state.h"

namespace mr::coordinator {
namespace {

// Counts its copies.
struct Counted {
  static inline size_t copies = 0;
  Counted() = default;
  Counted(const Counted&) { ++copies; }
  Counted& operator=(const Counted&) = default;
};

}  // namespace

template <>
std::vector<Counted> UnpackElements(std::string_view) {
  return {};  // never packed
}

namespace {

constexpr size_t kSize = 2 * PackedList<TaskEntry>::kBlock + 7;
constexpr uint32_t kReducers = 10;

// What a map of a real job leaves behind.
TaskEntry MapEntry(uint32_t index) {
  wire::MapResult result;
  std::vector<uint64_t> bytes, records;
  for (uint32_t i = 0; i < kReducers; ++i) {
    const uint64_t digest = Hash64(StrCat(index, " ", i));
    bytes.push_back(40'000 + digest % 10'000);
    records.push_back(900 + digest % 200);
    result.partition_digests.push_back(digest);
    result.output_bytes += bytes.back();
  }
  result.partition_bytes = bytes;
  result.partition_records = records;
  TaskEntry entry;
  const int64_t start = 1'700'000'000'000 + index / 400 * 10'000;
  entry.completion = Completion{
      {{{42, 7}, Phase::kMap, index}, 0, 1},
      std::move(result),
      {{"mr.map_input_records", 100'000 + index % 977}, {"mr.cpu_ms", 1500 + index % 89}},
      {start, start + 2000 + index * 7919 % 8000, 1500 + index % 89, 50u << 20, {}},
      {1, 10 + index},
      StrCat("worker-", index % 50)};
  return entry;
}

PackedList<TaskEntry> Entries() {
  std::vector<TaskEntry> entries;
  for (uint32_t i = 0; i < kSize; ++i) entries.push_back(MapEntry(i));
  return entries;
}

TEST(PackedList, Pack_ChangesNoElement) {
  const PackedList<TaskEntry> list = Entries();
  EXPECT_EQ(list.Pack(), 3u);
  EXPECT_EQ(list.Pack(), 0u);
  EXPECT_EQ(list.size(), kSize);
  for (uint32_t i = 0; i < kSize; ++i) ASSERT_EQ(list[i], MapEntry(i)) << i;
  EXPECT_EQ(list, Entries());
}

TEST(PackedList, Pack_TakesOnlyWhatIsUnpacked) {
  const PackedList<TaskEntry> list = Entries();
  EXPECT_EQ(list.Pack(2), 2u);
  EXPECT_EQ(list.Pack(2), 1u);
  EXPECT_EQ(list[kSize - 1], MapEntry(kSize - 1));
  EXPECT_EQ(list.Pack(), 1u);
}

TEST(PackedList, Pack_KeepsChanges) {
  PackedList<TaskEntry> list = Entries();
  list.Pack();
  list[300].given_up = true;
  list.Pack();
  EXPECT_TRUE(std::as_const(list)[300].given_up);
  EXPECT_FALSE(std::as_const(list)[301].given_up);
}

TEST(PackedList, Copy_IsIndependent) {
  PackedList<TaskEntry> list = Entries();
  list.Pack();
  const PackedList<TaskEntry> copy = list;
  list[0].given_up = true;
  EXPECT_FALSE(copy[0].given_up);
}

TEST(PackedList, Copy_CanBeReadWhileTheOriginalChanges) {
  PackedList<TaskEntry> list = Entries();
  list.Pack(1);
  std::thread reader([copy = list] {
    for (uint32_t i = 0; i < kSize; ++i) ASSERT_EQ(copy[i], MapEntry(i)) << i;
  });
  for (TaskEntry& entry : list) entry = {};
  list = PackedList<TaskEntry>();
  reader.join();
}

// A new leader copies the whole state before it answers any request.
TEST(PackedList, Copy_TakesOnlyTheBlocksThatAreUsed) {
  constexpr size_t kBlock = PackedList<Counted>::kBlock;
  PackedList<Counted> list;
  list.resize(100 * kBlock);
  Counted::copies = 0;

  const PackedList<Counted> copy = list;
  EXPECT_EQ(Counted::copies, 0u);
  (void)copy[0];
  (void)list[kBlock];
  EXPECT_EQ(Counted::copies, 2 * kBlock);
}

// References into it must remain valid.
TEST(PackedList, Copy_LeavesTheOriginalInItsPlace) {
  PackedList<TaskEntry> list = Entries();
  const TaskEntry& before = std::as_const(list)[0];
  const PackedList<TaskEntry> copy = list;
  list[0].given_up = true;
  EXPECT_TRUE(before.given_up);
  EXPECT_FALSE(copy[0].given_up);
}

// Eight bytes of digest for each partition remain; everything else nearly vanishes.
TEST(PackedList, Pack_LeavesLittleMoreThanTheDigestsOfAMap) {
  std::vector<TaskEntry> entries;
  for (uint32_t i = 0; i < PackedList<TaskEntry>::kBlock; ++i) entries.push_back(MapEntry(i));
  const size_t bytes = PackElements<TaskEntry>(entries).size() / entries.size();
  EXPECT_LT(bytes, kReducers * (sizeof(uint64_t) + 5) + 40);
}

TEST(PackedList, Pack_KeepsAttempts) {
  Task task;
  task.state = wire::TaskState::kCompleted;
  Attempt& attempt = task.attempts.emplace_back();
  attempt.id = {{{42, 7}, Phase::kReduce, 3}, 0, 1};
  attempt.worker_name = "worker-1";
  attempt.assigned_at = Time(std::chrono::seconds(5));
  const PackedList<Task> list = std::vector<Task>{task};
  list.Pack();
  EXPECT_EQ(list[0], task);
}

}  // namespace
}  // namespace mr::coordinator
