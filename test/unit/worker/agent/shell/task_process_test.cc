// Real processes: the spawner, mrtask and a plugin that misbehaves on demand.
#include "worker/agent/shell/task_process.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <thread>

#include "common/base/strings.h"
#include "common/io/sealed_file.h"
#include "common/wire/codec.h"
#include "test/support/paths.h"
#include "worker/diagnosis/autopsy_process.h"
#include "worker/shuffle/run_files.h"
#include "worker/userjob/crash_handler.h"

namespace mr::worker {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;

constexpr int kPatienceMs = 20'000;

// A sanitizer's own handler of SIGSEGV would exit instead of dying by the signal: off in mrtask.
void LeaveSignalsToMrtask() {
  for (const char* name : {"ASAN_OPTIONS", "TSAN_OPTIONS"}) {
    const char* options = std::getenv(name);
    ::setenv(name, StrCat(options == nullptr ? "" : options, ":handle_segv=0").c_str(), 1);
  }
}

bool IsGone(int pid) { return ::kill(pid, 0) != 0 && errno == ESRCH; }
bool GoesSoon(int pid) {
  const auto patience = std::chrono::steady_clock::now() + std::chrono::milliseconds(kPatienceMs);
  while (!IsGone(pid) && std::chrono::steady_clock::now() < patience) std::this_thread::yield();
  return IsGone(pid);
}

class TaskProcessTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() { LeaveSignalsToMrtask(); }
  void SetUp() override {
    directory_ = *CreateTemporaryDirectory(JoinPath(::testing::TempDir(), "task-"));
    input_ = JoinPath(directory_, "input.txt");
    std::ofstream(input_) << "alpha\nbeta\n!boom\ngamma\n";
    auto spawner = Spawner::Fork();
    ASSERT_TRUE(spawner);
    spawner_.emplace(std::move(*spawner));
  }
  void TearDown() override {
    task_.reset();
    spawner_.reset();
    ASSERT_TRUE(PosixEnv().RemoveTree(directory_));
  }

  SpawnerNews WaitForNews() {
    for (;;) {
      auto news = spawner_->Next();
      EXPECT_TRUE(news) << news.error().text;
      if (!news) return {};
      if (*news) return std::move(**news);
      pollfd waiting{spawner_->descriptor(), POLLIN, 0};
      if (::poll(&waiting, 1, kPatienceMs) <= 0) {
        ADD_FAILURE() << "no news from the spawner";
        return {};
      }
    }
  }
  // Starts a new spawner with this soft limit, which its tasks inherit.
  void ForkAgainWithLimit(int resource, rlim_t limit) {
    spawner_.reset();
    rlimit before{};
    ASSERT_EQ(::getrlimit(resource, &before), 0);
    const rlimit few{limit, before.rlim_max};
    ASSERT_EQ(::setrlimit(resource, &few), 0);
    auto spawner = Spawner::Fork();
    ASSERT_EQ(::setrlimit(resource, &before), 0);
    ASSERT_TRUE(spawner);
    spawner_.emplace(std::move(*spawner));
  }
  void Start() {
    ASSERT_TRUE(spawner_->Spawn(1, StrCat(MR_BIN_DIR, "/mrtask")));
    const SpawnerNews news = WaitForNews();
    ASSERT_TRUE(news.spawned);
    ASSERT_EQ(news.spawned->error, "");
    auto task = TaskProcess::Adopt(*news.spawned);
    ASSERT_TRUE(task);
    task_ = std::move(*task);
    wire::TaskHello hello;
    hello.worker_name = "w";
    hello.plugin_path = MR_TEST_PLUGIN;
    hello.map_output_dirs = {directory_};
    hello.scratch_dirs = {JoinPath(directory_, "tmp")};
    const auto plugin =
        SealedFile::Make(MR_TEST_PLUGIN, *ReadWholeFile(PosixEnv(), MR_TEST_PLUGIN));
    ASSERT_TRUE(plugin) << plugin.error().text;
    SendTo(hello, plugin->descriptor());
  }
  void SendTo(wire::ToTask message, int descriptor = -1) {
    ASSERT_TRUE(task_->link().Queue(wire::Encode(wire::ToTaskMessage{message}), descriptor));
  }
  void RunMap(const std::string& mode) {
    wire::Assignment assignment;
    assignment.attempt = AttemptId{{JobId{1}, Phase::kMap, 0}, attempts_++, 1};
    assignment.map_count = 1;
    assignment.config.code.plugin_name = "test_plugin.so";
    assignment.config.code.job_name = "prefixes";
    assignment.config.code.params["mode"] = mode;
    const FileStat stat = *PosixEnv().Stat(input_);
    wire::InputFile file;
    file.path = input_;
    file.size_bytes = stat.size_bytes;
    file.mtime_ns = stat.mtime_ns;
    assignment.work = wire::MapWork{{wire::Split{file, 0, stat.size_bytes}}};
    assignment_ = assignment;
    SendTo(wire::RunAttempt{assignment, 0});
  }
  // Another attempt like the last one, which the process gets before it has ended that.
  void RunAhead(uint32_t number) {
    wire::Assignment next = *assignment_;
    next.attempt.number = attempts_++;
    next.config = {};
    SendTo(wire::RunAttempt{next, 0, true, number});
  }
  wire::AttemptOutcome WaitForOutcome() {
    for (;;) {
      auto message = task_->link().Next();
      EXPECT_TRUE(message) << message.error().text;
      if (!message) return {};
      if (*message) {
        auto decoded = wire::Decode<wire::FromTaskMessage>(**message);
        EXPECT_TRUE(decoded);
        return std::get<wire::AttemptEnded>(decoded->body).outcome;
      }
      pollfd waiting{task_->link().descriptor(), POLLIN, 0};
      if (::poll(&waiting, 1, kPatienceMs) <= 0) {
        ADD_FAILURE() << "no outcome";
        return {};
      }
    }
  }
  DeathReport WaitForDeath() {
    const SpawnerNews news = WaitForNews();
    EXPECT_TRUE(news.exited);
    return task_->Autopsy(news.exited.value_or(Exited{}), MR_BIN_DIR "/mrtask", assignment_);
  }

