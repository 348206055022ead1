// Fetches ranges of files from stores before they are read, within a budget of memory.
#pragma once

#include <pthread.h>

#include <cstddef>
#include <cstdint>
#include <exception>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "common/base/mutex.h"
#include "common/io/env.h"

namespace mr::worker {

// Files are numbered in the order in which they will be read. Their ranges are cut into pieces of
// one request each, which are fetched by file, and then in the order in which they were added.
// Prefetching affects only speed: bytes that no piece holds are read directly from the store.
//
// One thread calls the methods. The results of Open() may be read on any thread.
class Prefetcher {
 public:
  enum class Keep : uint8_t {
    kUntilRead,
    kUntilLeft,  // kept until Enter() passes the file: for bytes that several readers need
  };
  struct Range {
    uint64_t begin = 0;
    uint64_t end = 0;
  };

  // Starts up to `connections` threads, once there is work for them.
  Prefetcher(uint64_t budget_bytes, uint32_t connections)
      : budget_bytes_(budget_bytes), connections_(connections) {}
  ~Prefetcher();  // waits for the requests in flight
  Prefetcher(const Prefetcher&) = delete;
  Prefetcher& operator=(const Prefetcher&) = delete;

  uint64_t piece_bytes() const { return budget_bytes_ / 8; }  // at most

  // `hinted`: the only bytes that ReadableFile::AdviseWillNeed() may add.
  void AddFile(size_t number, std::unique_ptr<ReadableFile> source, uint64_t size_bytes,
               Range hinted);
  bool HasFile(size_t number) const { return files_.contains(number); }
  // Adds the bytes of `range` that no piece has yet.
  void Add(size_t number, Range range, Keep keep) { Add(files_.at(number), range, keep); }
  // Whether all pieces of this file have arrived, and no earlier piece waits for memory.
  bool HasCaughtUp(size_t number);

  // Releases the files before `number`, which must no longer be open.
  void Enter(size_t number);
  // A view of the file. The error of a piece is reported by the reads that need it.
  std::unique_ptr<ReadableFile> Open(size_t number);

 private:
  class View;
  struct File;
  using Turn = std::pair<size_t, uint64_t>;  // the file's number, and a serial number

  struct Piece {
    enum class State : uint8_t { kWaiting, kAdmitted, kFetching, kArrived };
    uint64_t size() const { return range.end - range.begin; }

    File* file = nullptr;
    Range range;
    Keep keep = Keep::kUntilRead;
    Turn turn;
    State state = State::kWaiting;
    std::unique_ptr<char[]> bytes = nullptr;  // from kAdmitted on
    Status status = {};
    std::exception_ptr thrown = nullptr;  // by the source, for instance std::bad_alloc
  };

  struct File {
    size_t number = 0;
    std::unique_ptr<ReadableFile> source;
    uint64_t size_bytes = 0;
    Range hinted;
    // mutex_ guards `pieces` and `stat`.
    std::map<uint64_t, Piece> pieces = {};  // by their first byte; they do not overlap
    // If one piece covers the whole file: the result of Stat() just after fetching it.
    std::optional<Result<FileStat>> stat = std::nullopt;
  };

  void Add(File& file, Range range, Keep keep);
  bool Covers(File& file, uint64_t offset);
  // Reads at most to the end of a piece. `consumes`: its bytes will not be read again.
  Result<size_t> Read(File& file, uint64_t offset, std::span<char> buffer, bool consumes);
  Result<FileStat> Stat(File& file);

  Piece* PieceAt(File& file, uint64_t offset) MR_REQUIRES(mutex_);
  bool Admit(Piece& piece, uint64_t limit_bytes) MR_REQUIRES(mutex_);
  void AdmitWaiting() MR_REQUIRES(mutex_);
  void Drop(Piece& piece) MR_REQUIRES(mutex_);
  bool MayFetchMore() const MR_REQUIRES(mutex_);
  Piece* Take(Piece& piece) MR_REQUIRES(mutex_);
  void Fetch(Piece& piece);
  void RunThread();

  const uint64_t budget_bytes_;
  const uint32_t connections_;
  std::map<size_t, File> files_;  // other threads reach a file only by its address

  Mutex mutex_;
  CondVar changed_;
  size_t current_ MR_GUARDED_BY(mutex_) = 0;
  uint64_t serial_ MR_GUARDED_BY(mutex_) = 0;
  std::map<Turn, Piece*> waiting_ MR_GUARDED_BY(mutex_);   // for memory
  std::map<Turn, Piece*> admitted_ MR_GUARDED_BY(mutex_);  // for a thread
  uint64_t held_bytes_ MR_GUARDED_BY(mutex_) = 0;
  uint32_t fetching_ MR_GUARDED_BY(mutex_) = 0;
  uint64_t fetching_bytes_ MR_GUARDED_BY(mutex_) = 0;
  std::vector<pthread_t> threads_ MR_GUARDED_BY(mutex_);
  bool may_start_thread_ MR_GUARDED_BY(mutex_) = true;  // false once thread creation has failed
  bool stopping_ MR_GUARDED_BY(mutex_) = false;
};

}  // namespace mr::worker
