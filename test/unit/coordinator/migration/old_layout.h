// Bytes of record layout 1 for tests: those that its release wrote (test/golden/layout_1), and an
// encoder for histories that they lack.
#pragma once

#include <map>
#include <string>

#include "common/io/env.h"
#include "common/wire/records.h"
#include "coordinator/raft/log_storage.h"

namespace mr::test {

// Empty for a kind that layout 1 lacks. Fields that it lacks are left out.
std::string EncodeOldRecord(const wire::Record& record);

// One message of each kind with all fields set, by name: "Record.JobEnded".
std::map<std::string, std::string> OldMessages();

// `name`: "standalone" or "member", which are directories STATE/coord, or "export".
std::string OldGoldenPath(const std::string& name);

// Writes a new member's directory, with small segments. CHECKs that this works.
void WriteLog(Env& env, const std::string& directory, const raft::StoredLog& log);

}  // namespace mr::test
