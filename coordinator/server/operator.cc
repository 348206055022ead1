#include "coordinator/server/operator.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>

#include "common/base/exit_codes.h"
#include "common/base/output.h"
#include "common/base/strings.h"
#include "common/daemon/daemon_options.h"
#include "common/io/env.h"
#include "common/io/marked_directory.h"
#include "common/io/own_file.h"
#include "common/io/private_files.h"
#include "coordinator/migration/convert.h"
#include "coordinator/migration/state_directory.h"
#include "coordinator/raft/log_format.h"
#include "coordinator/replica/command_parts.h"
#include "coordinator/replica/disk_book.h"
#include "coordinator/replica/group.h"
#include "coordinator/server/coordinator_state.h"
#include "coordinator/server/member.h"
#include "coordinator/server/state_restore.h"
#include "coordinator/server/stored_state.h"

namespace mr::coordinator {
namespace {

constexpr std::array<std::string_view, 4> kCommands{"bootstrap", "inspect", "export", "restore"};
constexpr uint64_t kMaxExportBytes = uint64_t{8} << 30;
// Two releases worded this line of `inspect` differently, and scripts may look for either.
constexpr char kNoMembers[] =
    "none: a standalone coordinator\n"
    "members     none: a coordinator alone";

struct OperatorOptions {
  std::string state_dir;
  uint64_t node = 0;
  std::string peers;
  std::string cluster;
  std::string file;  // of export and restore
  bool replace = false;
};

// The state directory of a stopped coordinator.
struct Stopped {
  std::string root;       // STATE
  std::string directory;  // STATE/coord
  std::unique_ptr<FileLock> lock;
};

enum class Missing : uint8_t { kIsMade, kIsAnError };

Result<Stopped> LockStopped(Env& env, const std::string& state_dir, Missing missing) {
  MR_ASSIGN_OR_RETURN(const std::string root, AbsolutePath(state_dir));
  const Error no_state{ErrorCode::kNotFound,
                       StrCat("there is no coordinator state in ", root,
                              ": give the --state-dir that mrcoordinator was started with")};
  const bool is_ours = CarriesMark(env, root, kStateMark) || migration::IsUnmarkedState(env, root);
  if (missing == Missing::kIsAnError && !is_ours) return Fail(no_state);
  if (missing == Missing::kIsAnError) MR_RETURN_IF_ERROR(CheckMarkVersion(env, root, kStateMark));
  Stopped stopped{root, JoinPath(root, kMemberDirectory), nullptr};
  auto lock = missing == Missing::kIsMade ? LockState(env, root, Keep::kDurable)
                                          : env.Lock(JoinPath(root, "lock"));
  if (!lock && lock.error().code == ErrorCode::kUnavailable) {
    return Fail(
        ErrorCode::kUnavailable,
        StrCat(
            lock.error().text,
            ": stop the running coordinator first; until then, 'mrsubmit status' shows its state"));
  }
  if (!lock) return Fail(lock.error());
  stopped.lock = std::move(*lock);
  if (missing == Missing::kIsMade) return stopped;
  MR_RETURN_IF_ERROR(migration::ResumeMigration(env, root));
  if (!env.Exists(stopped.directory)) return Fail(no_state);
  return stopped;
}

struct Contents {
  raft::Identity identity;
  raft::HardState hard_state;
  raft::SnapshotMeta last;  // the newest entry
  std::string members;
  State state;
  RefusedEntries refused;  // of the log since the snapshot
};

// Reads everything in the log, committed or not. Of the surviving members, the one with the newest
// entry has everything that was committed. Changes no file: an older log is converted in memory.
Result<Contents> Read(Env& env, const Stopped& stopped) {
  MR_ASSIGN_OR_RETURN(raft::StoredLog stored, raft::LogStorage::Read(env, stopped.directory));
  if (migration::HasOldRecords(stored.contents)) {
    MR_ASSIGN_OR_RETURN(stored, migration::ConvertStoredLog(stopped.root, std::move(stored)));
  }
  const raft::Recovered& log = stored.contents;
  for (const std::string& warning : log.warnings)
    PrintError(StrCat("mrcoordinator: ", warning, "\n"));
  Contents contents{stored.identity, log.hard_state, log.snapshot, "", {}, {}};
  CoordinatorState machine(/*alone=*/false);
  CommandParts parts;
  if (log.snapshot.index.value > 0) {
    MR_ASSIGN_OR_RETURN(const ReplicaSnapshot snapshot, DecodeReplicaSnapshot(log.snapshot_bytes));
    contents.members = snapshot.members;
    MR_RETURN_IF_ERROR(machine.Load(snapshot.state));
  }
  for (const raft::Entry& entry : log.entries) {
    if (entry.kind == raft::EntryKind::kMembers) contents.members = entry.payload;
    const raft::Entry* command = parts.Add(entry);
    if (command != nullptr) MR_RETURN_IF_ERROR(machine.Apply(*command));
    contents.last = {entry.index, entry.term};
  }
  contents.state = machine.ForCore();
  contents.refused = machine.refused();
  if (contents.refused.count > 0)
    PrintError(StrCat("mrcoordinator: ", DescribeRefused(contents.refused), "\n"));
  return contents;
}

Result<Group> GroupOf(const OperatorOptions& options) {
  MR_ASSIGN_OR_RETURN(Group group, ParseGroup(options.peers));
  if (group.Find({options.node}) == nullptr)
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("--node ", options.node, " is not in --peers ", options.peers));
  return group;
}

// The shell or service that starts the member may not have this one's environment.
std::string StartCommand(const OperatorOptions& options) {
  std::string command = StrCat("mrcoordinator --state-dir ", options.state_dir, " --node ",
                               options.node, " --peers ", options.peers);
  if (!options.cluster.empty()) command += StrCat(" --cluster ", options.cluster);
  const char* key_file = std::getenv("MR_KEY_FILE");
  if (key_file != nullptr && *key_file != '\0') command += StrCat(" --key-file ", key_file);
  return command;
}

// ---- the commands -------------------------------------------------------------------------------

Status Bootstrap(Env& env, const OperatorOptions& options) {
  MR_ASSIGN_OR_RETURN(const Group group, GroupOf(options));
  MR_ASSIGN_OR_RETURN(
      const Stopped stopped,
      OfOption("--state-dir", LockStopped(env, options.state_dir, Missing::kIsMade)));
  const bool begun = env.Exists(JoinPath(stopped.directory, "META"));
  if (!begun) MR_RETURN_IF_ERROR(migration::MarkState(env, stopped.root));
  MR_RETURN_IF_ERROR(env.CreateDirectories(stopped.directory));
  if (!begun) MR_RETURN_IF_ERROR(DiskBook::Create(env, stopped.directory));
  raft::StorageOptions storage;
  storage.node = {options.node};
  storage.cluster = GroupIdOf(options.cluster, group, "");
  raft::Recovered recovered;
  MR_ASSIGN_OR_RETURN(const auto log,
                      raft::LogStorage::Open(env, stopped.directory, storage, recovered));
  const raft::Identity wanted{*storage.cluster, storage.node};
  // An interrupted bootstrap may be completed. Any other state must not be overwritten.
  if (log->last_index().value > 0 || log->identity() != wanted) {
    return Fail(ErrorCode::kAlreadyExists,
                StrCat(stopped.directory,
                       " already belongs to a coordinator; see 'mrcoordinator inspect'. To turn a "
                       "standalone coordinator into a group: 'export' and 'restore'"));
  }
  MR_RETURN_IF_ERROR(log->SaveHardState({{1}, {}}));
  const raft::Entry first{{1}, {1}, raft::EntryKind::kMembers, ToString(group)};
  MR_RETURN_IF_ERROR(log->Append(std::span(&first, 1)));
  MR_RETURN_IF_ERROR(log->Sync());
  Print(StrCat("member ", options.node, " of group ", HexOf(log->identity().cluster),
               " is ready in ", stopped.directory, "\nstart it with: ", StartCommand(options),
               "\n"));
  return {};
}

Status Inspect(Env& env, const OperatorOptions& options) {
  MR_ASSIGN_OR_RETURN(
      const Stopped stopped,
      OfOption("--state-dir", LockStopped(env, options.state_dir, Missing::kIsAnError)));
  MR_ASSIGN_OR_RETURN(const Contents contents, Read(env, stopped));
  const auto active =
      std::count_if(contents.state.jobs.begin(), contents.state.jobs.end(),
                    [](const auto& job) { return job.second.stage != JobStage::kEnded; });
  Print(StrCat("directory   ", stopped.directory, "\ngroup       ",
               HexOf(contents.identity.cluster), "\nnode        ", contents.identity.node.value,
               "\nmembers     ", contents.members.empty() ? kNoMembers : contents.members,
               "\nprotocol    ", wire::ProtocolText(contents.state.minor), "\nterm        ",
               contents.hard_state.term.value, "\nlast entry  term ", contents.last.term.value,
               ", index ", contents.last.index.value, "\njobs        ", active, " active, ",
               contents.state.jobs.size() - static_cast<size_t>(active), " ended\nplugins     ",
               contents.state.plugins.size(), "\nrefused     ", contents.refused.count,
               " log entries\n"));
  return {};
}

Status Export(Env& env, const OperatorOptions& options) {
  MR_ASSIGN_OR_RETURN(
      const Stopped stopped,
      OfOption("--state-dir", LockStopped(env, options.state_dir, Missing::kIsAnError)));
  MR_ASSIGN_OR_RETURN(const Contents contents, Read(env, stopped));
  // Never overwrite another coordinator's export: it may be the only copy of its state.
  const auto is_export = [&](std::string_view head) {
    return raft::IdentityOfSnapshot(head) == contents.identity;
  };
  MR_ASSIGN_OR_RETURN(const std::string file, OfOption("--output", AbsolutePath(options.file)));
  MR_RETURN_IF_ERROR(
      OfOption("--output", CheckOwnKind(env, file, "an export of this coordinator", is_export)));
  const std::string payload = EncodeReplicaSnapshot(contents.members, EncodeState(contents.state));
  const std::string bytes = raft::EncodeSnapshot(contents.identity, contents.last, payload);
  MR_RETURN_IF_ERROR(OfOption("--output", WriteFileAtomically(env, file, bytes)));
  Print(StrCat("wrote ", options.file, ": ", contents.state.jobs.size(),
               " jobs, everything up to entry ", contents.last.index.value, " of term ",
               contents.last.term.value,
               "\nIf several members still have their disks, restore from the one with the highest "
               "term and index here.\n"));
  return {};
}

Status CheckMayReplace(Env& env, const std::string& directory, bool replace) {
  if (replace || !env.Exists(JoinPath(directory, "META"))) return {};
  return Fail(
      ErrorCode::kAlreadyExists,
      StrCat(directory, " already belongs to a coordinator; --replace moves it aside first"));
}

Status Restore(Env& env, const OperatorOptions& options) {
  Group group;
  if (!options.peers.empty()) {
    MR_ASSIGN_OR_RETURN(group, GroupOf(options));
  }
  MR_ASSIGN_OR_RETURN(const std::string file, OfOption("--from", AbsolutePath(options.file)));
  MR_ASSIGN_OR_RETURN(const std::string bytes,
                      OfOption("--from", ReadWholeFile(env, file, kMaxExportBytes)));
  const auto from = raft::IdentityOfSnapshot(bytes);
  if (!from)
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(options.file, " was not written by 'mrcoordinator export'"));
  MR_ASSIGN_OR_RETURN(const raft::DecodedSnapshot exported,
                      raft::DecodeSnapshot(bytes, *from, options.file));
  MR_ASSIGN_OR_RETURN(const ReplicaSnapshot snapshot, DecodeReplicaSnapshot(exported.payload));
  const Result<std::string> decoded = migration::ConvertState(snapshot.state);
  if (!decoded) {
    return Fail(ErrorCode::kDataLoss,
                StrCat("the state in ", options.file, " cannot be read: ", decoded.error().text,
                       ". If a newer version wrote it, restore it with that version; otherwise "
                       "export the state again. Nothing was changed"));
  }
  MR_ASSIGN_OR_RETURN(
      const Stopped stopped,
      OfOption("--state-dir", LockStopped(env, options.state_dir, Missing::kIsMade)));
  MR_RETURN_IF_ERROR(CheckMayReplace(env, stopped.directory, options.replace));
  MR_RETURN_IF_ERROR(migration::MarkState(env, stopped.root));
  // A new id: a member of the old group that is still running cannot join the new one.
  const std::string lineage =
      StrCat(HexOf(from->cluster), "@", exported.meta.index.value, "/", exported.meta.term.value);
  const std::string members = group.alone() ? std::string() : ToString(group);
  RestoredState state{{}, exported.meta, EncodeReplicaSnapshot(members, *decoded)};
  if (!group.alone()) state.storage.node = {options.node};
  state.storage.cluster = GroupIdOf(options.cluster, group, lineage);
  MR_ASSIGN_OR_RETURN(const std::string aside,
                      InstallState(env, stopped.root, state, SystemClock().Read().unix_ms));
  if (!aside.empty()) Print(StrCat("the old state is now in ", aside, "\n"));
  Print(StrCat(
      group.alone() ? std::string("a standalone coordinator") : StrCat("member ", options.node),
      " of the new group ", HexOf(*state.storage.cluster), " is ready in ", stopped.directory,
      "\n"));
  return {};
}

