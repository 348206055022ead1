// A plugin in this process: loaded through Boost.DLL, checked, and kept until the process ends
// (unloading code that has run is not safe: thread-locals, unique symbols, registered destructors).
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/abi/mr_abi.h"
#include "common/base/result.h"
#include "common/io/env.h"
#include "common/io/sealed_file.h"

namespace mr::worker {

class AppLibrary {
 public:
  // Runs the gate (plugin_gate.h), then dlopen, which runs the plugin's static constructors.
  // Messages call the plugin `shown_name`. Errors: those of the gate; kInvalidArgument with the
  // undefined symbols, demangled, or with the mistake in the plugin's tables.
  //
  // Loads `bytes` instead of the file if they are not empty. Stacks and debuggers then still name
  // the file, which should have the same bytes. `bytes` may be closed after the call, but a
  // process should load only one plugin in this way: the loader remembers the descriptor's number.
  static Result<std::unique_ptr<AppLibrary>> Load(Env& env, const std::string& path,
                                                  const std::string& shown_name,
                                                  const SealedFile& bytes = SealedFile());

  AppLibrary() = default;  // holds no job; use Load

  const mr_abi_tag& tag() const { return tag_; }
  // The version that a host needs for all jobs. It may be higher than that of the tag, a constant
  // that cannot know the jobs of other source files.
  uint16_t abi_minor() const { return abi_minor_; }
  const std::vector<const mr_job_def*>& jobs() const { return jobs_; }
  // Returns the job called `name`, or the only job if `name` is empty. Errors: kNotFound with the
  // list of jobs and the most similar name.
  Result<const mr_job_def*> FindJob(std::string_view name) const;

 private:
  std::string shown_name_;
  mr_abi_tag tag_{};
  uint16_t abi_minor_ = 0;
  std::vector<const mr_job_def*> jobs_;
};

// Replaces the mangled names in any text, such as "undefined symbol: _ZN3foo3barEi". Mangled names
// longer than 256 bytes stay as they are, and demangled ones are cut at 1 KiB. Demangling a hostile
// name can use up all memory: do not call this in mrworker.
std::string DemangleAll(std::string_view text);

// A plugin built for an earlier minor version has a shorter table: the missing fields become null.
mr_job_def WithAllFields(const mr_job_def& job);

// Checks one job's table. Errors continue the sentence "PLUGIN …". Separate from Load() for tests.
Status CheckJobDef(const mr_job_def& job);

}  // namespace mr::worker
