#include "common/daemon/audit_log.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>

#include "common/base/strings.h"
#include "common/io/env.h"

namespace mr {
namespace {

using testing::HasSubstr;

class AuditLogTest : public testing::Test {
 protected:
  std::string Read(const std::string& name) { return *ReadWholeFile(PosixEnv(), InHere(name)); }
  std::string InHere(const std::string& name) { return JoinPath(here_, name); }
  void TearDown() override { (void)PosixEnv().RemoveTree(here_); }
  const std::string here_ = *CreateTemporaryDirectory(testing::TempDir() + "audit-");
};

TEST_F(AuditLogTest, AppendsAllLines) {
  for (int life = 0; life < 2; ++life) {
    auto log = AuditLog::Open({InHere("audit"), /*sync=*/true});
    ASSERT_TRUE(log) << log.error().text;
    for (int i = 0; i < 3; ++i) (*log)->Write(StrCat("{\"n\":", life * 3 + i, "}"));
  }
  EXPECT_EQ(Read("audit"), "{\"n\":0}\n{\"n\":1}\n{\"n\":2}\n{\"n\":3}\n{\"n\":4}\n{\"n\":5}\n");
  EXPECT_EQ(PosixEnv().Stat(InHere("audit"))->mode, 0600u);
}

TEST_F(AuditLogTest, Reopen_WritesToTheNewFile) {
  {
    const auto log = *AuditLog::Open({InHere("audit"), false});
    log->Write("{\"before\":1}");
    while (PosixEnv().Stat(InHere("audit"))->size_bytes == 0) ::usleep(1000);
    ASSERT_TRUE(PosixEnv().Rename(InHere("audit"), InHere("audit.1")));
    log->Reopen();
    log->Write("{\"after\":1}");
  }
  EXPECT_EQ(Read("audit.1"), "{\"before\":1}\n");
  EXPECT_EQ(Read("audit"), "{\"after\":1}\n");
}

TEST_F(AuditLogTest, RefusesALink) {
  ASSERT_EQ(::symlink("/dev/null", InHere("audit").c_str()), 0);
  const auto log = AuditLog::Open({InHere("audit"), false});
  ASSERT_FALSE(log);
  EXPECT_THAT(log.error().text, HasSubstr("symbolic link"));
}

// A pipe that no one reads stands for a disk that does not answer.
TEST_F(AuditLogTest, CountsWhatItLoses) {
  // The log may still be writing when the reader closes the pipe. Daemons ignore SIGPIPE, too.
  std::signal(SIGPIPE, SIG_IGN);
  ASSERT_EQ(::mkfifo(InHere("audit").c_str(), 0600), 0);
  const int reader = ::open(InHere("audit").c_str(), O_RDONLY | O_NONBLOCK);
  const auto log = *AuditLog::Open({InHere("audit"), false});
  const std::string line(1000, 'x');
  for (int i = 0; i < 10'000; ++i) log->Write(line);  // must not block
  // Now the disk answers again.
  std::string text;
  std::string buffer(1u << 16, '\0');
  for (int i = 0; i < 20'000 && text.find(" lines lost\"}\n") == std::string::npos; ++i) {
    log->Write("later");
    ::usleep(1000);
    const ssize_t got = ::read(reader, buffer.data(), buffer.size());
    if (got > 0) text.append(buffer, 0, static_cast<size_t>(got));
  }
  ::close(reader);
  EXPECT_THAT(text, HasSubstr(" lines lost\"}\n"));
}

}  // namespace
}  // namespace mr
