#include "coordinator/migration/convert.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "common/wire/codec.h"
#include "coordinator/core/live/event_log.h"
#include "coordinator/migration/old_records.h"
#include "coordinator/replica/command_parts.h"
#include "coordinator/replica/group.h"
#include "coordinator/server/coordinator_state.h"
#include "test/support/memory_env.h"
#include "test/unit/coordinator/migration/old_layout.h"

namespace mr::coordinator::migration {
namespace {

using mr::test::EncodeOldRecord;
using testing::HasSubstr;

// j1 has succeeded, j2 has failed, j3 was killed, j4 is paused, and j5 has two of its three maps.
raft::Recovered ReleasedLog() {
  mr::test::MemoryEnv env;
  for (const char* name : {"META", "hardstate", "log/000000000001.seg"}) {
    const std::string from = JoinPath(mr::test::OldGoldenPath("standalone"), name);
    env.Write(JoinPath("/coord", name), ReadWholeFile(PosixEnv(), from).value());
  }
  EXPECT_TRUE(env.CreateDirectories("/coord/snap").has_value());
  return raft::LogStorage::Read(env, "/coord").value().contents;
}

// The release's snapshot of the whole of that log.
raft::DecodedSnapshot ReleasedSnapshot() {
  const std::string bytes = ReadWholeFile(PosixEnv(), mr::test::OldGoldenPath("export")).value();
  return raft::DecodeSnapshot(bytes, raft::IdentityOfSnapshot(bytes).value_or(raft::Identity()), "")
      .value();
}

// What a coordinator loads.
State Load(const raft::Recovered& log) {
  CoordinatorState machine(/*alone=*/false);
  if (log.snapshot.index.value > 0) {
    EXPECT_TRUE(machine.Load(DecodeReplicaSnapshot(log.snapshot_bytes)->state).has_value());
  }
  CommandParts parts;
  for (const raft::Entry& entry : log.entries) {
    const raft::Entry* command = parts.Add(entry);
    EXPECT_TRUE(command == nullptr || machine.Apply(*command).has_value());
  }
  EXPECT_EQ(DescribeRefused(machine.refused()), "");
  return machine.state();
}

State LoadConverted(const raft::Recovered& log) {
  const auto converted = ConvertLog(log);
  EXPECT_TRUE(converted.has_value()) << converted.error().text;
  return converted ? Load(*converted) : State();
}

void Append(raft::Recovered& log, std::string payload,
            raft::EntryKind kind = raft::EntryKind::kCommand) {
  const raft::Index last = log.entries.empty() ? log.snapshot.index : log.entries.back().index;
  log.entries.push_back({raft::Next(last), {1}, kind, std::move(payload)});
}

void AppendOld(raft::Recovered& log, const std::vector<wire::RecordBody>& records) {
  for (const wire::RecordBody& body : records) Append(log, EncodeOldRecord({body}));
}

std::string OldSnapshotOf(uint64_t last_job, const std::vector<wire::RecordBody>& records) {
  std::string state(reinterpret_cast<const char*>(&last_job), sizeof last_job);
  for (const wire::RecordBody& body : records) {
    const std::string bytes = EncodeOldRecord({body});
    const auto size = static_cast<uint32_t>(bytes.size());
    state.append(reinterpret_cast<const char*>(&size), sizeof size).append(bytes);
  }
  return EncodeReplicaSnapshot("", state);
}

const wire::PluginStored kPlugin{std::string(64, 'a'), 10};

// One map for each of the four files, and one reduce.
wire::JobSubmitted Submission(uint64_t number) {
  wire::JobSubmitted job{{number, 0x70 + number}, 12345, number, 1000, {}};
  job.spec.config.code.plugin_sha256 = kPlugin.sha256;
  job.spec.config.writing.output_dir = "/out";
  job.spec.config.splits.split_bytes = 100;
  job.spec.inputs.assign(4, {"/in", "", 100});
  return job;
}

AttemptId AttemptOf(uint64_t job, Phase phase, uint32_t index, uint32_t number = 0) {
  return {{{job}, phase, index}, number, 1};
}

wire::MapCompleted MapDone(const AttemptId& attempt, uint64_t bytes = 50) {
  wire::MapCompleted map{attempt, {}, {}, {}, {1100, 1200, 7, 4096}};
  map.result.partition_bytes = {bytes};
  return map;
}

TEST(ConvertLog, ReleasedLog_KeepsHistoryPausedJobsAndJobsInFlight) {
  const State state = LoadConverted(ReleasedLog());
  ASSERT_EQ(state.jobs.size(), 5u);
  const JobEntry& succeeded = *state.FindNumber(1);
  EXPECT_TRUE(succeeded.stage == JobStage::kEnded && succeeded.success);
  EXPECT_EQ(succeeded.spec.config.labels.at("team"), "billing");
  EXPECT_GE(succeeded.summary.started_unix_ms, succeeded.submitted_unix_ms);
  EXPECT_GT(succeeded.summary.peak_memory_bytes, 0u);
  EXPECT_EQ(succeeded.summary.partitions.size(), 2u);
  const std::vector<wire::JobEvent> events = RecordedEvents(succeeded);
  EXPECT_GT(events.front().seq, wire::EventNumber()) << "clients ask for events after 0";
  EXPECT_EQ(events.front().kind, wire::EventKind::kSubmitted);
  EXPECT_EQ(events.back().kind, wire::EventKind::kEnded);
  EXPECT_TRUE(state.FindNumber(2)->summary.failure != std::nullopt);
  EXPECT_TRUE(state.FindNumber(3)->killed);
  EXPECT_THAT(state.FindNumber(3)->reason, HasSubstr("mistake"));
  EXPECT_TRUE(state.FindNumber(4)->paused());
  EXPECT_EQ(state.FindNumber(5)->stage, JobStage::kActive);
  EXPECT_EQ(state.FindNumber(5)->maps_completed, 2u);
  std::set<std::string> secrets;
  for (const auto& [id, job] : state.jobs) secrets.emplace(job.job_key.secret_key.text());
  EXPECT_EQ(secrets.size(), 5u) << "each job has a key of its own";
}

TEST(ConvertLog, Entries_KeepIndexTermAndKind) {
  const raft::Recovered old = ReleasedLog();
  const raft::Recovered converted = ConvertLog(old).value();
  EXPECT_TRUE(HasOldRecords(old));
  EXPECT_FALSE(HasOldRecords(converted));
  EXPECT_EQ(converted.hard_state, old.hard_state);
  ASSERT_EQ(converted.entries.size(), old.entries.size());
  for (size_t i = 0; i < old.entries.size(); ++i) {
    raft::Entry entry = converted.entries[i];
    entry.payload = old.entries[i].payload;
    EXPECT_EQ(entry, old.entries[i]);
  }
  EXPECT_EQ(ConvertLog(converted).value().entries, converted.entries) << "a second time";
}

// ---- members of a group

TEST(ConvertLog, MemberWithASnapshot_GetsTheSameStateAndEntries) {
  raft::Recovered whole = ReleasedLog();
  raft::Recovered compacted;
  compacted.snapshot = ReleasedSnapshot().meta;
  compacted.snapshot_bytes = ReleasedSnapshot().payload;
  EXPECT_TRUE(HasOldRecords(compacted));
  EXPECT_TRUE(LoadConverted(whole) == LoadConverted(compacted));
  for (raft::Recovered* log : {&whole, &compacted})
    AppendOld(*log, {wire::JobFinishing{{5}, false, true, "no"}, wire::JobEnded{{5}, 99, ""}});
  EXPECT_EQ(ConvertLog(whole)->entries.back(), ConvertLog(compacted)->entries.back());
  EXPECT_EQ(EncodeState(LoadConverted(whole)), EncodeState(LoadConverted(compacted)));
}

TEST(ConvertLog, MemberThatLags_GetsAPrefixOfTheSameLog) {
  const std::vector<raft::Entry> all = ConvertLog(ReleasedLog()).value().entries;
  for (raft::Recovered log = ReleasedLog(); !log.entries.empty(); log.entries.pop_back()) {
    const std::vector<raft::Entry> some = ConvertLog(log).value().entries;
    EXPECT_TRUE(std::equal(some.begin(), some.end(), all.begin())) << some.size();
  }
}

// A snapshot of layout 1 replaces the lost output by a placeholder.
TEST(ConvertLog, ReplacedMapOutput_CountsOnceInLogAndSnapshot) {
  const AttemptId first = AttemptOf(1, Phase::kMap, 0);
  const AttemptId placeholder{first.task, 0, 0};
  const wire::MapCompleted second = MapDone(AttemptOf(1, Phase::kMap, 0, 1));
  raft::Recovered whole;
  AppendOld(whole,
            {kPlugin, Submission(1), MapDone(first), wire::MapOutputLost{first, ""}, second});
  raft::Recovered compacted;
  compacted.snapshot = {{5}, {1}};
  compacted.snapshot_bytes = OldSnapshotOf(1, {kPlugin, Submission(1), MapDone(placeholder, 0),
                                               wire::MapOutputLost{placeholder, ""}, second});
  EXPECT_TRUE(LoadConverted(whole) == LoadConverted(compacted));
  EXPECT_EQ(LoadConverted(compacted).FindNumber(1)->partitions.all_bytes, 50u);
}

// An old member stores entries from an upgraded leader until the leader detects its version.
TEST(ConvertLog, EntriesOfLayout2AfterOldOnes_StayAsTheyAre) {
  raft::Recovered log = ReleasedLog();
  const JobId flying = LoadConverted(log).FindNumber(5)->id;
  const wire::JobFinishing kill{flying, false, true, std::string(2 * kMaxEntryBytes, 'x')};
  const std::vector<std::string> parts = CutCommand(wire::Encode(wire::Record{kill}));
  ASSERT_EQ(parts.size(), 2u);
  Append(log, parts[0], raft::EntryKind::kPart);
  Append(log, parts[1]);
  EXPECT_EQ(ConvertLog(log).value().entries.back(), log.entries.back());
  EXPECT_TRUE(LoadConverted(log).At(flying).killed);
}

// ---- what the released log lacks

TEST(ConvertLog, OtherKindsOfRecords_HaveTheirEffects) {
  wire::JobSubmitted job = Submission(2);
  job.spec.config.faults.max_failed_permille = 500;
  const wire::PluginStored other{std::string(64, 'b'), 20};
  const AttemptId lost = AttemptOf(2, Phase::kMap, 0);
  const AttemptId failed = AttemptOf(2, Phase::kMap, 1);
  const AttemptId reduce = AttemptOf(2, Phase::kReduce, 0);
  raft::Recovered log;
  AppendOld(log,
            {kPlugin, Submission(1), wire::JobFinishing{{1}, false, true, ""},
             wire::JobEnded{{1}, 1500, ""}, wire::HistoryExpired{{1}}, job, MapDone(lost),
             wire::MapOutputLost{lost, "gone"}, wire::AttemptFailed{failed, "w1", {}, 1600},
             wire::TaskGivenUp{failed.task}, wire::CommitGrantedRecord{reduce, {}},
             wire::CommitRevoked{reduce}, other, wire::JobChanged{{2}, other.sha256, "b.so", 3, {}},
             wire::PluginRemoved{kPlugin.sha256}});
  const State state = LoadConverted(log);
  ASSERT_EQ(state.jobs.size(), 1u);
  const JobEntry& found = state.At(job.job);  // with the nonce of its output directory
  EXPECT_TRUE(found.maps[0].output_lost && !found.maps[0].completion);
  EXPECT_TRUE(found.maps[1].given_up);
  EXPECT_TRUE(found.reduces[0].granted == std::nullopt);
  EXPECT_EQ(found.spec.config.code.plugin_name, "b.so");
  EXPECT_EQ(found.spec.config.limits.max_running, 3u);
  EXPECT_EQ(state.plugins.size(), 1u);
}

TEST(ConvertLog, SnapshotWithForgottenJobs_KeepsTheirNumbersTaken) {
  raft::Recovered log;
  log.snapshot = {{40}, {1}};
  log.snapshot_bytes = OldSnapshotOf(9, {kPlugin, Submission(4), Submission(7)});
  AppendOld(log, {Submission(10), MapDone(AttemptOf(7, Phase::kMap, 2))});
  const State state = LoadConverted(log);
  EXPECT_EQ(state.last_job, 10u);
  EXPECT_EQ(state.At(Submission(7).job).maps_completed, 1u);
}

TEST(ConvertLog, JobsThatTodaysRulesWouldChangeOrRefuse_StayTheSame) {
  wire::JobSubmitted job = Submission(1);
  job.job.nonce = 0;
  job.spec.config.limits.task_timeout_ms = INT64_MAX;
  job.spec.config.limits.tie_ms = 1;
  job.spec.inputs = {{"/large.gz", "", 500, 0, wire::Compression::kGzip},
                     {"/empty.gz", "", 0, 0, wire::Compression::kGzip}};
  raft::Recovered log;
  AppendOld(log, {kPlugin, job});
  const State state = LoadConverted(log);
  ASSERT_NE(state.FindNumber(1), nullptr);
  EXPECT_NE(state.FindNumber(1)->id.nonce, 0u);
  EXPECT_EQ(state.FindNumber(1)->maps.size(), 1u) << "the empty file had no task";
  EXPECT_EQ(state.FindNumber(1)->spec.config.limits.task_timeout_ms, kMaxDurationMs);
}

TEST(ConvertLog, EntryThatWouldBeSkipped_IsAnError) {
  for (const std::string& bad :
       {EncodeOldRecord({wire::JobEnded{{77}, 1, ""}}), std::string("x")}) {
    raft::Recovered log = ReleasedLog();
    Append(log, bad);
    const auto converted = ConvertLog(log);
    ASSERT_FALSE(converted.has_value());
    EXPECT_THAT(converted.error().text, HasSubstr("entry 29: "));
  }
}

TEST(ConvertState, BothLayouts_AreDecodedCompletely) {
  const std::string payload = ReleasedSnapshot().payload;
  const std::string old(DecodeReplicaSnapshot(payload)->state);
  const std::string today = ConvertState(old).value();
  EXPECT_EQ(DecodeState(today).value().jobs.size(), 5u);
  EXPECT_EQ(ConvertState(today), today);
  for (const std::string& state : {old, today}) {
    EXPECT_FALSE(ConvertState(state.substr(0, state.size() - 1)).has_value());
    EXPECT_FALSE(ConvertState(state + std::string("\1\0\0\0x", 5)).has_value());
  }
}

}  // namespace
}  // namespace mr::coordinator::migration
