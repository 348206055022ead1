// The symbol tables of a plugin, which may come from anyone.
#include "common/base/logging.h"
#include "test/fuzz/fuzz.h"
#include "test/support/memory_env.h"
#include "worker/plugin/app_library.h"
#include "worker/plugin/elf_file.h"

namespace mr::fuzz {

void OneInput(std::string_view bytes) {
  constexpr const char* kPath = "/plugin.so";
  test::MemoryEnv env;
  env.Write(kPath, std::string(bytes));
  const auto file = worker::ElfFile::Open(env, kPath);
  if (!file) {
    CHECK(!file.error().text.empty());
    return;
  }
  for (const auto& section : file->sections()) {
    const auto content = file->ReadSection(section);
    if (content) CHECK_LE(content->size(), bytes.size());
  }
  (void)file->Exports("mr_plugin_entry");
  (void)file->VersionNeeds();
  (void)file->DefinedVersions();
  (void)file->NeededLibraries();
  (void)file->BuildId();
  // Around the functions of corpus/elf/functions, and far away.
  for (const uint64_t address : {0x0, 0x221, 0x225, 0x229, 0x22d, 0x7fffffff}) {
    if (const auto name = file->FunctionAt(address)) (void)worker::DemangleAll(*name);
  }
}

// The corpus has small libraries.
std::vector<std::string> Seeds() {
  return {
      "\x7f"
      "ELF"};
}

}  // namespace mr::fuzz
