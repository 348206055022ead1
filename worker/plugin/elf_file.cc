#include "worker/plugin/elf_file.h"

#include <gelf.h>

#include <algorithm>
#include <cstring>

#include "common/base/strings.h"

namespace mr::worker {
namespace {

constexpr uint64_t kSectionBytesMax = 256u << 20;
constexpr size_t kVersionEntriesMax = 4096;
constexpr int kDynamicEntriesMax = 4096;
// Every entry of a table may refer to the same text, so copies of texts are truncated.
constexpr size_t kCopiedTextBytesMax = 1024;

tl::unexpected<Error> Damaged(std::string_view what) {
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("is a damaged or truncated ELF file (", what, "): copy or build it again"));
}

// libelf takes offsets as int. An offset that does not fit stays out of bounds.
int Offset(uint64_t offset) { return static_cast<int>(std::min(offset, kSectionBytesMax)); }

}  // namespace

std::string MachineName(uint16_t elf_machine) {
  switch (elf_machine) {
    case EM_386:
      return "i386";
    case EM_X86_64:
      return "x86_64";
    case EM_ARM:
      return "arm";
    case EM_AARCH64:
      return "aarch64";
    case EM_PPC64:
      return "ppc64";
    case EM_S390:
      return "s390x";
    case EM_RISCV:
      return "riscv";
    default:
      return StrCat("machine ", static_cast<uint32_t>(elf_machine));
  }
}

uint16_t HostMachine() {
#if defined(__x86_64__)
  return EM_X86_64;
#elif defined(__aarch64__)
  return EM_AARCH64;
#elif defined(__riscv)
  return EM_RISCV;
#else
#error "name this machine's ELF number here"
#endif
}

// A section and the string table that it links to. Without `data`, it has no entries.
struct ElfFile::Table {
  // The NUL-terminated text at `offset`; empty if it is out of bounds or not terminated.
  const char* Text(uint64_t offset) const {
    const char* text = elf_strptr(elf, strings, offset);
    return text == nullptr ? "" : text;
  }
  std::string Copy(uint64_t offset) const {
    return {Text(offset), ::strnlen(Text(offset), kCopiedTextBytesMax)};
  }

  Elf* elf = nullptr;
  Elf_Data* data = nullptr;
  size_t strings = 0;
};

Result<ElfFile> ElfFile::Open(Env& env, const std::string& path, Access access) {
  ElfFile elf;
  MR_ASSIGN_OR_RETURN(elf.file_, env.OpenForRead(path));
  // The header is checked first, because libelf allocates for as many sections as a file claims.
  Elf64_Ehdr header{};
  char* const start = reinterpret_cast<char*>(&header);
  MR_ASSIGN_OR_RETURN(const size_t got, elf.file_->ReadAt(0, {start, sizeof header}));
  if (got < EI_NIDENT || std::memcmp(start, ELFMAG, SELFMAG) != 0) {
    return Fail(
        ErrorCode::kInvalidArgument,
        "is not an ELF shared object: give the .so file that the compiler made with -shared");
  }
  if (start[EI_CLASS] != ELFCLASS64 || start[EI_DATA] != ELFDATA2LSB) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("is a ", start[EI_CLASS] == ELFCLASS32 ? "32-bit" : "big-endian or unknown",
                       " ELF file, but this machine (", MachineName(HostMachine()),
                       ") runs 64-bit little-endian ones: build it on such a machine"));
  }
  if (got < sizeof(Elf64_Ehdr)) return Damaged("its header is incomplete");
  if (header.e_machine != HostMachine()) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("is built for ", MachineName(header.e_machine), ", but this machine is ",
                       MachineName(HostMachine()), ": build it for ", MachineName(HostMachine())));
  }
  if (header.e_type != ET_DYN) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("is ", header.e_type == ET_REL ? "an object file" : "a program or core file",
                       ", not a shared object: link it with -shared -fPIC"));
  }
  if (header.e_shnum == 0 || header.e_shentsize != sizeof(Elf64_Shdr))
    return Damaged("no section table");
  if (elf.file_->descriptor() < 0) {
    MR_ASSIGN_OR_RETURN(const std::string bytes, ReadWholeFile(env, path));
    MR_ASSIGN_OR_RETURN(elf.copy_, SealedFile::Make(path, bytes));
  }
  MR_RETURN_IF_ERROR(elf.ReadSections(header.e_shnum, header.e_shstrndx, access));
  return elf;
}

