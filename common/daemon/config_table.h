// Configuration files of the daemons: TOML with one table per program, [auth] and [log], which all
// programs share, and [scheduling.users] for the coordinator.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/options/layers.h"

namespace mr {

using ConfigTable = Layer;

// A table with options that all daemons have.
struct SharedTable {
  const char* name;
  const char* prefix;  // [log] level is --log-level
  std::vector<std::string> keys;
};
const std::vector<SharedTable>& SharedTables();

// Reads [TABLE], [auth] and [log]; a missing table is empty. Errors: kNotFound for the file;
// kInvalidArgument with file and line for an unknown table or shared key, and for a value that is
// neither a scalar nor a list of scalars.
Result<ConfigTable> ReadConfigTable(const std::string& path, const std::string& table);

}  // namespace mr
