#include "worker/table/parquet/module_loader.h"

#include <dlfcn.h>
#include <unistd.h>

#include <boost/dll/shared_library.hpp>
#include <exception>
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
    static auto* const kept = new std::vector<char*>;
    std::vector<char*>& entries = *kept;
    entries = {jemalloc, pool};
    for (char** entry = original_; entry != nullptr && *entry != nullptr; ++entry)
      entries.push_back(*entry);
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
  namespace mode = boost::dll::load_mode;
  try {
    const ArrowEnvironment environment;
    // RTLD_NODELETE, which Boost has no name for: the module outlives `library`.
    const boost::dll::shared_library library(
        path, mode::rtld_lazy | mode::rtld_local | static_cast<mode::type>(RTLD_NODELETE));
    const ParquetModule module{&library.get<const mr_parquet_reading>(MR_PARQUET_READING),
                               &library.get<const mr_parquet_writing>(MR_PARQUET_WRITING)};
    if (module.reading->version == MR_PARQUET_VERSION) return module;
    return Fail(ErrorCode::kUnsupported,
                StrCat("the Parquet module ", path, " is of another version of Millrace", kRemedy));
  } catch (const std::exception& error) {
    // Boost puts the message of dlerror() between its own name and an unrelated errno text.
    constexpr std::string_view kMarker = "dlerror system message: ";
    std::string_view why = error.what();
    if (const size_t at = why.find(kMarker); at != std::string_view::npos) {
      why.remove_prefix(at + kMarker.size());
      why = why.substr(0, why.rfind("): "));
    }
    return Fail(ErrorCode::kUnsupported,
                StrCat("the Parquet module ", path, " cannot be loaded: ", why, kRemedy));
  }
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