Status ElfFile::ReadSections(size_t count, size_t names_index, Access access) {
  MR_ASSIGN_OR_RETURN(const FileStat stat, file_->Stat());
  [[maybe_unused]] static const unsigned version = elf_version(EV_CURRENT);
  const Elf_Cmd command = access == Access::kMap ? ELF_C_READ_MMAP : ELF_C_READ;
  const int descriptor = copy_.empty() ? file_->descriptor() : copy_.descriptor();
  elf_ = {elf_begin(descriptor, command, nullptr), elf_end};
  for (size_t index = 0; index < count; ++index) {
    const Elf64_Shdr* raw = elf64_getshdr(elf_getscn(elf_.get(), index));
    if (raw == nullptr) return Damaged("its section table is cut off");
    const uint64_t size = raw->sh_type == SHT_NOBITS || raw->sh_type == SHT_NULL ? 0 : raw->sh_size;
    if (size != 0 && (size > stat.size_bytes || raw->sh_offset > stat.size_bytes - size))
      return Damaged("a section is cut off");
    sections_.push_back({"", raw->sh_type, raw->sh_link, raw->sh_offset, size});
  }
  const Result<Table> names = ReadTable(names_index, names_index);
  if (!names) return Damaged("no section names");
  for (size_t index = 0; index < count; ++index)
    sections_[index].name = names->Copy(elf64_getshdr(elf_getscn(elf_.get(), index))->sh_name);
  return {};
}

Result<ElfFile::Table> ElfFile::ReadTable(size_t index, size_t strings) const {
  Table table{elf_.get(), nullptr, strings};
  for (const size_t part : {strings, index}) {
    Elf_Scn* section = elf_getscn(table.elf, part);
    // libelf would inflate a compressed string table to the size that the table claims.
    const bool is_bounded = part < sections_.size() && sections_[part].size <= kSectionBytesMax &&
                            (elf64_getshdr(section)->sh_flags & SHF_COMPRESSED) == 0;
    table.data = is_bounded ? elf_getdata(section, nullptr) : nullptr;
    if (table.data == nullptr) return Damaged("a table is cut off");
  }
  return table;
}

Result<ElfFile::Table> ElfFile::FindTable(uint32_t type) const {
  const auto found = std::ranges::find(sections_, type, &Section::type);
  if (found == sections_.end() || found->link >= sections_.size()) return Table{};
  return ReadTable(found - sections_.begin(), found->link);
}

const ElfFile::Section* ElfFile::FindSection(std::string_view name) const {
  for (const Section& section : sections_) {
    if (section.name == name) return &section;
  }
  return nullptr;
}

std::string ElfFile::BuildId() const {
  constexpr uint64_t kNoteBytesMax = 4096;
  const Section* section = FindSection(".note.gnu.build-id");
  if (section == nullptr || section->size > kNoteBytesMax) return "";
  const size_t index = section - sections_.data();
  const Result<Table> notes = ReadTable(index, index);
  GElf_Nhdr note;
  size_t name_offset = 0;
  size_t id_offset = 0;
  if (!notes || gelf_getnote(notes->data, 0, &note, &name_offset, &id_offset) == 0) return "";
  if (note.n_type != NT_GNU_BUILD_ID) return "";
  return ToHex({static_cast<const char*>(notes->data->d_buf) + id_offset, note.n_descsz});
}

Result<std::string> ElfFile::ReadSection(const Section& section) const {
  if (section.size > kSectionBytesMax) return Damaged("a table is cut off");
  std::string bytes(section.size, '\0');
  MR_ASSIGN_OR_RETURN(const size_t got, file_->ReadAt(bytes.empty() ? 0 : section.offset, bytes));
  if (got != bytes.size()) return Damaged("it shrank");
  return bytes;
}

Result<bool> ElfFile::Exports(std::string_view name) const {
  MR_ASSIGN_OR_RETURN(const Table table, FindTable(SHT_DYNSYM));
  GElf_Sym symbol;
  for (int i = 0; gelf_getsym(table.data, i, &symbol) != nullptr; ++i) {
    if (symbol.st_shndx != SHN_UNDEF && table.Text(symbol.st_name) == name) return true;
  }
  return false;
}

