// mrtask's own __cxa_throw, which runs at every throw in a plugin or in the C++ library. It records
// where the exception is thrown (worker/userjob/throw_site.h), then calls the real one. It is
// linked into the program, not into the library. Sanitizer builds lack it, because sanitizers have
// their own: there, reports do not say where an exception was thrown.
#include "worker/userjob/throw_site.h"

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)

#include <dlfcn.h>
#include <unwind.h>

#include <typeinfo>

#include "worker/userjob/stack_record.h"

namespace mr::worker {
namespace {

_Unwind_Reason_Code NoteFrame(_Unwind_Context* context, void* data) {
  ThrowSite& site = *static_cast<ThrowSite*>(data);
  const auto address = reinterpret_cast<const void*>(uintptr_t{_Unwind_GetIP(context)});
  // Before user code: the function below. After it: the engine, which has called user code.
  if (IsOwnCode(address)) return site.frame_count == 0 ? _URC_NO_REASON : _URC_NORMAL_STOP;
  site.frames[site.frame_count] = address;
  site.slots[site.frame_count] =
      reinterpret_cast<const void* const*>(uintptr_t{_Unwind_GetCFA(context)}) - 1;
  return ++site.frame_count < ThrowSite::kFramesMax ? _URC_NO_REASON : _URC_NORMAL_STOP;
}

// Whether the stack is still the one recorded in `site`. A job that throws for every other record
// mostly does so at the same place, and walking the stack each time would cost half as much again.
// On x86-64, a return address is always just below the caller's frame, so it can be checked there.
bool IsSameStack([[maybe_unused]] const ThrowSite& site, [[maybe_unused]] const void* own_frame) {
#if defined(__x86_64__)
  if (site.frame_count == 0 || site.slots[0] + 1 != own_frame) return false;
  for (uint32_t i = 0; i < site.frame_count; ++i) {
    if (*site.slots[i] != site.frames[i]) return false;
  }
  return true;
#else
  return false;
#endif
}

}  // namespace

extern "C" [[noreturn, gnu::used, gnu::visibility("default")]] void __cxa_throw(
    void* exception, std::type_info* type, void (*destroy)(void*)) {
  last_throw.exception = exception;
  if (!IsSameStack(last_throw, __builtin_dwarf_cfa())) {
    last_throw.frame_count = 0;
    _Unwind_Backtrace(NoteFrame, &last_throw);
  }
  using Throw = void(void*, std::type_info*, void (*)(void*));
  static Throw* const real = reinterpret_cast<Throw*>(::dlsym(RTLD_NEXT, "__cxa_throw"));
  real(exception, type, destroy);
  __builtin_unreachable();
}

}  // namespace mr::worker

#endif
