// mrtask's own operator new and sized operator delete, which plugins and the C++ library call too.
// Jobs allocate and free the same few sizes for each record, as mr::fields does for its vector. So
// the thread that runs them keeps one freed block of each small size for the next request.
//
// All blocks come from the operator new that this file overrides, and may go back to any form of
// its operator delete. Sanitizer builds omit this code, because sanitizers have their own.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)

#include <dlfcn.h>

#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <new>
#include <type_traits>
#include <utility>

namespace {

// The blocks take at most 129 KiB together.
constexpr size_t kKeptBytesMax = 512;

constinit std::array<void*, kKeptBytesMax + 1> kept_blocks{};  // by size
// Sizes below this one are kept. It is 0 in all threads but one, so `kept_blocks` needs no lock.
constinit thread_local size_t kept_sizes_end = 0;

// Runs on the main thread. The sanitizer of a plugin must see every allocation.
[[gnu::constructor]] void BeginToKeepBlocks() {
  if (::dlsym(RTLD_DEFAULT, "__sanitizer_set_report_path") == nullptr)
    kept_sizes_end = kept_blocks.size();
}

// Libraries allocate before this program's constructors run, so the first call of each overridden
// function looks it up.
static_assert(std::is_same_v<size_t, unsigned long>, "the mangled names below say so");
void* FirstNew(size_t size);
void FirstDelete(void* block, size_t size) noexcept;
constinit std::atomic<decltype(&FirstNew)> hidden_new = &FirstNew;
constinit std::atomic<decltype(&FirstDelete)> hidden_delete = &FirstDelete;

void* FirstNew(size_t size) {
  hidden_new = reinterpret_cast<decltype(&FirstNew)>(::dlsym(RTLD_NEXT, "_Znwm"));
  return hidden_new.load()(size);
}

void FirstDelete(void* block, size_t size) noexcept {
  hidden_delete = reinterpret_cast<decltype(&FirstDelete)>(::dlsym(RTLD_NEXT, "_ZdlPvm"));
  hidden_delete.load()(block, size);
}

// The C library would have noticed this mistake, and ended the process in the same way.
[[noreturn, gnu::cold, gnu::noinline]] void RefuseDoubleFree() {
  std::fputs("operator delete: double free detected\n", stderr);
  std::abort();
}

}  // namespace

// The last call must be a tail call. A frame of mrtask would hide the plugin's frames from the
// report of a std::bad_alloc (cxa_throw.cc). NOLINTNEXTLINE(misc-new-delete-overloads): the
// library's unsized delete takes these blocks
[[gnu::visibility("default")]] void* operator new(size_t size) {
  if (size < kept_sizes_end && kept_blocks[size] != nullptr)
    return std::exchange(kept_blocks[size], nullptr);
  return hidden_new.load(std::memory_order_relaxed)(size);
}

#if !defined(__clang__)
#pragma GCC diagnostic ignored "-Wsized-deallocation"  // the unsized form stays that of the library
#endif
// NOLINTNEXTLINE(misc-new-delete-overloads)
[[gnu::visibility("default")]] void operator delete(void* block, size_t size) noexcept {
  if (size < kept_sizes_end) {
    if (kept_blocks[size] == nullptr) {
      kept_blocks[size] = block;
      return;
    }
    if (kept_blocks[size] == block) RefuseDoubleFree();
  }
  hidden_delete.load(std::memory_order_relaxed)(block, size);
}

#endif
