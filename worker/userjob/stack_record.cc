#include "worker/userjob/stack_record.h"

#include <dlfcn.h>
#include <pthread.h>
#include <unwind.h>

#include <algorithm>
#include <cstring>

// From the linker.
extern "C" const char __executable_start, etext;

namespace mr::worker {
namespace {

constexpr uint32_t kInner = BlackBox::kInnerFrames;
constexpr uint32_t kOuter = BlackBox::kOuterFrames;
constexpr uint32_t kFrames = BlackBox::kFrames;
// Bounds the time for a stack that is damaged or extremely deep.
constexpr uint64_t kVisitedMax = 2'000'000;

// See ModuleName. A signal handler reads them.
const char* g_loaded_as = nullptr;
const char* g_module_path = nullptr;

// Copies text into a fixed field and always terminates it with a NUL. Returns the number of bytes
// copied.
size_t Put(char* out, size_t room, const char* text) {
  size_t used = 0;
  while (used + 1 < room && text[used] != '\0') {
    out[used] = text[used];
    ++used;
  }
  if (room > 0) out[used] = '\0';
  return used;
}

size_t PutHex(char* out, size_t room, uint64_t value) {
  char digits[19] = "0x";
  size_t length = 2;
  int shift = 60;
  while (shift > 0 && (value >> shift) == 0) shift -= 4;
  for (; shift >= 0; shift -= 4) digits[length++] = "0123456789abcdef"[(value >> shift) & 15];
  digits[length] = '\0';
  return Put(out, room, digits);
}

// A walk along the stack of this thread. Ignores the frames before `first`, which belong to the
// handler.
struct StackWalk {
  const void* first = nullptr;
  uint64_t count_max = 0;
  bool to_user_code = false;  // ends where user code was called

  uint64_t visited = 0;
  uint64_t count = 0;
  bool found = false;  // `first`
  bool in_user_code = false;
  const void* inner[kFrames] = {};
  const void* outer[kOuter] = {};  // the last ones; frame i is at i % kOuter

  _Unwind_Reason_Code Visit(const void* address) {
    if (!found && first != nullptr && address == first) {
      found = true;
      in_user_code = false;
      count = 0;
    }
    const bool own = IsOwnCode(address);
    if (to_user_code && own && in_user_code) return _URC_NORMAL_STOP;
    in_user_code = in_user_code || !own;
    if (count < kFrames) inner[count] = address;
    outer[count % kOuter] = address;
    ++count;
    return count < count_max && ++visited < kVisitedMax ? _URC_NO_REASON : _URC_NORMAL_STOP;
  }
};

void Walk(StackWalk& walk) {
  const auto visit = [](_Unwind_Context* context, void* data) {
    const auto address = static_cast<uintptr_t>(_Unwind_GetIP(context));
    return static_cast<StackWalk*>(data)->Visit(reinterpret_cast<const void*>(address));
  };
  _Unwind_Backtrace(visit, &walk);
}

// A return address may be the first byte of the next function: look up the byte before it.
void Write(BlackBox& box, uint32_t index, const void* address, bool is_return) {
  const bool steps_back = is_return && address != nullptr;  // the outermost frame has none
  const char* inside = static_cast<const char*>(address) - (steps_back ? 1 : 0);
  DescribeFrame(box.frame_text[index], sizeof box.frame_text[index], inside);
}

}  // namespace

bool IsOwnCode(const void* address) {
  return address >= static_cast<const void*>(&__executable_start) &&
         address < static_cast<const void*>(&etext);
}

StackRange OwnStack() {
  pthread_attr_t attributes;
  if (::pthread_getattr_np(::pthread_self(), &attributes) != 0) return {};
  void* begin = nullptr;
  size_t bytes = 0;
  const bool known = ::pthread_attr_getstack(&attributes, &begin, &bytes) == 0;
  ::pthread_attr_destroy(&attributes);
  const auto from = reinterpret_cast<uint64_t>(begin);
  return known ? StackRange{from, from + bytes} : StackRange{};
}

// The first access beyond a full stack may be far below it, after a function with large local
// variables was called. The kernel maps nothing there: at least 128 MiB are reserved for the main
// stack, and 1 MiB below it.
bool IsOverflow(const StackRange& stack, uint64_t address) {
  constexpr uint64_t kReserved = 128u << 20, kGap = 1u << 20;
  if (stack.end < kReserved || stack.begin < kGap) return false;
  return address < stack.begin && address >= std::min(stack.end - kReserved, stack.begin - kGap);
}

ModuleName::ModuleName(const char* loaded_as, const char* path) {
  g_module_path = path;
  g_loaded_as = loaded_as;
}

ModuleName::~ModuleName() { g_loaded_as = nullptr; }

void DescribeFrame(char* out, size_t room, const void* address) {
  Dl_info info{};
  if (::dladdr(address, &info) == 0 || info.dli_fname == nullptr) {
    PutHex(out, room, reinterpret_cast<uint64_t>(address));
    return;
  }
  const bool renamed = g_loaded_as != nullptr && std::strcmp(info.dli_fname, g_loaded_as) == 0;
  size_t used = Put(out, room, renamed ? g_module_path : info.dli_fname);
  used += Put(out + used, room - used, "+");
  used += PutHex(out + used, room - used,
                 reinterpret_cast<uint64_t>(address) - reinterpret_cast<uint64_t>(info.dli_fbase));
  if (info.dli_sname == nullptr) return;
  used += Put(out + used, room - used, " ");
  Put(out + used, room - used, info.dli_sname);
}

void RecordStack(BlackBox& box, const void* first) {
  StackWalk near{.first = first, .count_max = kFrames};
  Walk(near);
  for (uint32_t i = 0; i < near.count; ++i) {
    Write(box, i, near.inner[i], i > 0 || !near.found);
    box.frame_count = i + 1;
  }
  if (near.count < kFrames) return;
  // The inner frames are safe now. A damaged stack may end the process in this second walk.
  StackWalk far{.first = first, .count_max = kVisitedMax, .to_user_code = true};
  Walk(far);
  if (far.count <= kFrames) return;
  for (uint32_t i = 0; i < kOuter; ++i)
    Write(box, kInner + i, far.outer[(far.count + i) % kOuter], true);
  box.frames_left_out = far.count - kFrames;
}

void RecordLiveStack(BlackBox& box, const void* first) {
  StackWalk walk{.first = first, .count_max = kFrames};
  Walk(walk);
  for (uint32_t i = 0; i < walk.count; ++i)
    box.live_frames[i] = reinterpret_cast<uint64_t>(walk.inner[i]);
  box.live_frame_count = static_cast<uint32_t>(walk.count);
}

}  // namespace mr::worker
