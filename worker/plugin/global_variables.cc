#include "worker/plugin/global_variables.h"

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

namespace mr::worker {
namespace {

// The name prefixes of variables that belong to the SDK, the compiler or its libraries.
constexpr std::string_view kRuntimeVariables[] = {
    "_ZN2mr", "_ZZN2mr", "_ZGV", "_ZStL8__ioinit", "__dso_handle", "completed.", "DW.ref."};
constexpr std::string_view kRuntimeLibraries[] = {
    "libc.", "libm.", "libpthread.", "libgcc_s.", "libstdc++.", "libc++", "libunwind.", "ld-linux"};

bool HasAnyPrefix(std::string_view name, std::span<const std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [&](auto prefix) { return name.starts_with(prefix); });
}

}  // namespace

bool MayHaveGlobalVariables(const ElfFile& plugin) {
  const auto libraries = plugin.NeededLibraries();
  const auto variables = plugin.WritableVariables();
  if (!libraries || !variables) return true;
  for (const std::string& library : *libraries) {
    if (!HasAnyPrefix(library, kRuntimeLibraries)) return true;
  }
  bool has_local_symbols = false;
  for (const std::string_view name : *variables) {
    // MR_JOB defines this static variable, so it is missing if local symbols were stripped.
    if (name.find("mr_registration_") != name.npos)
      has_local_symbols = true;
    else if (!HasAnyPrefix(name, kRuntimeVariables))
      return true;
  }
  return !has_local_symbols;
}

}  // namespace mr::worker
