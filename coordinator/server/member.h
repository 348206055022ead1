// Opens a coordinator's part of the replicated log at startup, with the data of earlier runs.
#pragma once

#include <memory>
#include <string>

#include "common/io/env.h"
#include "common/net/context.h"
#include "coordinator/core/state/state.h"
#include "coordinator/replica/replica.h"
#include "coordinator/server/blob_store.h"

namespace mr::coordinator {

// Subdirectory of the state directory, with log and snapshots.
inline constexpr const char* kMemberDirectory = "coord";

// The term to begin with after a start, so that the next term is later than any of an earlier run.
// `known` is the term in the state, which may lack some runs: a volatile coordinator forgets all
// of them, and a restored copy lacks those after the copy was made. Attempts of such runs may
// still be running.
raft::Term TermBeforeNewLife(raft::Term known);

// Opens a standalone coordinator that keeps everything in memory only.
Result<std::unique_ptr<Replica>> OpenVolatile(StateMachine& machine);
// Opens a standalone coordinator in `state_directory`/coord, which is created if missing. Errors:
// kUnavailable if another process has it, kDataLoss and kUnsupported naming what cannot be read and
// what to do, kNoSpace, kIo.
Result<std::unique_ptr<Replica>> OpenAlone(Env& env, const std::string& state_directory,
                                           StateMachine& machine);

struct MemberOptions {
  std::string state_directory;
  raft::NodeId self;
  Group group;
  std::string client_endpoint;
  std::string http{};  // the status page; empty: none
};
// Opens a member of a group. Its directory must have been created by 'mrcoordinator bootstrap' or
// 'restore': a member that started empty could have lost votes and acknowledged entries. Errors: as
// OpenAlone, and kNotFound naming the procedure.
Result<std::unique_ptr<Replica>> OpenMember(Env& env, net::NetContext& context,
                                            const MemberOptions& options, StateMachine& machine);

// Warns about active jobs whose plugin is missing: workers that do not have it cannot fetch it.
void WarnOfMissingPlugins(const State& state, const BlobStore& blobs);

}  // namespace mr::coordinator
