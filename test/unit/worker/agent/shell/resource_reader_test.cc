#include "worker/agent/shell/resource_reader.h"

#include <gtest/gtest.h>

#include <optional>

#include "common/base/random.h"
#include "common/base/strings.h"
#include "test/support/memory_env.h"

namespace mr::worker {
namespace {

// A tick of the kernel's CPU counters is 10 ms.
class ResourceReaderTest : public ::testing::Test {
 protected:
  // Two seconds after the previous one.
  wire::ResourceSample Read() { return reader_.Read(now_ += std::chrono::seconds(2)); }

  void Process(int pid, int own_ticks, int reaped_ticks = 0, int started = 7) {
    env_.Write(StrCat("/proc/", pid, "/stat"),
               StrCat(pid, " (a) 1 2\n3) S 1 1 1 0 -1 0 9 9 9 9 ", own_ticks - 1, " 1 ",
                      reaped_ticks, " 0 20 0 1 0 ", started, " 0 0\n"));
  }
  void Disks(const std::vector<std::pair<std::string, uint64_t>>& sectors) {
    std::string text;
    for (const auto& [name, count] : sectors) {
      text +=
          StrCat("   8  0 ", name, " 1 1 ", count, " 1 1 1 ", 2 * count, " 1 0 ", count, " 1\n");
    }
    env_.Write("/proc/diskstats", text);
  }
  void Interfaces(const std::vector<std::pair<std::string, uint64_t>>& bytes) {
    std::string text = "Inter-|   Receive |  Transmit\n face |bytes    packets|bytes\n";
    for (const auto& [name, count] : bytes)
      text += StrCat("  ", name, ":", count, " 1 0 0 0 0 0 0 ", 3 * count, " 1 0 0 0 0 0 0\n");
    env_.Write("/proc/net/dev", text);
  }

