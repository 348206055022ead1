// Lets Debian 12's user-mode Linux start on processors with AMX. See test/uml/boot.sh.
//
// That kernel restores a process's extended registers from a buffer of a fixed size, but the host
// accepts only the complete set. This wrapper fills in the rest with the current values.
#include <dlfcn.h>
#include <elf.h>
#include <linux/ptrace.h>
#include <sys/types.h>
#include <sys/uio.h>

#include <algorithm>
#include <cstdint>
#include <cstring>

namespace {

using Ptrace = long(int request, pid_t pid, uintptr_t address, void* data);
Ptrace* const real_ptrace = reinterpret_cast<Ptrace*>(dlsym(RTLD_NEXT, "ptrace"));

// The kernel traces from one thread, whose stacks are too small for this buffer.
char all_registers[64 << 10];

}  // namespace

extern "C" [[gnu::visibility("default")]] long ptrace(int request, pid_t pid, uintptr_t address,
                                                      void* data) {
  if (request != PTRACE_SETREGSET || address != NT_X86_XSTATE)
    return real_ptrace(request, pid, address, data);
  iovec all{all_registers, sizeof all_registers};
  if (real_ptrace(PTRACE_GETREGSET, pid, address, &all) != 0) return -1;
  const iovec& given = *static_cast<const iovec*>(data);
  std::memcpy(all_registers, given.iov_base, std::min(given.iov_len, all.iov_len));
  return real_ptrace(request, pid, address, &all);
}
