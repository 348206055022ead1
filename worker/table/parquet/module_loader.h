// Loads the module that links Apache Arrow.
#pragma once

#include "common/base/result.h"
#include "worker/table/parquet/module_api.h"

namespace mr::table {

struct ParquetModule {
  const mr_parquet_reading* reading = nullptr;
  const mr_parquet_writing* writing = nullptr;
};

// The module stays loaded until the process ends. Thread-safe. Errors: kUnsupported with the
// remedy.
Result<ParquetModule> LoadParquetModule();

}  // namespace mr::table
