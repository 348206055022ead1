// Ways to write a reduce's output. Two threads each fill windows with bytes, write 500 MB to a new
// file, sync it, and read it back once, as the finish task does with most files of a small output.
//
//   usage: write_bench DIRECTORY [ROUNDS]
//   prints for each way: seconds and seconds of processor time until the sync is done, then the
//   same including the reading; medians of alternating rounds
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace {

constexpr size_t kWindow = 256u << 10;  // as in the engine
constexpr size_t kBatch = 32;           // windows between two requests for writeback
constexpr size_t kBatches = 60;
constexpr size_t kBatchBytes = kBatch * kWindow;

void Check(bool is_good, const char* what) {
  if (is_good) return;
  std::perror(what);
  std::exit(1);
}

using Buffer = std::unique_ptr<char, decltype(&std::free)>;
Buffer Aligned(size_t bytes) {
  return {static_cast<char*>(std::aligned_alloc(4096, bytes)), &std::free};
}

void BeginWriteback(int file, size_t batch) {
  Check(::sync_file_range(file, static_cast<off_t>(batch * kBatchBytes), kBatchBytes,
                          SYNC_FILE_RANGE_WRITE) == 0,
        "sync_file_range");
}

// What the engine does.
void WriteWindows(int file) {
  const Buffer window = Aligned(kWindow);
  for (size_t i = 0; i < kBatches * kBatch; ++i) {
    std::memset(window.get(), static_cast<int>(i) | 1, kWindow);
    Check(::write(file, window.get(), kWindow) == kWindow, "write");
    if (i % kBatch == kBatch - 1) BeginWriteback(file, i / kBatch);
  }
}

void WriteVectors(int file) {
  const Buffer windows = Aligned(kBatchBytes);
  std::array<iovec, kBatch> parts;
  for (size_t i = 0; i < kBatch; ++i) parts[i] = {windows.get() + i * kWindow, kWindow};
  for (size_t batch = 0; batch < kBatches; ++batch) {
    std::memset(windows.get(), static_cast<int>(batch) | 1, kBatchBytes);
    Check(::pwritev2(file, parts.data(), kBatch, -1, 0) == kBatchBytes, "pwritev2");
    BeginWriteback(file, batch);
  }
}

// One batch is filled while the disk takes the one before. Linux's older interface for asynchronous
// writes needs no library; at 60 requests, io_uring would save nothing.
void WriteDirectly(int file) {
  Check(::fcntl(file, F_SETFL, O_DIRECT) == 0, "O_DIRECT");
  // Writes that extend a file are not asynchronous.
  Check(::fallocate(file, 0, 0, kBatches * kBatchBytes) == 0, "fallocate");
  const Buffer windows = Aligned(2 * kBatchBytes);
  aio_context_t context = 0;  // never destroyed: that would wait for tens of milliseconds
  Check(::syscall(SYS_io_setup, 1, &context) == 0, "io_setup");
  const auto wait = [context] {
    io_event done{};
    Check(
        ::syscall(SYS_io_getevents, context, 1, 1, &done, nullptr) == 1 && done.res == kBatchBytes,
        "io_getevents");
  };
  for (size_t batch = 0; batch < kBatches; ++batch) {
    char* bytes = windows.get() + batch % 2 * kBatchBytes;
    std::memset(bytes, static_cast<int>(batch) | 1, kBatchBytes);
    if (batch > 0) wait();
    iocb request{};
    request.aio_lio_opcode = IOCB_CMD_PWRITE;
    request.aio_fildes = static_cast<uint32_t>(file);
    request.aio_buf = reinterpret_cast<uint64_t>(bytes);
    request.aio_nbytes = kBatchBytes;
    request.aio_offset = static_cast<int64_t>(batch * kBatchBytes);
    iocb* requests = &request;
    Check(::syscall(SYS_io_submit, context, 1, &requests) == 1, "io_submit");
  }
  wait();
}

void ReadBack(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  Check(file >= 0, path.c_str());
  const Buffer window = Aligned(kWindow);
  while (::read(file, window.get(), kWindow) > 0) continue;
  ::close(file);
}

using Times = std::array<double, 2>;  // seconds on the clock, and of processor time
Times Now() {
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return {
      std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(),
      static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9};
}

struct Way {
  const char* name;
  void (*write)(int file);
  std::array<std::vector<double>, 4> samples = {};
};

void Measure(Way& way, const std::string& directory) {
  const std::string prefix = directory + "/write_bench." + std::to_string(::getpid());
  const auto on_both = [&prefix](const auto& work) {
    std::jthread other(work, prefix + ".1");
    work(prefix + ".0");
  };
  const auto write = [&way](const std::string& path) {
    const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    Check(file >= 0, path.c_str());
    way.write(file);
    Check(::fsync(file) == 0 && ::close(file) == 0, "fsync");
  };
  const Times begin = Now();
  on_both(write);
  const Times synced = Now();
  on_both(ReadBack);
  const Times read = Now();
  on_both([](const std::string& path) { ::unlink(path.c_str()); });
  for (size_t i = 0; i < begin.size(); ++i) {
    way.samples[i].push_back(synced[i] - begin[i]);
    way.samples[2 + i].push_back(read[i] - begin[i]);
  }
}

}  // namespace

int main(int argc, char** argv) {
  const int rounds = argc == 3 ? std::atoi(argv[2]) : 7;
  if (argc < 2 || argc > 3 || rounds < 1)
    return std::fputs("usage: write_bench DIRECTORY [ROUNDS]\n", stderr), 2;
  Way ways[] = {{"write", WriteWindows}, {"pwritev2", WriteVectors}, {"O_DIRECT", WriteDirectly}};
  for (int round = 0; round < rounds; ++round) {
    for (Way& way : ways) Measure(way, argv[1]);
  }
  for (Way& way : ways) {
    std::printf("%-9s", way.name);
    for (std::vector<double>& samples : way.samples) {
      std::sort(samples.begin(), samples.end());
      std::printf(" %6.3f", samples[samples.size() / 2]);
    }
    std::printf("\n");
  }
}