  void ExpectUsersFault(const std::string& message) {
    const wire::AttemptOutcome outcome = WaitForOutcome();
    ASSERT_TRUE(outcome.failure);
    EXPECT_EQ(outcome.failure->cause, wire::FailureCause::kBadOutput);
    EXPECT_THAT(outcome.failure->message, HasSubstr(message));
  }

  // The pid that test_plugin.c prints.
  int Daemon() {
    while (task_->LastLines().find("daemon ") == std::string::npos) {
      pollfd waiting{task_->log_fd(), POLLIN, 0};
      EXPECT_GT(::poll(&waiting, 1, kPatienceMs), 0);
      if (waiting.revents == 0 || !task_->DrainLog()) return -1;
    }
    const std::string text = task_->LastLines();
    return std::atoi(text.c_str() + text.find("daemon ") + 7);
  }
  static int ParentOf(int pid) {
    std::ifstream status(StrCat("/proc/", pid, "/status"));
    for (std::string word; status >> word;) {
      if (word == "PPid:" && status >> pid) return pid;
    }
    return -1;
  }

  std::string directory_, input_;
  std::optional<Spawner> spawner_;
  std::unique_ptr<TaskProcess> task_;
  std::optional<wire::Assignment> assignment_;
  uint32_t attempts_ = 0;
};

TEST_F(TaskProcessTest, Run_TwoAttemptsInOneProcessThenGoodbye) {
  Start();
  for (int round = 0; round < 2; ++round) {
    RunMap("ok");
    const wire::AttemptOutcome outcome = WaitForOutcome();
    ASSERT_TRUE(outcome.result) << outcome.failure->message;
    const auto& result = std::get<wire::MapResult>(*outcome.result);
    EXPECT_THAT(result.partition_records.Values(), ::testing::ElementsAre(4u));
    EXPECT_TRUE(PosixEnv().Exists(RunFilePath(directory_, outcome.attempt)));
    EXPECT_FALSE(PosixEnv().Exists(JoinPath(directory_, "tmp/" + ToString(outcome.attempt))));
  }
  SendTo(wire::TaskGoodbye{});
  const SpawnerNews news = WaitForNews();
  ASSERT_TRUE(news.exited);
  EXPECT_TRUE(WIFEXITED(news.exited->wait_status) && WEXITSTATUS(news.exited->wait_status) == 0);
}

