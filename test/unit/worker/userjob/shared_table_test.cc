#include "worker/userjob/shared_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "test/unit/worker/testutil/c_jobs.h"

namespace mr::worker::test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class SharedTableTest : public ::testing::Test {
 protected:
  using Build = std::function<bool(const mr_image_sink&)>;

  SharedTableTest() : fixture_(scratch_.path()) {
    fixture_.context.job_scratch_dir = scratch_ / "job";
    job_.size = sizeof job_;
    job_.tagged_schemas = tables_;
    job_.tagged_schema_count = 2;
  }
  void SetUp() override {
#if defined(__SANITIZE_THREAD__)
    GTEST_SKIP() << "ThreadSanitizer has no room for images";
#endif
  }
  ~SharedTableTest() override { Unmap(); }

  static Build Writing(const std::string& text) {
    return [text](const mr_image_sink& sink) {
      sink.append(sink.host, {text.data(), text.size()});
      return true;
    };
  }
  std::string_view Share(const Build& build, std::string_view name = "a") {
    return mapped_.emplace_back(ShareSideTable(fixture_.context, job_, name, build));
  }
  // Afterwards, this process is like a new one.
  void Unmap() {
    for (const std::string_view image : mapped_) {
      if (!image.empty()) ::munmap(const_cast<char*>(image.data()), image.size());
    }
    mapped_.clear();
  }
  static pid_t InChild(const std::function<bool()>& work) {
    const pid_t child = ::fork();
    if (child == 0) ::_exit(work() ? 0 : 1);
    return child;
  }
  static bool Succeeds(pid_t child) {
    int status = -1;
    return ::waitpid(child, &status, 0) == child && status == 0;
  }

  ScratchDirectory scratch_;
  AttemptFixture fixture_;
  const ArrowSchema schema_{};
  const mr_tagged_schema tables_[2] = {
      {sizeof(mr_tagged_schema), MR_TAGGED_SIDE_FILE, "a", &schema_},
      {sizeof(mr_tagged_schema), MR_TAGGED_SIDE_FILE, "b", &schema_}};
  mr_job_def job_{};
  std::vector<std::string_view> mapped_;
};

TEST_F(SharedTableTest, ManyProcesses_BuildOnce_AndFollowItsPointers) {
  const std::string text(5u << 20, 'x');
  const Build build = [&](const mr_image_sink& sink) {
    if (!PosixEnv().CreateNew(scratch_ / "built")) return false;  // only one call can succeed
    const char* const last = sink.address + sizeof(char*) + text.size();
    sink.append(sink.host, {reinterpret_cast<const char*>(&last), sizeof(char*)});
    return Writing(text + "!")(sink);
  };
  std::vector<pid_t> children(8);
  for (pid_t& child : children) {
    child = InChild([&] {
      const std::string_view image = Share(build);
      return !image.empty() && **reinterpret_cast<const char* const*>(image.data()) == '!';
    });
  }
  for (const pid_t child : children) EXPECT_TRUE(Succeeds(child));
}

TEST_F(SharedTableTest, Waiting_IsProgress_AndEndsWhenTheBuilderDies) {
  const pid_t builder = InChild([&] {
    Share([&](const mr_image_sink& sink) {
      Writing(std::string(3u << 20, 'x'))(sink);
      if (PosixEnv().CreateNew(scratch_ / "building")) ::pause();
      return true;
    });
    return false;
  });
  while (!PosixEnv().Exists(scratch_ / "building")) std::this_thread::yield();
  std::thread killer([&] {
    while (fixture_.box.beat.load() < 5) std::this_thread::yield();
    ::kill(builder, SIGKILL);
  });
  EXPECT_EQ(Share(Writing("second")), "second");
  killer.join();
  EXPECT_FALSE(Succeeds(builder));
}

TEST_F(SharedTableTest, FailedBuilds_PublishNothing_AndEndTheSharing) {
  int builds = 0;
  const Build failing = [&](const mr_image_sink& sink) {
    ++builds;
    return !Writing("half")(sink);
  };
  for (int i = 0; i < 4; ++i) EXPECT_EQ(Share(failing), "");
  EXPECT_EQ(builds, 3);
  EXPECT_THAT(fixture_.logs, ElementsAre(HasSubstr("3 tasks on this worker have failed")));
}

TEST_F(SharedTableTest, FailedWrite_LeavesNoBytes_AndIsLogged) {
  EXPECT_TRUE(Succeeds(InChild([&] {
    const rlimit small{1u << 20, 1u << 20};
    ::setrlimit(RLIMIT_FSIZE, &small);
    std::signal(SIGXFSZ, SIG_IGN);
    return Share(Writing(std::string(5u << 20, 'x'))).empty() && fixture_.logs.size() == 1;
  })));
  EXPECT_LT(BytesBelow(PosixEnv(), scratch_ / "job"), 100u);
}

TEST_F(SharedTableTest, EachTableAndEachPlugin_HasItsOwnImage) {
  EXPECT_EQ(Share(Writing("one")), "one");
  EXPECT_EQ(Share(Writing("two"), "b"), "two");
  Unmap();
  EXPECT_EQ(Share(Writing("again")), "one");
  Unmap();
  fixture_.assignment.config.code.plugin_sha256 = "repaired";
  EXPECT_EQ(Share(Writing("new")), "new");
}

TEST_F(SharedTableTest, TakenAddress_IsLeftAlone) {
  const std::string_view first = Share(Writing("one"));
  fixture_.assignment.config.code.plugin_sha256 = "another";
  EXPECT_EQ(Share(Writing("two")), "");
  EXPECT_EQ(first, "one");
  EXPECT_THAT(fixture_.logs, ElementsAre(HasSubstr("address is not available")));
}

TEST_F(SharedTableTest, UnknownTable_OrNoDirectory_IsNotShared) {
  EXPECT_EQ(Share(Writing("one"), "c"), "");
  fixture_.context.job_scratch_dir.clear();
  EXPECT_EQ(Share(Writing("one")), "");
}

}  // namespace
}  // namespace mr::worker::test
