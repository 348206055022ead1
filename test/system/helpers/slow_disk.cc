// To be preloaded: while the file named by SLOW_DISK exists, no sync returns, as on a disk that
// does not answer. A sync that waits removes the file named by SLOW_DISK_IDLE.
#include <dlfcn.h>
#include <unistd.h>

#include <cstdlib>

namespace {

using Sync = int (*)(int);

int SyncLater(const char* name, int descriptor) {
  const char* file = std::getenv("SLOW_DISK");
  while (file != nullptr && ::access(file, F_OK) == 0) {
    if (const char* idle = std::getenv("SLOW_DISK_IDLE")) ::unlink(idle);
    ::usleep(10'000);
  }
  return reinterpret_cast<Sync>(::dlsym(RTLD_NEXT, name))(descriptor);
}

}  // namespace

// Visible, because the program's own calls must find them.
#pragma GCC visibility push(default)
extern "C" int fsync(int descriptor) { return SyncLater("fsync", descriptor); }
extern "C" int fdatasync(int descriptor) { return SyncLater("fdatasync", descriptor); }
#pragma GCC visibility pop
