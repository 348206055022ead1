#include "worker/table/parquet/module_loader.h"

#include <dlfcn.h>
#include <unistd.h>

#include <string>
#include <string_view>
#include <vector>

#include "common/base/mutex.h"
#include "common/base/strings.h"
#include "common/io/parquet_module.h"

namespace mr::table {
namespace {

// Arrow's allocators read their settings from the environment while the library is loaded. Without
// these, jemalloc starts a thread, and mimalloc reserves a gigabyte, which counts against --memory.
// setenv() could free the array under another thread's getenv(), so this swaps in a second array,
// which is never freed.
class ArrowEnvironment {
 public:
  ArrowEnvironment() : original_(environ) {
    static char jemalloc[] = "JE_ARROW_MALLOC_CONF=background_thread:false,narenas:1";
    static char pool[] = "ARROW_DEFAULT_MEMORY_POOL=system";
    [[maybe_unused]] static char simd[] =
        "ARROW_USER_SIMD_LEVEL=AVX2";  // it unpacks bits faster than with AVX-512
    static auto* const kept = new std::vector<char*>;
    std::vector<char*>& entries = *kept;
    entries = {jemalloc, pool};
    for (char** entry = original_; entry != nullptr && *entry != nullptr; ++entry)
      entries.push_back(*entry);
#if defined(__x86_64__)
    entries.push_back(simd);
#endif
    entries.push_back(nullptr);
    environ = entries.data();
  }
  ArrowEnvironment(const ArrowEnvironment&) = delete;
  ~ArrowEnvironment() { environ = original_; }

 private:
  char** const original_;
};

Result<ParquetModule> OpenParquetModule(const std::string& path) {
  constexpr std::string_view kRemedy =
      ". Install the package millrace-parquet in the version of mrtask; in a clone of the sources, "
      "run scripts/setup and build again";
  const auto refuse = [&](std::string_view why) {
    return Fail(ErrorCode::kUnsupported, StrCat("the Parquet module ", path, " ", why, kRemedy));
  };
  const ArrowEnvironment environment;
  void* const library = ::dlopen(path.c_str(), RTLD_LAZY | RTLD_LOCAL);  // it is never closed
  const auto find = [library](const char* name) {
    return library != nullptr ? ::dlsym(library, name) : nullptr;
  };
  const ParquetModule module{static_cast<const mr_parquet_reading*>(find(MR_PARQUET_READING)),
                             static_cast<const mr_parquet_writing*>(find(MR_PARQUET_WRITING))};
  if (module.reading == nullptr || module.writing == nullptr) {
    const char* const reason = ::dlerror();
    return refuse(StrCat("cannot be loaded: ", reason != nullptr ? reason : "it lacks a symbol"));
  }
  if (module.reading->version != MR_PARQUET_VERSION)
    return refuse("is of another version of Millrace");
  return module;
}

}  // namespace

Result<ParquetModule> LoadParquetModule() {
  static Mutex mutex;
  static ParquetModule module;
  const MutexLock lock(mutex);
  if (module.reading == nullptr) {
    MR_ASSIGN_OR_RETURN(const std::string path, FindParquetModule());
    MR_ASSIGN_OR_RETURN(module, OpenParquetModule(path));
  }
  return module;
}

}  // namespace mr::table
