// Reads just enough of the ELF format to check a plugin without loading it, and to name the
// functions of a stack. Checks every offset, size and index, because the file is untrusted.
// Supports only 64-bit little-endian files.
//
// Format: System V ABI, generic supplement (gabi 4.1); symbol versions: Linux Standard Base
// core 5.0, 10.7.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/io/env.h"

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
    uint32_t info = 0;
    uint64_t offset = 0;
    uint64_t size = 0;  // 0 for sections without bytes in the file
    uint64_t entry_size = 0;
  };
  struct VersionNeed {
    std::string library;                // "libc.so.6"
    std::vector<std::string> versions;  // "GLIBC_2.34"
  };

  // Reads the header and the section table. Errors: kInvalidArgument, which continues the sentence
  // "NAME …" ("is not an ELF shared object …", "is built for aarch64 …"); I/O errors, which name
  // the path.
  static Result<ElfFile> Open(Env& env, const std::string& path);

  const std::vector<Section>& sections() const { return sections_; }
  const Section* FindSection(std::string_view name) const;  // null if there is none

  Result<std::string> ReadSection(const Section& section) const;
  // Whether .dynsym defines `name`.
  Result<bool> Exports(std::string_view name) const;
  Result<std::vector<VersionNeed>> VersionNeeds() const;     // of .gnu.version_r; empty without one
  Result<std::vector<std::string>> DefinedVersions() const;  // of .gnu.version_d; empty without one
  // The libraries that are loaded together with this one: "libc.so.6".
  Result<std::vector<std::string>> NeededLibraries() const;
  std::string BuildId() const;  // of .note.gnu.build-id, lower-case hex; empty without one
  // Returns the mangled name of the function that contains `address` (relative to the load base),
  // from .symtab or .dynsym.
  std::optional<std::string> FunctionAt(uint64_t address) const;

 private:
  ElfFile() = default;
  const Section* FindType(uint32_t type) const;
  Status ReadSections();
  Status NameSections(uint16_t names_index);
  Result<std::string> ReadRange(uint64_t offset, uint64_t size) const;

  std::unique_ptr<ReadableFile> file_;
  uint64_t file_size_ = 0;
  std::string header_;
  std::vector<Section> sections_;
};

}  // namespace mr::worker