Result<std::vector<ElfFile::VersionNeed>> ElfFile::VersionNeeds() const {
  std::vector<VersionNeed> needs;
  MR_ASSIGN_OR_RETURN(const Table table, FindTable(SHT_GNU_verneed));
  uint64_t offset = 0;
  for (size_t entries = 0; table.data != nullptr && entries < kVersionEntriesMax; ++entries) {
    GElf_Verneed need;
    if (gelf_getverneed(table.data, Offset(offset), &need) == nullptr)
      return Damaged("its version table is truncated");
    needs.push_back({table.Copy(need.vn_file), {}});
    uint64_t aux_offset = offset + need.vn_aux;
    for (uint16_t i = 0; i < need.vn_cnt && entries < kVersionEntriesMax; ++i, ++entries) {
      GElf_Vernaux aux;
      if (gelf_getvernaux(table.data, Offset(aux_offset), &aux) == nullptr)
        return Damaged("its version table is truncated");
      needs.back().versions.push_back(table.Copy(aux.vna_name));
      aux_offset += aux.vna_next;
    }
    if (need.vn_next == 0) break;
    offset += need.vn_next;
  }
  return needs;
}

Result<std::vector<std::string>> ElfFile::DefinedVersions() const {
  std::vector<std::string> versions;
  MR_ASSIGN_OR_RETURN(const Table table, FindTable(SHT_GNU_verdef));
  for (uint64_t offset = 0; table.data != nullptr && versions.size() < kVersionEntriesMax;) {
    GElf_Verdef definition;
    GElf_Verdaux aux;
    if (gelf_getverdef(table.data, Offset(offset), &definition) == nullptr ||
        gelf_getverdaux(table.data, Offset(offset + definition.vd_aux), &aux) == nullptr)
      return Damaged("its version table is truncated");
    versions.push_back(table.Copy(aux.vda_name));
    if (definition.vd_next == 0) break;
    offset += definition.vd_next;
  }
  return versions;
}

Result<std::vector<std::string>> ElfFile::NeededLibraries() const {
  std::vector<std::string> libraries;
  MR_ASSIGN_OR_RETURN(const Table table, FindTable(SHT_DYNAMIC));
  GElf_Dyn entry;
  for (int i = 0; i < kDynamicEntriesMax && gelf_getdyn(table.data, i, &entry) != nullptr; ++i) {
    if (entry.d_tag == DT_NEEDED) libraries.push_back(table.Copy(entry.d_un.d_val));
  }
  return libraries;
}

Result<std::vector<std::string_view>> ElfFile::WritableVariables() const {
  std::vector<std::string_view> names;
  MR_ASSIGN_OR_RETURN(const Table table, FindTable(SHT_SYMTAB));
  GElf_Sym symbol;
  for (int i = 0; gelf_getsym(table.data, i, &symbol) != nullptr; ++i) {
    if (symbol.st_size == 0 || symbol.st_shndx >= sections_.size()) continue;
    const uint64_t flags = elf64_getshdr(elf_getscn(table.elf, symbol.st_shndx))->sh_flags;
    if ((flags & SHF_WRITE) == 0 || sections_[symbol.st_shndx].name == ".data.rel.ro") continue;
    const char* name = table.Text(symbol.st_name);
    names.emplace_back(name, ::strnlen(name, kCopiedTextBytesMax));
  }
  return names;
}

std::optional<std::string> ElfFile::FunctionAt(uint64_t address) const {
  for (const uint32_t type : {uint32_t{SHT_SYMTAB}, uint32_t{SHT_DYNSYM}}) {
    const Table table = FindTable(type).value_or(Table{});
    GElf_Sym symbol;
    for (int i = 0; gelf_getsym(table.data, i, &symbol) != nullptr; ++i) {
      if (GELF_ST_TYPE(symbol.st_info) != STT_FUNC || symbol.st_shndx == SHN_UNDEF) continue;
      if (address < symbol.st_value || address - symbol.st_value >= symbol.st_size) continue;
      if (const char* name = table.Text(symbol.st_name); *name != '\0') return name;
    }
  }
  return std::nullopt;
}

}  // namespace mr::worker
