#include "worker/plugin/sanitizer.h"

#include <link.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>

#include "common/abi/mr_abi.h"
#include "common/base/strings.h"
#include "common/base/user_name.h"
#include "worker/plugin/elf_file.h"

namespace mr::worker {
namespace {

#if defined(__SANITIZE_ADDRESS__)
constexpr uint32_t kBuiltIn = MR_FLAG_ASAN;
#elif defined(__SANITIZE_THREAD__)
constexpr uint32_t kBuiltIn = MR_FLAG_TSAN;
#else
constexpr uint32_t kBuiltIn = 0;
#endif

struct Runtime {
  std::string_view library;  // how the names of its files begin
  uint32_t flag;             // 0: a plugin works without it in the process
  // Ends the process at the first finding. Leaks are left out: mrtask never unloads a plugin.
  const char* variable;
  const char* options;
};
constexpr std::array kRuntimes = {
    Runtime{"libasan.so", MR_FLAG_ASAN, "ASAN_OPTIONS", "detect_leaks=0"},
    Runtime{"libclang_rt.asan", MR_FLAG_ASAN, "ASAN_OPTIONS", "detect_leaks=0"},
    Runtime{"libtsan.so", MR_FLAG_TSAN, "TSAN_OPTIONS", "halt_on_error=1"},
    Runtime{"libclang_rt.tsan", MR_FLAG_TSAN, "TSAN_OPTIONS", "halt_on_error=1"},
    Runtime{"libubsan.so", 0, "UBSAN_OPTIONS", "halt_on_error=1:print_stacktrace=1"},
    Runtime{"libclang_rt.ubsan", 0, "UBSAN_OPTIONS", "halt_on_error=1:print_stacktrace=1"},
};

const Runtime* RuntimeNamed(std::string_view library) {
  const auto found = std::find_if(kRuntimes.begin(), kRuntimes.end(), [&](const Runtime& runtime) {
    return library.starts_with(runtime.library);
  });
  return found == kRuntimes.end() ? nullptr : &*found;
}

// The user's own options come last, so that they win.
void AddOptions(const Runtime& runtime) {
  const char* given = std::getenv(runtime.variable);
  const std::string options =
      given == nullptr ? runtime.options : StrCat(runtime.options, ":", given);
  ::setenv(runtime.variable, options.c_str(), 1);
}

constexpr const char* kPreload = "LD_PRELOAD";

// Programs that this one starts need no sanitizer.
void RestorePreload(const std::string& preloaded) {
  std::vector<std::string> others;
  for (const std::string_view library : Split(preloaded, ':')) {
    if (RuntimeNamed(BaseName(library)) == nullptr) others.emplace_back(library);
  }
  if (others.empty())
    ::unsetenv(kPreload);
  else
    ::setenv(kPreload, Join(others, ":").c_str(), 1);
}

}  // namespace

uint32_t LoadedSanitizers() {
  uint32_t flags = kBuiltIn;
  ::dl_iterate_phdr(
      [](dl_phdr_info* info, size_t, void* out) {
        const std::string name = BaseName(info->dlpi_name == nullptr ? "" : info->dlpi_name);
        if (const Runtime* runtime = RuntimeNamed(name))
          *static_cast<uint32_t*>(out) |= runtime->flag;
        return 0;
      },
      &flags);
  return flags;
}

uint32_t PreloadedSanitizers() { return LoadedSanitizers() & ~kBuiltIn; }

std::vector<std::string> NeededSanitizers(const ElfFile& plugin) {
  std::vector<std::string> runtimes = plugin.NeededLibraries().value_or(std::vector<std::string>());
  std::erase_if(runtimes, [](const auto& library) { return RuntimeNamed(library) == nullptr; });
  // AddressSanitizer must be the first library of its process.
  std::sort(runtimes.begin(), runtimes.end(),
            [](const auto& a, const auto& b) { return RuntimeNamed(a) < RuntimeNamed(b); });
  return runtimes;
}

Status PreloadSanitizers(Env& env, const std::string& plugin, char* const* arguments) {
  const Result<ElfFile> elf = ElfFile::Open(env, plugin);
  if (!elf) return {};  // the plugin gate says what is wrong
  std::vector<std::string> runtimes = NeededSanitizers(*elf);
  if (runtimes.empty()) return {};
  const std::string before = VariableOr(kPreload);
  if (before.find(runtimes.front()) != std::string::npos) {
    RestorePreload(before);
    const uint32_t flag = RuntimeNamed(runtimes.front())->flag;
    if ((LoadedSanitizers() & flag) == flag) return {};
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(runtimes.front(),
                       ", which the plugin needs, cannot be loaded: install it, or "
                       "add its directory to LD_LIBRARY_PATH"));
  }
  if (LoadedSanitizers() != 0) return {};
  for (const std::string& library : runtimes) AddOptions(*RuntimeNamed(library));
  if (!before.empty()) runtimes.push_back(before);
  ::setenv(kPreload, Join(runtimes, ":").c_str(), 1);
  ::execv("/proc/self/exe", arguments);
  return FailErrno(errno, "cannot run mrtask again with a sanitizer");
}

}  // namespace mr::worker
