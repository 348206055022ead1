// Migrates a state directory whose log has records of layout 1. FORMAT.md lists the steps.
//
// `root` is the state directory. Except for IsUnmarkedState, the caller holds its lock.
#pragma once

#include <string>

#include "common/base/result.h"
#include "common/io/env.h"
#include "coordinator/raft/log_storage.h"

namespace mr::coordinator::migration {

// Whether `root` lacks the mark, but its files prove that a coordinator has made it. The release
// with layout 1 wrote no mark. Changes nothing.
bool IsUnmarkedState(Env& env, const std::string& root);
// Writes the mark if IsUnmarkedState holds, and otherwise does nothing.
Status MarkState(Env& env, const std::string& root);

// Completes an interrupted migration if its result had been read back, and otherwise discards the
// result. Call it before reading the log. Errors: kDataLoss if another log has appeared meanwhile.
Status ResumeMigration(Env& env, const std::string& root);

// ConvertLog, with an error that names the directory and tells the operator what to do.
Result<raft::StoredLog> ConvertStoredLog(const std::string& root, raft::StoredLog log);

// Replaces the member's directory, from which `log` was read, by a converted one. Returns the path
// where the original is kept; it is never changed or removed.
Result<std::string> MigrateState(Env& env, const std::string& root, raft::StoredLog log);

}  // namespace mr::coordinator::migration
