// Finds the module that reads and writes Parquet, without loading it.
#pragma once

#include <string>

#include "common/base/result.h"

namespace mr {

// The path of the module that belongs to the running program. Errors: kUnsupported with the remedy.
Result<std::string> FindParquetModule();

}  // namespace mr
