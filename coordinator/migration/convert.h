// Converts a log, or the state in a snapshot, from record layout 1 to layout 2, in memory.
//
// Members of a group convert their logs independently, and their snapshots end at different
// entries. So entries keep their indexes and terms, and every new value is computed from the job's
// own records: never from a clock, a random number or a position in the log.
//
// Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "coordinator/raft/log_storage.h"

namespace mr::coordinator::migration {

// The encoded records in the result of EncodeState, which both layouts frame alike. They point
// into `state`. Errors: kDataLoss.
Result<std::vector<std::string_view>> RecordsOfState(std::string_view state);

// Whether the snapshot or an entry has a record of layout 1.
bool HasOldRecords(const raft::Recovered& log);

// Every record is applied with today's rules, so an error means that the result would not load;
// its text names the entry. Records of layout 2 stay as they are.
Result<raft::Recovered> ConvertLog(raft::Recovered log);
// The same for the state in a snapshot or an export. A state of layout 2 is only checked.
Result<std::string> ConvertState(std::string_view state);

}  // namespace mr::coordinator::migration
