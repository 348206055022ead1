#include "worker/plugin/app_library.h"

#include <cxxabi.h>
#include <dlfcn.h>
#include <link.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <boost/dll/shared_library.hpp>
#include <cctype>
#include <cfenv>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <set>

#include "common/base/openssl_file.h"
#include "common/base/strings.h"
#include "common/io/shipped_files.h"
#include "worker/plugin/elf_file.h"
#include "worker/plugin/plugin_gate.h"
#include "worker/table/job_schemas.h"
#include "worker/table/schema.h"
#include "worker/userjob/stack_record.h"

namespace mr::worker {
namespace {

constexpr uint32_t kJobsMax = 1000;
constexpr uint32_t kParamsMax = 1000;
constexpr uint16_t kAbiMinorOfRows = 2;
// A few more letters in a mangled name can double the length of the demangled one.
constexpr size_t kMangledBytesMax = 256;
constexpr size_t kPlainBytesMax = 1024;

// Extracts the message of dlerror(), which Boost prefixes with an unrelated errno text.
std::string UsefulPart(std::string_view what, const std::string& path) {
  constexpr std::string_view kMarker = "dlerror system message: ";
  const size_t at = what.find(kMarker);
  if (at != std::string_view::npos) {
    what = what.substr(at + kMarker.size());
    if (const size_t end = what.rfind("): "); end != std::string_view::npos)
      what = what.substr(0, end);
    if (!what.empty() && what.back() == ')') what.remove_suffix(1);
  }
  // "PATH: undefined symbol: x": the path does not help the author.
  if (what.starts_with(path + ": ")) what = what.substr(path.size() + 2);
  return std::string(Trim(what));
}

using Library = boost::dll::shared_library;

// Changes the library's name in the loader's list, where stacks, debuggers and sanitizers read it.
void Rename(void* library, const std::string& path) {
  link_map* entry = nullptr;
  if (::dlinfo(library, RTLD_DI_LINKMAP, &entry) == 0) entry->l_name = ::strdup(path.c_str());
}

// Up to version 0.2.0, a plugin could call OpenSSL without linking it, because mrtask did.
bool ExposeOpenSslOnce() {
  static std::atomic_flag has_tried;
  return !has_tried.test_and_set() && ::dlopen(kOpenSslFile, RTLD_NOW | RTLD_GLOBAL) != nullptr;
}

// `useful`: the loader's message.
tl::unexpected<Error> CannotLoad(const std::string& shown_name, const std::string& useful) {
  std::string hint = "rebuild it with all the libraries it needs";
  if (useful.find("undefined symbol") != std::string::npos) {
    hint =
        "define it, or link the library that does (-Wl,-z,defs finds such symbols at build time)";
  } else if (useful.find("cannot open shared object") != std::string::npos) {
    hint = StrCat("send it with --ship DIR/", useful.substr(0, useful.find(':')),
                  ", install it on every worker, or put it beside the file that needs it and link "
                  "that with -Wl,-rpath,'$ORIGIN'");
  } else if (useful.find("version `") != std::string::npos) {
    hint =
        "that library is older here than where it was built; build it, and the libraries that "
        "it uses, on a system no newer than the workers'";
  } else if (useful.find("failed to map segment") != std::string::npos) {
    hint = "its disk may be mounted noexec; set TMPDIR to a directory on another one";
  } else if (useful.find("CPU ISA level") != std::string::npos) {
    hint = "it is built for a newer processor; build it with a -march that all workers have";
  }
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(shown_name, " cannot be loaded: ", useful, ": ", hint));
}

// Loads those of the `shipped` files that the shared object `path` needs, dependencies first, and
// removes them from that list. The loader then finds them by name.
Status LoadShippedLibraries(Env& env, const ReadableFile& plugin, const std::string& path,
                            std::vector<ShippedFile>& shipped) {
  if (shipped.empty()) return {};
  MR_ASSIGN_OR_RETURN(const ElfFile elf, ElfFile::Open(env, path));
  MR_ASSIGN_OR_RETURN(const std::vector<std::string> needed, elf.NeededLibraries());
  for (const std::string& name : needed) {
    const auto file = std::ranges::find(shipped, name, &ShippedFile::name);
    if (file == shipped.end() || file->kind != ShippedKind::kFile) continue;
    if (::dlopen(name.c_str(), RTLD_LAZY | RTLD_NOLOAD) != nullptr) continue;
    std::string content(file->size_bytes, '\0');
    MR_RETURN_IF_ERROR(plugin.ReadAt(file->offset, content));
    shipped.erase(file);
    // The files stay open, because the loader remembers the numbers of their descriptors.
    static std::vector<SealedFile> loaded;
    MR_ASSIGN_OR_RETURN(SealedFile bytes, SealedFile::Make(name, content));
    const std::string source = loaded.emplace_back(std::move(bytes)).path();
    const std::string what = StrCat("the plugin's library ", name);
    if (const Status below = LoadShippedLibraries(env, plugin, source, shipped); !below)
      return Fail(InContext(what, below.error()));
    // Binding is lazy, because it may use functions of the plugin or of a later library.
    void* library = ::dlopen(source.c_str(), RTLD_LAZY);
    if (library == nullptr) return CannotLoad(what, DemangleAll(UsefulPart(::dlerror(), source)));
    Rename(library, name);
  }
  return {};
}

// `path`: what to load. `file`: what to call it.
Result<mr_plugin_entry_fn> Open(const std::string& path, const std::string& file,
                                const std::string& shown_name) {
  try {
    // RTLD_NODELETE, which Boost has no name for: the plugin outlives `library`, on purpose.
    const ModuleName name(path.c_str(), file.c_str());  // for a crash in a static constructor
    Library library(path, boost::dll::load_mode::rtld_now | boost::dll::load_mode::rtld_local |
                              static_cast<boost::dll::load_mode::type>(RTLD_NODELETE));
    if (path != file) Rename(library.native(), file);
    return &library.get<const mr_plugin*()>(MR_PLUGIN_ENTRY);
  } catch (const std::exception& error) {
    const std::string useful = DemangleAll(UsefulPart(error.what(), path));
    if (useful.find("undefined symbol") != std::string::npos && ExposeOpenSslOnce())
      return Open(path, file, shown_name);
    return CannotLoad(shown_name, useful);
  }
}

tl::unexpected<Error> Broken(std::string_view what) {
  return Fail(ErrorCode::kInvalidArgument, std::string(what));
}

// Plugins of ABI 1.0 have no such table.
Status CheckSideFileDefs(const mr_job_def& job) {
  if (job.size < offsetof(mr_job_def, side_file_count) + sizeof job.side_file_count) return {};
  bool sound = job.side_file_count <= kParamsMax;
  sound = sound && (job.side_file_count == 0 || job.side_files != nullptr);
  for (uint32_t i = 0; sound && i < job.side_file_count; ++i) {
    const mr_side_file_def& file = job.side_files[i];
    sound = file.size >= sizeof(mr_side_file_def) && file.name != nullptr && file.help != nullptr;
  }
  if (sound) return {};
  return Broken(StrCat("has a job '", job.name, "' with a broken table of side files"));
}

bool IsRowFormat(std::string_view format) { return format == "rows"; }

// `which`: "input columns".
Status CheckUsableColumns(const mr_job_def& job, const std::string& which,
                          const ArrowSchema& schema) {
  const auto columns = table::ImportSchema(schema);
  const Status status = columns ? table::CheckAbiFormats(*columns) : Fail(columns.error());
  if (status) return {};
  return Broken(
      StrCat("has a job '", job.name, "' whose ", which, " cannot be used: ", status.error().text));
}

// `side`: "input" or "output".
Status CheckDeclaredColumns(const mr_job_def& job, const char* side, const char* format,
                            const ArrowSchema* schema) {
  if (schema == nullptr) return {};
  if (!IsRowFormat(format)) {
    return Broken(StrCat("has a job '", job.name, "' with ", side, " columns, but its ", side,
                         " format is '", format, "': set it to 'rows'"));
  }
  return CheckUsableColumns(job, StrCat(side, " columns"), *schema);
}

Status CheckTaggedSchemas(const mr_job_def& job) {
  const auto refuse = [&](const std::string& what) {
    return Broken(StrCat("has a job '", job.name, "' with ", what));
  };
  const auto is_whole = [](const mr_tagged_schema& entry) {
    return entry.size >= sizeof entry && entry.name != nullptr && *entry.name != '\0' &&
           entry.schema != nullptr;
  };
  if (job.tagged_schema_count > kParamsMax ||
      (job.tagged_schema_count > 0 && job.tagged_schemas == nullptr) ||
      !std::ranges::all_of(table::TaggedSchemasOf(job), is_whole))
    return refuse("a broken table of tagged schemas");
  std::set<std::string> seen;
  for (const mr_tagged_schema& entry : table::TaggedSchemasOf(job)) {
    const bool is_side = (entry.flags & MR_TAGGED_SIDE_FILE) != 0;
    const std::string which =
        StrCat("columns for the ", is_side ? "side file '" : "tag '", entry.name, "'");
    if (!seen.insert(which).second) return refuse(StrCat("two sets of ", which));
    const auto is_it = [&](const mr_side_file_def& file) {
      return std::string_view(file.name) == entry.name;
    };
    if (is_side && std::none_of(job.side_files, job.side_files + job.side_file_count, is_it))
      return refuse(StrCat(which, ", which its table of side files lacks"));
    if (!is_side && !IsRowFormat(job.input_format)) {
      return refuse(
          StrCat(which, ", but its input format is '", job.input_format, "': set it to 'rows'"));
    }
    MR_RETURN_IF_ERROR(CheckUsableColumns(job, which, *entry.schema));
  }
  return {};
}

Status CheckRowDefs(const mr_job_def& job) {
  const bool reads_and_writes = IsRowFormat(job.input_format) && IsRowFormat(job.output_format);
  if ((job.flags & MR_JOB_KEEPS_ROWS) != 0 &&
      (!reads_and_writes || (job.flags & MR_JOB_MAP_ONLY) == 0)) {
    return Broken(StrCat("has a job '", job.name,
                         "' with MR_JOB_KEEPS_ROWS, which is only for map-only jobs whose input "
                         "and output formats are 'rows'"));
  }
  MR_RETURN_IF_ERROR(CheckDeclaredColumns(job, "input", job.input_format, job.input_schema));
  MR_RETURN_IF_ERROR(CheckTaggedSchemas(job));
  MR_RETURN_IF_ERROR(CheckDeclaredColumns(job, "output", job.output_format, job.set_schema));
  return CheckDeclaredColumns(job, "output", job.output_format, job.output_schema);
}

}  // namespace

