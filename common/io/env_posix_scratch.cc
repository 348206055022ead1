// Implements MapScratchFile (scratch_mapping.h) with POSIX calls.
#include "common/io/scratch_mapping.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>

#include "common/base/strings.h"

namespace mr {

Result<std::shared_ptr<void>> MapScratchFile(const std::string& path, uint64_t bytes) {
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (file < 0) return FailErrno(errno, StrCat("cannot create ", path));
  int error = ::posix_fallocate(file, 0, static_cast<off_t>(bytes));  // or a full disk is a SIGBUS
  void* memory = nullptr;
  if (error == 0) memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) error = errno;
  ::close(file);
  if (error != 0) return FailErrno(error, StrCat("cannot map ", FormatSize(bytes), " of ", path));
  return std::shared_ptr<void>(memory, [bytes](void* mapped) { ::munmap(mapped, bytes); });
}

}  // namespace mr
