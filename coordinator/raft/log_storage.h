// Durable storage of one member of the replicated log: hard state, entries and snapshots in one
// directory. FORMAT.md describes the files.
//
//   LOCK  META  hardstate  wm  log/000000000001.seg …  snap/INDEX-TERM.snap …
//
// Every change follows this order: sync the data, rename the file, sync the directory, then use or
// acknowledge it. The first error is sticky: the process must end without answering anything, and
// the next start finds out what is durable.
//
// One thread, unless a function says otherwise.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "common/base/result.h"
#include "common/io/env.h"
#include "coordinator/raft/log_format.h"
#include "coordinator/raft/log_scan.h"
#include "coordinator/raft/types.h"

namespace mr::raft {

struct StorageOptions {
  NodeId node{1};
  std::optional<std::array<char, 16>> cluster;  // for a new directory; none: random
  bool create = true;                           // false: kNotFound if the directory has no member
  // A segment is filled with zeros before it is used, so that a full disk is detected early.
  uint64_t segment_bytes = 4u << 20;
  // Take a snapshot when the log since the last one exceeds this and 4 times the last snapshot.
  uint64_t snapshot_log_bytes = 16u << 20;
  // for the salts and for the id of a new group; 0 = from the system
  uint64_t seed = 0;
};

// What Open read from the disk.
struct Recovered {
  HardState hard_state;
  SnapshotMeta snapshot;              // index 0: none
  std::string snapshot_bytes;         // of the state machine
  std::vector<Entry> entries;         // after the snapshot
  std::vector<std::string> warnings;  // to be logged
};

struct StoredLog {
  Identity identity;
  Recovered contents;
};

class LogStorage {
 public:
  // Returns what Open would recover, but changes no file and takes no lock. Errors: as Open, and
  // kNotFound if the directory has no member.
  static Result<StoredLog> Read(Env& env, const std::string& directory);
  // Creates the directory if it is missing or empty; otherwise reads and checks all of it. Errors:
  // kUnavailable if another process has it (names its pid), kDataLoss, kUnsupported, kNoSpace, kIo.
  static Result<std::unique_ptr<LogStorage>> Open(Env& env, const std::string& directory,
                                                  const StorageOptions& options,
                                                  Recovered& recovered);

  const Identity& identity() const { return identity_; }
  Index last_index() const { return last_index_; }

  // Durable when it returns.
  Status SaveHardState(const HardState& state);
  // Entries must be contiguous. If the first index already exists, everything from there on is
  // replaced. Not durable until Sync returns.
  Status Append(std::span<const Entry> entries);
  Status Append(std::span<const EntryPtr> entries);
  // Makes everything appended durable.
  Status Sync();
  // Call when idle: afterwards the log alone proves that the last batch is durable.
  Status Fence();
  // Saves the state machine as of entry meta.index, in two steps. Durable after the first one. Any
  // thread may take that, also while another one uses the rest of this class.
  Status WriteSnapshot(const SnapshotMeta& meta, std::string_view bytes) const;
  // Says in the log that the snapshot of `bytes` bytes is complete. Keeps the newest two snapshots
  // and removes the segments that neither needs.
  Status AdoptSnapshot(const SnapshotMeta& meta, uint64_t bytes);
  Status SaveSnapshot(const SnapshotMeta& meta, std::string_view bytes);  // both

  // Since the last snapshot, or since the start of the log.
  uint64_t log_bytes() const { return log_bytes_; }
  uint64_t snapshot_bytes() const { return snapshot_bytes_; }  // size of the newest

 private:
  LogStorage(Env& env, std::string directory, const StorageOptions& options);
  std::string Path(std::string_view name) const { return JoinPath(directory_, name); }
  Status SyncDirectoriesAbove();
  Status Bootstrap();
  Status CheckNothingIsLost();
  Status Recover(Recovered& recovered);
  Result<ScannedLog> Scan(Recovered& recovered, std::optional<Watermark>& watermark);
  Status RecoverSnapshot(const ScannedLog& log, Recovered& recovered);
  Status RecoverTail(const ScannedLog& log, Recovered& recovered);
  Status Sweep(const std::string& directory);
  Status CreateSegment(uint64_t record_bytes);
  Status OpenSegment(const SegmentHeader& header, uint64_t offset, uint64_t file_bytes);
  Status AppendEntry(const Entry& entry);
  Status AppendRecord(RecordHeader header, std::string_view payload);
  Status AppendMark(RecordType type, EntryKind kind, const SnapshotMeta& meta);
  Status WriteBuffer();
  Status CollectGarbage();
  void NoteEntry(Index index, Term term);
  Status RestartAt(const SnapshotMeta& meta);
  bool Has(const SnapshotMeta& meta) const;
  Status Keep(Status status);  // makes the first error sticky
  uint32_t NextSalt();

  Env& env_;
  const std::string directory_;
  const StorageOptions options_;
  uint64_t random_;
  Identity identity_;
  std::unique_ptr<FileLock> lock_;
  std::unique_ptr<InPlaceFile> watermark_;
  std::optional<Error> failed_;

  uint64_t hard_state_writes_ = 0;
  std::vector<SegmentFile> segments_;
  std::vector<SnapshotMeta> snapshots_;  // oldest first, at most two

  std::unique_ptr<InPlaceFile> segment_;  // the newest
  SegmentHeader header_;
  uint64_t segment_bytes_ = 0;
  uint64_t offset_ = 0;  // where `buffer_` will be written
  std::string buffer_;   // records not written yet
  uint32_t chain_ = 0;
  uint64_t batch_ = 0;
  Position synced_;
  bool unsynced_ = false;
  bool fenced_ = false;
  Index last_index_;
  Term last_term_;
  // (first index, term) of each term in the log, ascending. Tells whether an entry is in the log.
  std::vector<std::pair<Index, Term>> terms_;
  uint64_t log_bytes_ = 0;
  uint64_t snapshot_bytes_ = 0;
};

}  // namespace mr::raft