// ---- the command line ---------------------------------------------------------------------------

std::vector<Tool> OperatorTools(OperatorOptions& o) {
  using enum OptionKind;
  const DaemonOption state_dir{{"state-dir", 0, kValue, "DIR", "the coordinator's state directory"},
                               &o.state_dir},
      peers{{"peers", 0, kValue, "MEMBERS", "all members: 1=tcp://HOST:PORT,2=…,3=…"}, &o.peers},
      node{{"node", 0, kValue, "N", "this member's number", "", "", {Unit::kCount}}, &o.node},
      cluster{{"cluster", 0, kValue, "NAME", "the cluster's name, the same on every member"},
              &o.cluster},
      output{{"output", 'o', kValue, "FILE", "the file to write"}, &o.file},
      from{{"from", 0, kValue, "FILE", "the exported file to read"}, &o.file},
      replace{{"replace", 0, kFlag, "", "move the old state aside"}, &o.replace};
  return {{"bootstrap",
           "create a member of a new group; run once on each member, with the same --peers",
           {state_dir, peers, node, cluster},
           {"state-dir", "peers", "node"}},
          {"inspect",
           "show the directory's group, members, term, last entry and jobs",
           {state_dir},
           {"state-dir"}},
          {"export", "write the state to a file", {state_dir, output}, {"state-dir", "output"}},
          {"restore",
           "create a group from an export; run on each member, with the same file and --peers. "
           "Without --peers: a standalone coordinator",
           {state_dir, from, replace, peers, node, cluster},
           {"state-dir", "from"},
           /*needs=*/{"peers", "node"}}};
}

}  // namespace

bool IsOperatorCommand(std::string_view word) {
  return std::find(kCommands.begin(), kCommands.end(), word) != kCommands.end();
}

int RunOperatorCommand(int argc, const char* const* argv) {
  OperatorOptions options;
  const Tool program{"mrcoordinator", "manages the state directory of a stopped coordinator", {}};
  std::string command;
  if (const auto code = ParseTool(program, OperatorTools(options), argc, argv, command))
    return *code;
  Env& env = PrivateEnv();
  const Status done = command == "bootstrap" ? Bootstrap(env, options)
                      : command == "inspect" ? Inspect(env, options)
                      : command == "export"  ? Export(env, options)
                                             : Restore(env, options);
  if (done) return 0;
  PrintError(StrCat("mrcoordinator: ", done.error().text, "\n"));
  return done.error().code == ErrorCode::kInvalidArgument ? kExitUsage : kExitCannotStart;
}

}  // namespace mr::coordinator
