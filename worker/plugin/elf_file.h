// Reads an ELF file with libelf, to check a plugin without loading it, and to name the functions of
// a stack. The file is untrusted: libelf checks offsets and indexes, and this class limits sizes.
// Supports only 64-bit little-endian files.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/io/env.h"
#include "common/io/sealed_file.h"

struct Elf;

namespace mr::worker {

std::string MachineName(uint16_t elf_machine);  // "x86_64", "aarch64", … or "machine 42"
uint16_t HostMachine();                         // the machine that this program was compiled for

// One open file. One thread.
class ElfFile {
 public:
  struct Section {
    std::string name;
    uint32_t type = 0;
    uint32_t link = 0;
    uint64_t offset = 0;
    uint64_t size = 0;  // 0 for sections without bytes in the file
  };
  struct VersionNeed {
    std::string library;                // "libc.so.6"
    std::vector<std::string> versions;  // "GLIBC_2.34"
  };
  // kMap avoids copying whole tables, but raises SIGBUS if the file shrinks. Use it only for a
  // library that this process has loaded.
  enum class Access : uint8_t { kRead, kMap };

  // Reads the header and the section table. Errors: kInvalidArgument, which continues the sentence
  // "NAME …" ("is not an ELF shared object …", "is built for aarch64 …"); I/O errors, which name
  // the path.
  static Result<ElfFile> Open(Env& env, const std::string& path, Access access = Access::kRead);

  const std::vector<Section>& sections() const { return sections_; }
  const Section* FindSection(std::string_view name) const;  // null if there is none

  Result<std::string> ReadSection(const Section& section) const;
  // Whether .dynsym defines `name`.
  Result<bool> Exports(std::string_view name) const;
  Result<std::vector<VersionNeed>> VersionNeeds() const;     // of .gnu.version_r; empty without one
  Result<std::vector<std::string>> DefinedVersions() const;  // of .gnu.version_d; empty without one
  // The libraries that are loaded together with this one: "libc.so.6".
  Result<std::vector<std::string>> NeededLibraries() const;
  // The mangled names of the writable variables in .symtab. They live as long as this object.
  Result<std::vector<std::string_view>> WritableVariables() const;
  std::string BuildId() const;  // of .note.gnu.build-id, lower-case hex; empty without one
  // Returns the mangled name of the function that contains `address` (relative to the load base),
  // from .symtab or .dynsym.
  std::optional<std::string> FunctionAt(uint64_t address) const;

 private:
  struct Table;

  ElfFile() = default;
  Status ReadSections(size_t count, size_t names_index, Access access);
  Result<Table> ReadTable(size_t index, size_t strings) const;
  Result<Table> FindTable(uint32_t type) const;

  std::unique_ptr<ReadableFile> file_;
  SealedFile copy_;  // libelf reads this if `file_` has no descriptor
  std::unique_ptr<Elf, int (*)(Elf*)> elf_{nullptr, nullptr};
  std::vector<Section> sections_;
};

}  // namespace mr::worker