TEST_F(TaskProcessTest, Ahead_EachAttemptKeepsItsLog) {
  Start();
  RunMap("say");
  for (const uint32_t number : {1, 2, 3}) RunAhead(number);
  for (uint32_t attempt = 0; attempt < 4; ++attempt) {
    const wire::AttemptOutcome outcome = WaitForOutcome();
    ASSERT_TRUE(outcome.result) << outcome.failure->message;
    EXPECT_EQ(outcome.attempt.number, attempt);
    task_->CompleteLog();
    EXPECT_EQ(task_->TakeLog(), "hello\n");
    task_->BeginLog(false);
  }
}

TEST_F(TaskProcessTest, Ahead_WhatWasTakenBackDoesNotBegin) {
  Start();
  RunMap("ok");
  EXPECT_EQ(WaitForOutcome().attempt.number, 0u);
  RunAhead(1);
  EXPECT_EQ(WaitForOutcome().attempt.number, 1u);
  EXPECT_EQ(task_->TakeBack(3), 2u);
  for (const uint32_t number : {2, 3, 4}) RunAhead(number);
  EXPECT_EQ(WaitForOutcome().attempt.number, 4u);
  EXPECT_EQ(task_->TakeBack(4), 0u);
}

TEST_F(TaskProcessTest, Scratch_IsEmptyForEachAttempt) {
  Start();
  RunMap("litter");
  for (const uint32_t number : {1, 2, 3}) RunAhead(number);
  for (int attempt = 0; attempt < 4; ++attempt) EXPECT_TRUE(WaitForOutcome().result) << attempt;
}