  test::MemoryEnv env_;
  std::vector<int> pids_ = {10, 11};
  ResourceReader reader_{env_, [this] { return pids_; }};
  Time now_;
};

TEST_F(ResourceReaderTest, WithoutProc_NothingIsZero) {
  Read();
  wire::ResourceSample sample = Read();
  EXPECT_GE(sample.cpu_limit_millicores, 1000u);
  sample.cpu_limit_millicores.reset();
  EXPECT_EQ(sample, wire::ResourceSample{});
}

TEST_F(ResourceReaderTest, ReapedProcess_CountsOnce) {
  Process(10, 100);
  Process(11, 5000);
  EXPECT_EQ(Read().cpu_millicores, std::nullopt) << "one reading gives no rate";
  Process(10, 110);
  Process(11, 5090);
  EXPECT_EQ(Read().cpu_millicores, 500u);
  pids_ = {10};
  Process(10, 110, 5090 + 20 + 30);  // its last 20 ticks, and a process that was never seen
  EXPECT_EQ(Read().cpu_millicores, 250u);
  EXPECT_EQ(Read().cpu_millicores, 0u);
}

TEST_F(ResourceReaderTest, ProcessReapedDuringAReading_CountsOnce) {
  Process(10, 100);
  Process(11, 5000);
  Read();
  pids_ = {10};
  EXPECT_EQ(Read().cpu_millicores, 0u);
  Process(10, 100, 5010);
  EXPECT_EQ(Read().cpu_millicores, 50u);
}

TEST_F(ResourceReaderTest, ProcessThatNobodyReaps_HidesNoLaterOne) {
  Process(10, 100);
  Process(11, 5000);
  Read();
  Process(11, 40, 0, 8);  // another process has the pid now
  EXPECT_EQ(Read().cpu_millicores, 200u);
  Read();
  Process(10, 100, 60);
  EXPECT_EQ(Read().cpu_millicores, 300u);
}

TEST_F(ResourceReaderTest, ControlGroup_SetsTheLimits) {
  env_.Write("/proc/self/cgroup", "0::/\n");
  env_.Write("/proc/self/mountinfo", "35 24 0:30 / /cg rw shared:9 - cgroup2 cgroup2 rw\n");
  env_.Write("/cg/cpu.max", "25000 100000\n");
  env_.Write("/cg/memory.max", "1000000\n");
  env_.Write("/proc/meminfo", "MemTotal: 4000 kB\nMemFree: 5 kB\nMemAvailable: 3000 kB\n");
  env_.Write("/proc/stat", "cpu  100 0 0 50 50 0 0 0\ncpu0 1\ncpu1 1\ncpu2 1\nintr 1\n");
  Read();
  env_.Write("/proc/stat", "cpu  200 50 50 900 900 50 50 900\ncpu0 1\ncpu1 1\ncpu2 1\nintr 1\n");
  const wire::ResourceSample sample = Read();
  EXPECT_EQ(sample.cpu_limit_millicores, 250u);
  EXPECT_EQ(sample.memory_limit_bytes, 1'000'000u);
  EXPECT_EQ(sample.host_cpu_millicores, 1500u);
  EXPECT_EQ(sample.host_cpu_total_millicores, 3000u);
  EXPECT_EQ(sample.host_memory_bytes, 1000u * 1024);
  EXPECT_EQ(sample.host_memory_total_bytes, 4000u * 1024);
}

TEST_F(ResourceReaderTest, Disks_CountOnlyAsHardware) {
  for (const char* name : {"sda", "sdb", "nvme0c0n1"})
    env_.Write(StrCat("/sys/block/", name, "/device"), "");
  env_.Write("/sys/block/nvme0c0n1/hidden", "1\n");
  Disks({{"sda", 0}, {"sda1", 0}, {"dm-0", 0}, {"sdb", 0}, {"nvme0c0n1", 0}});
  Read();
  Disks({{"sda", 600}, {"sda1", 600}, {"dm-0", 900}, {"sdb", 200}, {"nvme0c0n1", 900}});
  const wire::ResourceSample sample = Read();
  EXPECT_EQ(sample.host_disk_read_bytes_per_s, 400u * 512);
  EXPECT_EQ(sample.host_disk_write_bytes_per_s, 800u * 512);
  EXPECT_EQ(sample.host_disk_busy_permille, 300u);
}

TEST_F(ResourceReaderTest, CounterThatWrapsOrAppears_GivesNoSpike) {
  for (const char* name : {"sda", "sdb"}) env_.Write(StrCat("/sys/block/", name, "/device"), "");
  Disks({{"sda", 4'294'967'000}});
  Read();
  Disks({{"sda", 100}, {"sdb", 9'000'000'000}});
  EXPECT_EQ(Read().host_disk_read_bytes_per_s, std::nullopt);
  Disks({{"sda", 102}, {"sdb", 9'000'000'002}});
  EXPECT_EQ(Read().host_disk_read_bytes_per_s, 2u * 512);
}

TEST_F(ResourceReaderTest, Network_IsThatOfTheHardware) {
  env_.Write("/sys/class/net/eth0/device", "");
  Interfaces({{"lo", 0}, {"eth0", 0}, {"bond0", 0}});
  Read();
  Interfaces({{"lo", 7000}, {"eth0", 200}, {"bond0", 200}});
  const wire::ResourceSample sample = Read();
  EXPECT_EQ(sample.host_network_receive_bytes_per_s, 100u);
  EXPECT_EQ(sample.host_network_send_bytes_per_s, 300u);
}

TEST_F(ResourceReaderTest, NetworkOfAContainer_IsAllButLoopback) {
  Interfaces({{"lo", 0}, {"eth0", 0}});
  Read();
  Interfaces({{"lo", 7000}, {"eth0", 200}});
  EXPECT_EQ(Read().host_network_receive_bytes_per_s, 100u);
}

TEST_F(ResourceReaderTest, RandomFiles_KeepSharesInRange) {
  constexpr std::string_view kWords[] = {
      "\n", "cpu",  "\ncpu0", "sda", ")",   "eth0:",     "0",
      "17", "9999", "-1",     "1",   "250", "MemTotal:", "18446744073709551615"};
  env_.Write("/sys/block/sda/device", "");
  Random random(1);
  for (int round = 0; round < 500; ++round) {
    for (const char* file : {"stat", "meminfo", "diskstats", "net/dev", "10/stat", "10/statm"}) {
      std::string text = round % 2 == 0 ? "cpu " : "8 0 sda ";
      for (uint64_t words = random.Below(40); words > 0; --words)
        text += StrCat(kWords[random.Below(std::size(kWords))], " ");
      env_.Write(StrCat("/proc/", file), text);
    }
    const wire::ResourceSample sample = Read();
    EXPECT_LE(sample.cpu_millicores, sample.cpu_limit_millicores);
    EXPECT_LE(sample.host_cpu_millicores, sample.host_cpu_total_millicores);
    EXPECT_LE(sample.host_disk_busy_permille, 1000u);
  }
}

}  // namespace
}  // namespace mr::worker
