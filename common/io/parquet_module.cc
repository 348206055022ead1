#include "common/io/parquet_module.h"

// Prefer glibc's feature test, which GLIBC_TUNABLES can override. It exists since glibc 2.33.
#if defined(__x86_64__) && __has_include(<sys/platform/x86.h>)
#if defined(__clang__)
// NOLINTNEXTLINE(bugprone-reserved-identifier): glibc uses it, but Clang has it only in C
#define _Bool bool
#endif
#include <sys/platform/x86.h>
#define MR_HAS_SSE42_AND_POPCNT (CPU_FEATURE_ACTIVE(SSE4_2) && CPU_FEATURE_ACTIVE(POPCNT))
#else
#define MR_HAS_SSE42_AND_POPCNT \
  (__builtin_cpu_supports("sse4.2") && __builtin_cpu_supports("popcnt"))
#endif

#include "common/base/strings.h"
#include "common/io/env.h"
#include "common/io/processor.h"

namespace mr {

Status CheckProcessorForParquet() {
#if defined(__x86_64__)
  if (!MR_HAS_SSE42_AND_POPCNT) {
    return Fail(
        ErrorCode::kUnsupported,
        StrCat("Parquet needs the instructions SSE4.2 and POPCNT, which ", DescribeProcessor(),
               " lacks. Use a newer machine, or give a virtual machine the CPU type "
               "x86-64-v2 or host"));
  }
#endif
  return {};
}

Result<std::string> FindParquetModule() {
  MR_RETURN_IF_ERROR(CheckProcessorForParquet());
  MR_ASSIGN_OR_RETURN(const std::string programs, ProgramDirectory());
  std::string path = JoinPath(ParentPath(programs), "lib/millrace/parquet/parquet.so");
  if (PosixEnv().Exists(path)) return path;
  return Fail(ErrorCode::kUnsupported,
              StrCat("Parquet needs the module ", path,
                     ", which is missing. Install the package millrace-parquet; in a clone of the "
                     "sources, run scripts/setup and build again"));
}

}  // namespace mr
