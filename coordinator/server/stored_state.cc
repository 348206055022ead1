#include "coordinator/server/stored_state.h"

#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/io/private_files.h"
#include "common/options/version.h"
#include "common/wire/codec.h"
#include "coordinator/core/state/state.h"
#include "coordinator/migration/convert.h"
#include "coordinator/migration/state_directory.h"
#include "coordinator/raft/log_storage.h"
#include "coordinator/replica/command_parts.h"
#include "coordinator/replica/group.h"
#include "coordinator/server/member.h"

namespace mr::coordinator {
namespace {

// The records after a newer VersionRaised would decode, but without the fields of that version.
Status CheckRecordDecodes(std::string_view bytes) {
  MR_ASSIGN_OR_RETURN(const wire::Record record, wire::Decode<wire::Record>(bytes));
  const auto* raised = std::get_if<wire::VersionRaised>(&record.body);
  const bool is_newer = raised != nullptr && raised->minor > wire::OwnMinor();
  return is_newer ? Validate(State(), record) : Status();
}

Status CheckSnapshotDecodes(std::string_view bytes) {
  MR_ASSIGN_OR_RETURN(const ReplicaSnapshot snapshot, DecodeReplicaSnapshot(bytes));
  MR_ASSIGN_OR_RETURN(const std::vector<std::string_view> records,
                      migration::RecordsOfState(snapshot.state));
  for (const std::string_view record : records) MR_RETURN_IF_ERROR(CheckRecordDecodes(record));
  return {};
}

tl::unexpected<Error> Undecodable(const std::string& directory, std::string_view what,
                                  const Error& why, std::string_view remedy) {
  const bool is_newer = why.code == ErrorCode::kUnsupported;
  return Fail(is_newer ? ErrorCode::kUnsupported : ErrorCode::kDataLoss,
              StrCat("the coordinator's log in ", directory, ": ", what, " cannot be applied: ",
                     why.text, ". If a newer version wrote it, use that ", "version",
                     is_newer ? "" : StrCat(". Otherwise, ", remedy), "; nothing was changed"));
}

Status CheckLogDecodes(const std::string& directory, const raft::Recovered& log) {
  if (log.snapshot.index.value > 0) {
    if (const Status decodes = CheckSnapshotDecodes(log.snapshot_bytes); !decodes) {
      return Undecodable(directory, "the snapshot", decodes.error(),
                         "restore the state directory from a copy");
    }
  }
  CommandParts parts;
  for (const raft::Entry& entry : log.entries) {
    const raft::Entry* command = parts.Add(entry);
    if (command == nullptr) continue;
    if (const Status decodes = CheckRecordDecodes(command->payload); !decodes) {
      return Undecodable(directory, StrCat("entry ", entry.index.value), decodes.error(),
                         "'mrcoordinator export' saves the state without this entry, and "
                         "'mrcoordinator restore --replace' installs that");
    }
  }
  return {};
}

Status CheckOrMigrateLog(Env& env, const std::string& root) {
  const std::string directory = JoinPath(root, kMemberDirectory);
  // Without META, LogStorage::Open finds out whether the directory is new or damaged.
  if (!env.Exists(JoinPath(directory, "META"))) return {};
  MR_ASSIGN_OR_RETURN(raft::StoredLog log, raft::LogStorage::Read(env, directory));
  if (!migration::HasOldRecords(log.contents)) return CheckLogDecodes(directory, log.contents);
  const std::vector<std::string> warnings = log.contents.warnings;
  MR_ASSIGN_OR_RETURN(const std::string kept, migration::MigrateState(env, root, std::move(log)));
  for (const std::string& warning : warnings) LOG(WARNING) << warning;
  LOG(WARNING) << directory << " was written by an older release and has been converted. The "
               << "original is in " << kept << "; remove it when you no longer need it";
  return {};
}

}  // namespace

Result<std::unique_ptr<FileLock>> LockState(Env& env, const std::string& root, Keep keep) {
  MR_RETURN_IF_ERROR(migration::IsUnmarkedState(env, root)
                         ? CheckPrivateDirectory(env, root)
                         : ClaimDirectory(env, root, kStateMark, ProgramVersion(), keep));
  MR_ASSIGN_OR_RETURN(std::unique_ptr<FileLock> lock, env.Lock(JoinPath(root, "lock")));
  MR_RETURN_IF_ERROR(migration::ResumeMigration(env, root));
  return lock;
}

// Write the mark last: the first release that accepts the mark would skip records of layout 1.
Status PrepareState(Env& env, const std::string& root) {
  MR_RETURN_IF_ERROR(CheckOrMigrateLog(env, root));
  return migration::MarkState(env, root);
}

}  // namespace mr::coordinator