// User code may have damaged the process.
TEST_F(TaskProcessTest, Ahead_NothingBeginsAfterAFailure) {
  Start();
  RunMap("fail");
  RunAhead(1);
  SendTo(wire::TaskGoodbye{});
  EXPECT_TRUE(WaitForOutcome().failure);
  ASSERT_TRUE(WaitForNews().exited);
  EXPECT_EQ(task_->link().Next().error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(task_->TakeBack(1), 1u);
}

TEST_F(TaskProcessTest, Run_FailureNamesRecordAndLine) {
  Start();
  RunMap("fail");
  const wire::AttemptOutcome outcome = WaitForOutcome();
  ASSERT_TRUE(outcome.failure);
  EXPECT_EQ(outcome.failure->cause, wire::FailureCause::kException);
  EXPECT_EQ(outcome.failure->type, "test::Error");
  EXPECT_EQ(outcome.failure->line_no, 3u);
  EXPECT_EQ(outcome.failure->excerpt, "!boom");
  task_->DrainLog();
  EXPECT_THAT(task_->LastLines(), HasSubstr("E  test::Error in map(): told to fail"));
}

TEST_F(TaskProcessTest, Crash_SegvNamesRecordAndFunction) {
  Start();
  RunMap("segv");
  const DeathReport death = WaitForDeath();
  EXPECT_TRUE(death.handler_ran);
  EXPECT_EQ(death.crash_signal, SIGSEGV);
  EXPECT_EQ(death.phase, MR_PHASE_MAP);
  EXPECT_EQ(death.record_no, 2u);
  EXPECT_EQ(death.record_offset, 11u);
  EXPECT_EQ(death.line_no, 3u);
  EXPECT_EQ(death.excerpt, "!boom");
  EXPECT_EQ(death.input_path, input_);
  EXPECT_THAT(
      death.stack,
      Contains(MatchesRegex("touch_bad_address at test_plugin\\.c:[0-9]+ \\(test_plugin\\.so\\)")));
  EXPECT_TRUE(death.signalled);
  EXPECT_EQ(death.fault_address, 0x10u);
}

TEST_F(TaskProcessTest, Crash_AbortAndExit) {
  Start();
  RunMap("abort");
  EXPECT_EQ(WaitForDeath().crash_signal, SIGABRT);
  Start();
  RunMap("exit");
  const DeathReport death = WaitForDeath();
  EXPECT_FALSE(death.handler_ran);
  EXPECT_EQ(death.exit_code, 3);
  EXPECT_EQ(death.phase, MR_PHASE_MAP);
  EXPECT_EQ(death.excerpt, "!boom");
}

TEST_F(TaskProcessTest, Hang_StackIsTakenBySigquitAndLogKept) {
  Start();
  RunMap("hang");
  while (task_->LastLines().find("hanging") == std::string::npos) {
    pollfd waiting{task_->log_fd(), POLLIN, 0};
    ASSERT_GT(::poll(&waiting, 1, kPatienceMs), 0);
    ASSERT_TRUE(task_->DrainLog());
  }
  EXPECT_GT(task_->MemoryBytes(), 0u);
  spawner_->Signal(1, SIGQUIT);
  const DeathReport death = WaitForDeath();
  EXPECT_EQ(death.crash_signal, SIGQUIT);
  EXPECT_EQ(death.record_no, 2u);
  EXPECT_THAT(death.stack,
              Contains(MatchesRegex("map at test_plugin\\.c:[0-9]+ \\(test_plugin\\.so\\)")));
}

TEST_F(TaskProcessTest, Hang_StackOfALivingTaskIsTakenAndItGoesOn) {
  Start();
  RunMap("hang");
  while (task_->LastLines().find("hanging") == std::string::npos) {
    pollfd waiting{task_->log_fd(), POLLIN, 0};
    ASSERT_GT(::poll(&waiting, 1, kPatienceMs), 0);
    ASSERT_TRUE(task_->DrainLog());
  }
  const BlackBox& box = task_->black_box();
  for (uint32_t round = 1; round <= 2; ++round) {
    spawner_->Signal(1, StackSignal());
    const auto patience = std::chrono::steady_clock::now() + std::chrono::milliseconds(kPatienceMs);
    while (box.stacks_taken.load() < round) {
      ASSERT_LT(std::chrono::steady_clock::now(), patience) << "no stack";
      std::this_thread::yield();
    }
    wire::AutopsyRequest request;
    request.plugin_name = "test_plugin.so";
    request.frames = task_->LiveFrames();
    EXPECT_THAT(AskForAutopsy(MR_BIN_DIR "/mrtask", request).stack,
                Contains(MatchesRegex("map .*\\(test_plugin\\.so\\)")))
        << "round " << round;
  }
  EXPECT_EQ(box.death.load(), BlackBox::kAlive);
  EXPECT_EQ(::kill(task_->pid(), 0), 0);
}

TEST_F(TaskProcessTest, Kill_RecordIsKnownWithoutAHandler) {
  Start();
  RunMap("hang");
  while (task_->LastLines().find("hanging") == std::string::npos) {
    pollfd waiting{task_->log_fd(), POLLIN, 0};
    ASSERT_GT(::poll(&waiting, 1, kPatienceMs), 0);
    ASSERT_TRUE(task_->DrainLog());
  }
  spawner_->Signal(1, SIGKILL);
  const DeathReport death = WaitForDeath();
  EXPECT_EQ(death.signal_number, SIGKILL);
  EXPECT_EQ(death.record_no, 2u);
  EXPECT_EQ(death.line_no, 3u);
  EXPECT_THAT(death.excerpt, HasSubstr("!boom"));
}

TEST_F(TaskProcessTest, Spawn_MissingProgramIsAnError) {
  ASSERT_TRUE(spawner_->Spawn(9, "/no/such/mrtask"));
  const SpawnerNews news = WaitForNews();
  ASSERT_TRUE(news.spawned);
  EXPECT_EQ(news.spawned->pid, 0);
  EXPECT_THAT(news.spawned->error, HasSubstr("/no/such/mrtask: No such file"));
}

// More requests than the spawner's socket holds while one task starts: none may be refused or lost.
TEST_F(TaskProcessTest, Spawn_ManyAtOnce) {
  constexpr uint64_t kTasks = 100;
  for (uint64_t id = 1; id <= kTasks; ++id)
    ASSERT_TRUE(spawner_->Spawn(id, "/no/such/mrtask")) << id;
  for (uint64_t id = 1; id <= kTasks; ++id) {
    const SpawnerNews news = WaitForNews();
    ASSERT_TRUE(news.spawned);
    EXPECT_EQ(news.spawned->id, id);
  }
}

TEST_F(TaskProcessTest, Signal_ReachesItsTaskBehindManyOthers) {
  Start();
  RunMap("hang");
  for (uint64_t id = 2; id < 10'000; ++id) spawner_->Signal(id, SIGKILL);
  spawner_->Signal(1, SIGKILL);
  while (spawner_->has_pending()) spawner_->Flush();
  EXPECT_EQ(WaitForDeath().signal_number, SIGKILL);
}

// User code can use up the limit of queued signals, which all processes of a user share.
TEST_F(TaskProcessTest, Kill_WorksWithoutQueuedSignals) {
  ForkAgainWithLimit(RLIMIT_SIGPENDING, 0);
  Start();
  RunMap("daemon-hang");
  const int daemon = Daemon();
  spawner_->Signal(1, SIGKILL);
  EXPECT_EQ(WaitForDeath().signal_number, SIGKILL);
  EXPECT_TRUE(GoesSoon(daemon));
}

// The error names the reason, not just the exit status of a task that could not start.
TEST_F(TaskProcessTest, Spawn_WithoutDescriptorsSaysSo) {
  ForkAgainWithLimit(RLIMIT_NOFILE, 10);
  ASSERT_TRUE(spawner_->Spawn(1, MR_BIN_DIR "/mrtask"));
  const SpawnerNews news = WaitForNews();
  ASSERT_TRUE(news.spawned);
  EXPECT_THAT(news.spawned->error,
              ::testing::AnyOf(HasSubstr("open files"), HasSubstr("ulimit -n")));
}

// No process that a task started outlives it, even if it left its process
// group, session and parent.
TEST_F(TaskProcessTest, Daemon_EndsWithTheTask) {
  Start();
  RunMap("daemon");
  ASSERT_TRUE(WaitForOutcome().result);
  const int daemon = Daemon();
  EXPECT_FALSE(IsGone(daemon)) << "the task may need it as long as it lives";
  SendTo(wire::TaskGoodbye{});
  ASSERT_TRUE(WaitForNews().exited);
  EXPECT_TRUE(IsGone(daemon));
}

TEST_F(TaskProcessTest, Daemon_EndsWithAKilledTask) {
  Start();
  RunMap("daemon-hang");
  const int daemon = Daemon();
  spawner_->Signal(1, SIGKILL);
  ASSERT_TRUE(WaitForNews().exited);
  EXPECT_TRUE(IsGone(daemon));
}

TEST_F(TaskProcessTest, Daemon_EndsWithTheSpawner) {
  Start();
  RunMap("daemon-hang");
  const int daemon = Daemon();
  spawner_.reset();
  EXPECT_TRUE(IsGone(daemon));
}

// User code may kill the keeper, its parent. The spawner then inherits and kills what is left.
TEST_F(TaskProcessTest, Daemon_EndsWithAKilledKeeper) {
  Start();
  RunMap("daemon-hang");
  const int daemon = Daemon();
  const int keeper = ParentOf(task_->pid());
  ASSERT_GT(keeper, 1);
  ASSERT_EQ(::kill(keeper, SIGKILL), 0);
  ASSERT_TRUE(WaitForNews().exited);
  EXPECT_TRUE(GoesSoon(daemon));
}

TEST_F(TaskProcessTest, Daemon_EndsWithAKilledSpawner) {
  Start();
  RunMap("daemon-hang");
  const int daemon = Daemon();
  const int spawner = ParentOf(ParentOf(task_->pid()));
  ASSERT_EQ(ParentOf(spawner), ::getpid());
  ASSERT_EQ(::kill(spawner, SIGKILL), 0);
  EXPECT_TRUE(GoesSoon(daemon));
}

// Traces the process: on exit it stops, and further signals have no effect, as if a disk blocked it
// in the kernel. Returns false if tracing is not allowed here.
bool HoldBack(int pid) { return ::ptrace(PTRACE_SEIZE, pid, nullptr, PTRACE_O_TRACEEXIT) == 0; }
void LetGo(int pid) {
  ASSERT_EQ(::waitpid(pid, nullptr, __WALL), pid);
  ASSERT_EQ(::ptrace(PTRACE_DETACH, pid, nullptr, nullptr), 0);
}

TEST_F(TaskProcessTest, Stuck_TaskIsReportedWhileItLivesAndWhenItHasGone) {
  Start();
  RunMap("daemon-hang");
  Daemon();
  const int pid = task_->pid();
  if (!HoldBack(pid)) GTEST_SKIP() << "tracing is not allowed here";
  spawner_->Signal(1, SIGKILL);
  SpawnerNews news = WaitForNews();
  ASSERT_TRUE(news.exited);
  EXPECT_EQ(news.exited->stuck, 1u);
  EXPECT_EQ(task_->Autopsy(*news.exited, MR_BIN_DIR "/mrtask", assignment_).signal_number, SIGKILL);
  EXPECT_FALSE(IsGone(pid));
  LetGo(pid);
  news = WaitForNews();
  ASSERT_TRUE(news.exited);
  EXPECT_EQ(news.exited->stuck, 0u);
  EXPECT_TRUE(IsGone(pid));
}

TEST_F(TaskProcessTest, Stuck_ChildOfAnEndedTask) {
  Start();
  RunMap("daemon-hang");
  const int daemon = Daemon();
  if (!HoldBack(daemon)) GTEST_SKIP() << "tracing is not allowed here";
  spawner_->Signal(1, SIGKILL);
  SpawnerNews news = WaitForNews();
  ASSERT_TRUE(news.exited);
  EXPECT_EQ(news.exited->stuck, 1u);
  EXPECT_TRUE(IsGone(task_->pid()));
  LetGo(daemon);
  news = WaitForNews();
  ASSERT_TRUE(news.exited);
  EXPECT_EQ(news.exited->stuck, 0u);
}

TEST_F(TaskProcessTest, Kill_ReachesATaskWhoseKeeperWasStopped) {
  Start();
  RunMap("daemon-hang");
  const int daemon = Daemon();
  ASSERT_EQ(::kill(ParentOf(task_->pid()), SIGSTOP), 0);
  spawner_->Signal(1, SIGKILL);
  ASSERT_TRUE(WaitForNews().exited);
  EXPECT_TRUE(IsGone(daemon));
}

TEST_F(TaskProcessTest, Closed_DescriptorsAreTheUsersFault) {
  Start();
  RunMap("close");
  const wire::Failure failure = FailureOfDeath(WaitForDeath(), std::nullopt);
  EXPECT_EQ(failure.cause, wire::FailureCause::kBadOutput);
  EXPECT_THAT(failure.message, HasSubstr("closed Millrace's descriptors"));
}

// Closes the input's descriptor and others, but not the link.
TEST_F(TaskProcessTest, Closed_FilesAreTheUsersFault) {
  std::ofstream(input_) << "!boom\n" << std::string(16 << 20, '\n');  // more than is read at once
  Start();
  RunMap("close-files");
  ExpectUsersFault("user code closed a file that Millrace had open");
}

TEST_F(TaskProcessTest, Fork_ThatComesBackIsNamed) {
  Start();
  RunMap("fork");
  ExpectUsersFault("map() called fork(), and the child returned");
}

// A child's exit() does not count as the task's: the report describes the task's own crash.
TEST_F(TaskProcessTest, Fork_ChildLeavesTheBlackBoxAlone) {
  Start();
  RunMap("child-exits");
  const DeathReport death = WaitForDeath();
  EXPECT_TRUE(death.handler_ran);
  EXPECT_EQ(death.crash_signal, SIGSEGV);
  EXPECT_THAT(death.stack, Contains(HasSubstr("touch_bad_address")));
}

TEST_F(TaskProcessTest, Spawner_EndsItsTasksAndRemovesTheDirectory) {
  Start();
  const std::string doomed = *CreateTemporaryDirectory(JoinPath(directory_, "doomed-"));
  ASSERT_TRUE(spawner_->RemoveAtEnd(doomed));
  const int pid = task_->pid();
  spawner_.reset();
  EXPECT_EQ(::kill(pid, 0), -1);
  EXPECT_FALSE(PosixEnv().Exists(doomed));
}

}  // namespace
}  // namespace mr::worker
