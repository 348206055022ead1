// Records stacks in the black box. Everything here may be called by a signal handler, in any state
// of the process: it allocates no memory and takes no lock of this program. dladdr() takes the
// loader's lock, which is held only during dlopen().
#pragma once

#include <cstddef>

#include "worker/userjob/black_box.h"

namespace mr::worker {

// Whether the address is in the code of this program, not in a plugin or a library.
bool IsOwnCode(const void* address);

// The addresses that a thread's stack may grow to. Both 0: unknown.
struct StackRange {
  uint64_t begin = 0;
  uint64_t end = 0;
};
// The range of the calling thread, which must be the main one. May allocate memory.
StackRange OwnStack();
// Whether an access to `address` failed because the stack is full.
bool IsOverflow(const StackRange& stack, uint64_t address);

// Writes "MODULE+0xOFFSET SYMBOL", as in BlackBox::frame_text. This process knows only exported
// names; the reader looks up others in the module's full symbol table.
void DescribeFrame(char* out, size_t room, const void* address);

// While it exists, DescribeFrame() names the module that was loaded as `loaded_as` by `path`. Both
// must outlive it. One at a time.
class ModuleName {
 public:
  ModuleName(const char* loaded_as, const char* path);
  ~ModuleName();
  ModuleName(const ModuleName&) = delete;
  ModuleName& operator=(const ModuleName&) = delete;
};

// Records the stack from `first` (the faulting instruction) outwards, or all of it if `first` is
// not found. If the stack is deep, keeps the inner frames and the outermost ones of user code.
void RecordStack(BlackBox& box, const void* first);

// Records only the addresses, in BlackBox::live_frames.
void RecordLiveStack(BlackBox& box, const void* first);

}  // namespace mr::worker