mr_job_def WithAllFields(const mr_job_def& job) {
  mr_job_def whole{};
  std::memcpy(&whole, &job, std::min<size_t>(job.size, sizeof whole));
  return whole;
}

std::string DemangleAll(std::string_view text) {
  std::string out;
  for (size_t at = 0; at < text.size();) {
    const bool starts = text.substr(at, 2) == "_Z" &&
                        (at == 0 || !std::isalnum(static_cast<unsigned char>(text[at - 1])));
    if (!starts) {
      out += text[at++];
      continue;
    }
    size_t end = at;
    while (end < text.size() && (std::isalnum(static_cast<unsigned char>(text[end])) ||
                                 text[end] == '_' || text[end] == '.'))
      ++end;
    const std::string mangled(text.substr(at, end - at));
    at = end;
    if (mangled.size() > kMangledBytesMax) {
      out += mangled;
      continue;
    }
    int status = 0;
    const std::unique_ptr<char, decltype(&std::free)> plain(
        abi::__cxa_demangle(mangled.c_str(), nullptr, nullptr, &status), &std::free);
    out += status == 0 && plain ? std::string(plain.get(), ::strnlen(plain.get(), kPlainBytesMax))
                                : mangled;
  }
  return out;
}

Status CheckJobDef(const mr_job_def& job) {
  if (job.size < offsetof(mr_job_def, partition) + sizeof job.partition) {
    return Broken(StrCat("has a job table of ", job.size, " bytes, but ", sizeof(mr_job_def),
                         " are needed: rebuild it against these headers"));
  }
  if (job.name == nullptr || *job.name == '\0') return Broken("has a job without a name");
  const std::string name = job.name;
  const auto lacks = [&](const char* what) {
    return Broken(StrCat("has a job '", name, "' without ", what,
                         ": build it with MR_JOB(...) of mr/mr.hpp"));
  };
  if (job.create == nullptr || job.destroy == nullptr) return lacks("constructor or destructor");
  if (job.map == nullptr) return lacks("map()");
  const bool map_only = (job.flags & MR_JOB_MAP_ONLY) != 0;
  if (!map_only && job.reduce == nullptr) return lacks("reduce(), though it is not map-only");
  if (job.input_format == nullptr || job.output_format == nullptr)
    return lacks("input or output format");
  if (job.key_type == nullptr || job.value_type == nullptr) return lacks("key or value type");
  if (job.fold > MR_FOLD_DEDUP)
    return Broken(StrCat("has a job '", name, "' with the unknown fold ", job.fold));
  if (job.fold != MR_FOLD_NONE && job.fold != MR_FOLD_DEDUP && job.fold_width != 1 &&
      job.fold_width != 2 && job.fold_width != 4 && job.fold_width != 8) {
    return Broken(StrCat("has a job '", name, "' that folds values of ", job.fold_width,
                         " bytes: only 1, 2, 4 or 8 are supported"));
  }
  if (job.partition_kind > MR_PARTITION_RANGE) {
    return Broken(
        StrCat("has a job '", name, "' with the unknown partition kind ", job.partition_kind));
  }
  if (job.param_count > kParamsMax || (job.param_count > 0 && job.params == nullptr)) {
    return Broken(
        StrCat("has a job '", name, "' with a broken table of ", job.param_count, " parameters"));
  }
  for (uint32_t i = 0; i < job.param_count; ++i) {
    const mr_param_def& param = job.params[i];
    if (param.size < sizeof(mr_param_def) || param.name == nullptr || param.type == nullptr) {
      return Broken(StrCat("has a job '", name, "' whose parameter ", i, " is incomplete"));
    }
  }
  MR_RETURN_IF_ERROR(CheckSideFileDefs(job));
  return CheckRowDefs(WithAllFields(job));
}

