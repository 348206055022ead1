// Errors inside the module are exceptions, as in libparquet. They are caught at its boundary.
#pragma once

#include <arrow/result.h>
#include <arrow/status.h>

#include <cstdint>
#include <exception>
#include <new>
#include <string>
#include <utility>

#include "worker/table/parquet/module_api.h"

namespace mr::parquet_module {

// Not a std::exception, so that no handler in Arrow rewords it.
struct Problem {
  mr_parquet_cause cause = MR_PARQUET_DAMAGED;
  std::string text;
  uint64_t enough_bytes = 0;
  int64_t row_group = -1;
  std::string column = {};
};

[[noreturn, gnu::cold, gnu::noinline]] inline void Throw(mr_parquet_cause cause, std::string text) {
  throw Problem{cause, std::move(text)};
}
[[noreturn, gnu::cold, gnu::noinline]] inline void ThrowDamaged(const char* text) {
  Throw(MR_PARQUET_DAMAGED, text);
}

inline void Check(const arrow::Status& status) {
  if (!status.ok())
    Throw(status.IsOutOfMemory() ? MR_PARQUET_NO_MEMORY : MR_PARQUET_INVALID, status.message());
}
template <class T>
T ValueOf(arrow::Result<T> result) {
  Check(result.status());
  return std::move(result).MoveValueUnsafe();
}

// Converts the exception that is being handled. Arrow's exceptions get the cause `usual`.
inline Problem CurrentProblem(mr_parquet_cause usual) {
  try {
    throw;
  } catch (const Problem& problem) {
    return problem;
  } catch (const std::bad_alloc&) {
    return {MR_PARQUET_NO_MEMORY, "the process is out of memory"};
  } catch (const std::exception& error) {
    return {usual, error.what()};
  } catch (...) {
    return {usual, "an unknown exception"};
  }
}

inline const mr_parquet_problem* Report(Problem problem) {
  thread_local Problem kept;
  thread_local mr_parquet_problem shown;
  kept = std::move(problem);
  shown = {kept.cause, kept.row_group, kept.column.c_str(), kept.text.c_str(), kept.enough_bytes};
  return &shown;
}

}  // namespace mr::parquet_module
