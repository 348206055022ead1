// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Finds out whether a job reads Task::input_name where that name does not describe its records.
//
// The name is a plain View that released plugins may use in any way, so no accessor can notice a
// read. Instead, the View lies alone on a page of shared memory, which keeps its content when its
// mapping is dropped. If reading it after the job's call causes no page fault, the job has read it.
#pragma once

#include <cstddef>
#include <new>

#include <mr/types.hpp>

namespace mr::detail {

// The macros of <sys/mman.h>, such as MAP_FILE, could clash with a plugin's own names.
void* Mmap(void*, std::size_t, int, int, int, long) noexcept asm("mmap");
int Munmap(void*, std::size_t) noexcept asm("munmap");
int Madvise(void*, std::size_t, int) noexcept asm("madvise");
int Getrusage(int, void*) noexcept asm("getrusage");

class WatchedName {
 public:
  // Where the page is not available, nothing is ever found to be read.
  [[gnu::noinline]] explicit WatchedName(bool is_needed) {
#if defined(__linux__) && defined(__LP64__) && (defined(__x86_64__) || defined(__aarch64__))
    constexpr int kReadWrite = 3, kSharedAnonymous = 0x21;
    if (!is_needed) return;
    void* const page = Mmap(nullptr, sizeof(View), kReadWrite, kSharedAnonymous, -1, 0);
    if (reinterpret_cast<long>(page) != -1) name_ = new (page) View();
#endif
  }
  ~WatchedName() {
    if (has_page()) Munmap(name_, sizeof(View));
  }
  WatchedName(const WatchedName&) = delete;
  WatchedName& operator=(const WatchedName&) = delete;

  View* place() { return name_; }

  // Runs `call`, and returns whether it has used the name.
  bool IsReadBy(auto call) {
    DropMapping();
    call();
    if (!has_page() || ReadFaults()) return false;
    DropMapping();
    return ReadFaults();  // some sandboxes count no faults at all
  }

 private:
  bool has_page() const { return name_ != &unwatched_; }
  void DropMapping() {
    constexpr int kDontNeed = 4;
    if (has_page()) Madvise(name_, sizeof(View), kDontNeed);
  }
  bool ReadFaults() const {
    constexpr int kThisThread = 1, kMinorFaults = 8, kMajorFaults = 9;
    long before[18] = {}, after[18] = {};  // struct rusage
    Getrusage(kThisThread, before);
    (void)*reinterpret_cast<const volatile char*>(name_);
    Getrusage(kThisThread, after);
    return after[kMinorFaults] != before[kMinorFaults] ||
           after[kMajorFaults] != before[kMajorFaults];
  }

  View unwatched_;
  View* name_ = &unwatched_;
};

// For a job without setup() and finish().
struct UnwatchedName {
  explicit UnwatchedName(bool) {}
  static View* place() { return nullptr; }
};

}  // namespace mr::detail