Result<std::unique_ptr<AppLibrary>> AppLibrary::Load(Env& env, const std::string& path,
                                                     const std::string& shown_name,
                                                     const SealedFile& bytes) {
  auto app = std::make_unique<AppLibrary>();
  app->shown_name_ = shown_name;
  const std::string source = bytes.empty() ? path : bytes.path();
  MR_ASSIGN_OR_RETURN(app->tag_, InspectPlugin(env, source, shown_name, ThisHost(env)));
  // mrsubmit's copy lies in $TMPDIR, which is often mounted noexec.
  if (bytes.empty() && !SealedFile::Unsealed(path).allows_code()) {
    MR_ASSIGN_OR_RETURN(const std::string content, ReadWholeFile(env, path));
    const Result<SealedFile> in_memory = SealedFile::Make(path, content);
    if (in_memory && in_memory->allows_code()) return Load(env, path, shown_name, *in_memory);
  }
  MR_ASSIGN_OR_RETURN(const auto file, env.OpenForRead(source));
  MR_ASSIGN_OR_RETURN(std::vector<ShippedFile> shipped, ListShippedFiles(*file));
  std::fenv_t arithmetic;
  std::fegetenv(&arithmetic);
  MR_RETURN_IF_ERROR(LoadShippedLibraries(env, *file, source, shipped));
  // dlopen searches the library path for a name without a slash.
  MR_ASSIGN_OR_RETURN(const std::string absolute, AbsolutePath(path));
  MR_ASSIGN_OR_RETURN(const mr_plugin_entry_fn entry,
                      Open(bytes.empty() ? absolute : source, absolute, shown_name));
  // A library that was linked with -ffast-math makes the whole thread flush subnormals to zero.
  std::fesetenv(&arithmetic);
  const mr_plugin* plugin = entry();
  const auto refuse = [&](std::string_view what) {
    return Fail(ErrorCode::kInvalidArgument, StrCat(shown_name, " ", what));
  };
  if (plugin == nullptr || plugin->size < sizeof(mr_plugin) || plugin->magic != MR_ABI_MAGIC ||
      plugin->abi_major != MR_ABI_MAJOR) {
    return refuse(StrCat("has an entry point ", MR_PLUGIN_ENTRY,
                         "() that returns no table of plugin ABI ", MR_ABI_MAJOR,
                         ": rebuild it with mr/mr.hpp"));
  }
  if (plugin->abi_minor > MR_ABI_MINOR) {
    return refuse(StrCat("needs plugin ABI ", MR_ABI_MAJOR, ".", plugin->abi_minor,
                         ", this Millrace speaks ", MR_ABI_MAJOR, ".", MR_ABI_MINOR,
                         ": upgrade Millrace"));
  }
  app->abi_minor_ = std::max(app->tag_.abi_minor, plugin->abi_minor);
  if (plugin->job_count == 0 || plugin->job_count > kJobsMax || plugin->jobs == nullptr) {
    return refuse(StrCat("declares ", plugin->job_count, " jobs, but must have 1 to ", kJobsMax,
                         ": is MR_JOB(...) missing?"));
  }
  for (uint32_t i = 0; i < plugin->job_count; ++i) {
    if (plugin->jobs[i] == nullptr) return refuse(StrCat("has an empty entry as job ", i));
    if (const Status status = CheckJobDef(*plugin->jobs[i]); !status)
      return refuse(status.error().text);
    app->jobs_.push_back(plugin->jobs[i]);
    const mr_job_def& job = *plugin->jobs[i];
    if (IsRowFormat(job.input_format) || IsRowFormat(job.output_format) ||
        !table::TaggedSchemasOf(job).empty())
      app->abi_minor_ = std::max(app->abi_minor_, kAbiMinorOfRows);
  }
  return app;
}

Result<const mr_job_def*> AppLibrary::FindJob(std::string_view name) const {
  std::vector<std::string> names;
  for (const mr_job_def* job : jobs_) {
    if (name == job->name) return job;
    names.emplace_back(job->name);
  }
  if (name.empty()) {
    if (jobs_.size() == 1) return jobs_.front();
    return Fail(ErrorCode::kNotFound,
                StrCat(shown_name_, " holds ", jobs_.size(), " jobs (", Join(names, ", "),
                       "): choose one, as in ", shown_name_, ":", names.front()));
  }
  const std::string_view nearest = Nearest(name, names);
  return Fail(ErrorCode::kNotFound,
              StrCat(shown_name_, " holds no job '", name, "', only ", Join(names, ", "),
                     nearest.empty() ? std::string() : StrCat(": did you mean ", nearest, "?")));
}

}  // namespace mr::worker
