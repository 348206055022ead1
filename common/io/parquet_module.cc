#include "common/io/parquet_module.h"

#include "common/base/strings.h"
#include "common/io/env.h"

namespace mr {

Result<std::string> FindParquetModule() {
  MR_ASSIGN_OR_RETURN(const std::string programs, ProgramDirectory());
  std::string path = JoinPath(ParentPath(programs), "lib/millrace/parquet/parquet.so");
  if (PosixEnv().Exists(path)) return path;
  return Fail(ErrorCode::kUnsupported,
              StrCat("Parquet needs the module ", path,
                     ", which is missing. Install the package millrace-parquet; in a clone of the "
                     "sources, run scripts/setup and build again"));
}

}  // namespace mr
