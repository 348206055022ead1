#include "coordinator/migration/state_directory.h"

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/io/marked_directory.h"
#include "common/options/version.h"
#include "coordinator/migration/convert.h"
#include "coordinator/raft/log_format.h"

namespace mr::coordinator::migration {
namespace {

constexpr uint64_t kMaxSmallFileBytes = 4096;
constexpr uint64_t kMinSegmentBytes = 16u << 10;
// A member's identity and those of its peers; they contain no records.
constexpr const char* kCopiedFiles[] = {"disk", "peers"};

// All renames stay within `root`, so one sync makes each of them durable.
struct Directories {
  explicit Directories(const std::string& state_directory)
      : root(state_directory),
        current(JoinPath(root, "coord")),
        converted(current + ".migration-new"),
        original(current + ".migration-old") {}

  std::string root;
  std::string current;
  std::string converted;
  std::string original;  // exists only after `converted` was read back
};

// ---- recognising a directory

bool HasLog(Env& env, const std::string& directory) {
  const auto meta = ReadWholeFile(env, JoinPath(directory, "META"), kMaxSmallFileBytes);
  return meta && raft::DecodeMeta(*meta, "META").has_value();
}

// A coordinator with --volatile leaves only plugins and a lock file with its pid.
bool HasOnlyPlugins(Env& env, const std::string& root) {
  const auto lock = ReadWholeFile(env, JoinPath(root, "lock"), kMaxSmallFileBytes);
  const auto names = env.ListDirectory(root);
  const auto plugins = env.ListDirectory(JoinPath(root, "plugins"));
  if (!lock || !ParseAs<uint32_t>(Trim(*lock)) || !names || !plugins) return false;
  const auto is_known = [](const std::string& name) {
    return name == "lock" || name == "plugins" || name == "rendezvous.json" ||
           name == "lost+found" || name.starts_with(StrCat(".", kStateMark.file, ".tmp-"));
  };
  return std::all_of(names->begin(), names->end(), is_known) &&
         std::all_of(plugins->begin(), plugins->end(), IsSha256);
}

// ---- the steps

Status WriteMember(Env& env, const Directories& at, const raft::StoredLog& log) {
  raft::StorageOptions options;
  options.node = log.identity.node;
  options.cluster = log.identity.cluster;
  // Segments are filled with zeros first, which is most of the work for a short log.
  uint64_t log_bytes = kMinSegmentBytes;
  for (const raft::Entry& entry : log.contents.entries)
    log_bytes += raft::RecordBytes(entry.payload.size());
  options.segment_bytes = std::min(options.segment_bytes, log_bytes);
  raft::Recovered nothing;
  MR_ASSIGN_OR_RETURN(const auto storage,
                      raft::LogStorage::Open(env, at.converted, options, nothing));
  const raft::Recovered& contents = log.contents;
  MR_RETURN_IF_ERROR(storage->SaveHardState(contents.hard_state));
  if (contents.snapshot.index.value > 0)
    MR_RETURN_IF_ERROR(storage->SaveSnapshot(contents.snapshot, contents.snapshot_bytes));
  MR_RETURN_IF_ERROR(storage->Append(std::span(contents.entries)));
  MR_RETURN_IF_ERROR(storage->Sync());
  return storage->Fence();
}

tl::unexpected<Error> ReadsBackDifferently(const std::string& path) {
  return Fail(ErrorCode::kDataLoss, StrCat(path, " reads back differently: the disk is failing"));
}

Status CopyAndCompare(Env& env, const Directories& at, const char* name) {
  const auto text = ReadWholeFile(env, JoinPath(at.current, name));
  if (!text) return text.error().code == ErrorCode::kNotFound ? Status() : Fail(text.error());
  const std::string copy = JoinPath(at.converted, name);
  MR_RETURN_IF_ERROR(WriteFileAtomically(env, copy, *text));
  MR_ASSIGN_OR_RETURN(const std::string back, ReadWholeFile(env, copy));
  return back == *text ? Status() : ReadsBackDifferently(copy);
}

Status WriteAndReadBack(Env& env, const Directories& at, const raft::StoredLog& log) {
  MR_RETURN_IF_ERROR(WriteMember(env, at, log));
  for (const char* name : kCopiedFiles) MR_RETURN_IF_ERROR(CopyAndCompare(env, at, name));
  MR_ASSIGN_OR_RETURN(const raft::StoredLog back, raft::LogStorage::Read(env, at.converted));
  const raft::Recovered& found = back.contents;
  const raft::Recovered& wanted = log.contents;
  const bool same = back.identity == log.identity && found.hard_state == wanted.hard_state &&
                    found.snapshot == wanted.snapshot &&
                    found.snapshot_bytes == wanted.snapshot_bytes &&
                    found.entries == wanted.entries;
  return same ? Status() : ReadsBackDifferently(at.converted);
}

Status RenameDurably(Env& env, const std::string& from, const std::string& to) {
  MR_RETURN_IF_ERROR(env.Rename(from, to));
  return env.SyncDirectory(ParentPath(to));
}

// Unlike Env::Exists, reports an error, because the next step depends on the answer.
Result<bool> IsPresent(Env& env, const std::string& path) {
  const auto stat = env.Stat(path);
  if (!stat && stat.error().code != ErrorCode::kNotFound) return Fail(stat.error());
  return stat.has_value();
}

// An earlier backup may exist if the operator rolled back to the old release with a copy of it.
Result<std::string> KeepOriginal(Env& env, const Directories& at) {
  for (int copy = 1;; ++copy) {
    std::string kept = StrCat(at.current, ".layout-1", copy == 1 ? "" : StrCat(".", copy));
    MR_ASSIGN_OR_RETURN(const bool is_taken, IsPresent(env, kept));
    if (is_taken) continue;
    MR_RETURN_IF_ERROR(RenameDurably(env, at.original, kept));
    return kept;
  }
}

}  // namespace

bool IsUnmarkedState(Env& env, const std::string& root) {
  if (CarriesMark(env, root, kStateMark)) return false;
  const Directories at(root);
  return HasLog(env, at.current) || HasLog(env, at.original) || HasOnlyPlugins(env, root);
}

Status MarkState(Env& env, const std::string& root) {
  if (!IsUnmarkedState(env, root)) return {};
  return MarkDirectory(env, root, kStateMark, ProgramVersion(), Keep::kDurable);
}

Status ResumeMigration(Env& env, const std::string& root) {
  const Directories at(root);
  MR_ASSIGN_OR_RETURN(const bool has_original, IsPresent(env, at.original));
  MR_ASSIGN_OR_RETURN(const bool has_converted, IsPresent(env, at.converted));
  if (!has_original) return has_converted ? env.RemoveTree(at.converted) : Status();
  MR_ASSIGN_OR_RETURN(const bool has_current, IsPresent(env, at.current));
  if (has_converted && has_current) {
    return Fail(ErrorCode::kDataLoss,
                StrCat("the migration of ", root, " was interrupted, and an older mrcoordinator ",
                       "has since created a new log in ", at.current, ". Move that directory away ",
                       "to continue with the jobs from before; nothing was changed"));
  }
  // Someone has removed the converted directory, so the migration begins again.
  if (!has_converted && !has_current) return RenameDurably(env, at.original, at.current);
  if (has_converted) MR_RETURN_IF_ERROR(RenameDurably(env, at.converted, at.current));
  return KeepOriginal(env, at).map([](const std::string&) {});
}

Result<raft::StoredLog> ConvertStoredLog(const std::string& root, raft::StoredLog log) {
  Result<raft::Recovered> converted = ConvertLog(std::move(log.contents));
  if (converted) return raft::StoredLog{log.identity, std::move(*converted)};
  return Fail(converted.error().code,
              StrCat("the log in ", root,
                     " is from an older release and cannot be converted: ", converted.error().text,
                     ". Keep using the version that wrote it, and report this error; nothing was "
                     "changed"));
}

Result<std::string> MigrateState(Env& env, const std::string& root, raft::StoredLog log) {
  const Directories at(root);
  MR_ASSIGN_OR_RETURN(log, ConvertStoredLog(root, std::move(log)));
  if (const Status written = WriteAndReadBack(env, at, log); !written) {
    // The next start tries again if this fails, too.
    [[maybe_unused]] const Status removed = env.RemoveTree(at.converted);
    return Fail(written.error().code,
                StrCat("cannot convert the log of an older release: ", written.error().text, ". ",
                       at.current, " is unchanged; start again when the disk works and has room ",
                       "for a second copy"));
  }
  MR_RETURN_IF_ERROR(RenameDurably(env, at.current, at.original));
  MR_RETURN_IF_ERROR(RenameDurably(env, at.converted, at.current));
  return KeepOriginal(env, at);
}

}  // namespace mr::coordinator::migration
