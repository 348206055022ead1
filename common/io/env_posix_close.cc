// Implements CloseFrom, with fallbacks for when close_range is forbidden or missing (Linux < 5.9).
#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <charconv>
#include <cstring>

#include "common/base/open_files.h"
#include "common/io/linux_calls.h"

namespace mr::sys {
namespace {

// Returns false if /proc could not list all descriptors. Avoids readdir, which allocates.
bool CloseListedFrom(int first) {
  const int directory = ::open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return false;
  alignas(dirent64) char entries[4096];
  long bytes = 0;
  // A position in this directory is a descriptor's number, so closing skips no entry.
  while ((bytes = ::syscall(SYS_getdents64, directory, entries, sizeof entries)) > 0) {
    for (long offset = 0; offset < bytes;) {
      const auto* const entry = reinterpret_cast<const dirent64*>(entries + offset);
      int fd = -1;
      std::from_chars(entry->d_name, entry->d_name + std::strlen(entry->d_name), fd);
      if (fd >= first && fd != directory) ::close(fd);
      offset += entry->d_reclen;
    }
  }
  ::close(directory);
  return bytes == 0;
}

}  // namespace

void CloseFrom(int first) {
  if (::syscall(kCloseRange, first, ~0u, 0) == 0 || CloseListedFrom(first)) return;
  const uint64_t limit = OpenFileLimit();
  for (auto fd = static_cast<uint64_t>(first); fd < limit; ++fd) ::close(static_cast<int>(fd));
}

}  // namespace mr::sys
