#include "worker/input/prefetcher.h"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <iterator>
#include <new>
#include <string>

#include "common/base/logging.h"
#include "common/codec/byte_source.h"
#include "worker/input/helper_thread.h"

namespace mr::worker {

// A file is often opened several times: to look at its head, and then to read it. Only the reader
// announces what it will need, so a view without hints leaves all pieces in place.
class Prefetcher::View final : public ReadableFile {
 public:
  View(Prefetcher& owner, File& file) : owner_(owner), file_(file) {}

  Result<size_t> ReadAt(uint64_t offset, std::span<char> buffer) const override {
    if (offset >= file_.size_bytes) return size_t{0};
    buffer = buffer.first(std::min<uint64_t>(buffer.size(), file_.size_bytes - offset));
    for (size_t done = 0; done < buffer.size();) {
      const uint64_t at = offset + done;
      if (!owner_.Covers(file_, at)) AddMissing({at, offset + buffer.size()});
      MR_ASSIGN_OR_RETURN(const size_t got,
                          owner_.Read(file_, at, buffer.subspan(done), consumes_));
      done += got;
    }
    return buffer.size();
  }
  Result<FileStat> Stat() const override { return owner_.Stat(file_); }
  const std::string& path() const override { return file_.source->path(); }
  void AdviseSequential() const override { is_sequential_ = true; }
  void AdviseWillNeed(uint64_t offset, uint64_t bytes) const override {
    consumes_ = true;
    if (offset >= file_.hinted.end) return;
    const uint64_t end = offset + std::min(bytes, file_.hinted.end - offset);
    owner_.Add(file_, {std::max(offset, file_.hinted.begin), end}, Keep::kUntilRead);
  }

 private:
  void AddMissing(Range wanted) const {
    if (is_sequential_) {
      // The reader may go on for any distance, as in a long record, so double the read-ahead.
      const uint64_t bytes = std::min(next_bytes_.load(), owner_.piece_bytes());
      next_bytes_ = 2 * bytes;
      wanted.end = std::max(wanted.end, wanted.begin + bytes);
      consumes_ = true;
    }
    owner_.Add(file_, wanted, consumes_ ? Keep::kUntilRead : Keep::kUntilLeft);
  }

  Prefetcher& owner_;
  File& file_;
  mutable std::atomic<bool> is_sequential_ = false;
  mutable std::atomic<bool> consumes_ = false;
  mutable std::atomic<uint64_t> next_bytes_ = 256u << 10;
};

Prefetcher::~Prefetcher() {
  std::vector<pthread_t> threads;
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
    threads.swap(threads_);
  }
  changed_.NotifyAll();
  for (const pthread_t thread : threads) ::pthread_join(thread, nullptr);
}

void Prefetcher::AddFile(size_t number, std::unique_ptr<ReadableFile> source, uint64_t size_bytes,
                         Range hinted) {
  DCHECK(!HasFile(number));
  files_.emplace(number, File{number, std::move(source), size_bytes, hinted});
}

bool Prefetcher::HasCaughtUp(size_t number) {
  const MutexLock lock(mutex_);
  if (!waiting_.empty() && waiting_.begin()->second->file->number <= number) return false;
  return std::ranges::all_of(files_.at(number).pieces, [](const auto& entry) {
    return entry.second.state == Piece::State::kArrived;
  });
}

void Prefetcher::Enter(size_t number) {
  const MutexLock lock(mutex_);
  DCHECK_GE(number, current_);
  current_ = number;
  while (!files_.empty() && files_.begin()->first < number) {
    std::map<uint64_t, Piece>& pieces = files_.begin()->second.pieces;
    for (auto next = pieces.begin(); next != pieces.end();) {
      Piece& piece = (next++)->second;
      if (piece.state != Piece::State::kFetching) Drop(piece);
    }
    if (pieces.empty()) {
      files_.erase(files_.begin());
    } else {
      changed_.Wait(mutex_);
    }
  }
  AdmitWaiting();
}

std::unique_ptr<ReadableFile> Prefetcher::Open(size_t number) {
  return std::make_unique<View>(*this, files_.at(number));
}

void Prefetcher::Add(File& file, Range range, Keep keep) {
  range.end = std::min(range.end, file.size_bytes);
  const MutexLock lock(mutex_);
  for (uint64_t at = range.begin; at < range.end;) {
    if (const Piece* const present = PieceAt(file, at)) {
      at = present->range.end;
      continue;
    }
    const auto next = file.pieces.upper_bound(at);
    const uint64_t gap =
        std::min(range.end, next == file.pieces.end() ? range.end : next->first) - at;
    const uint64_t size = std::min(gap, piece_bytes());
    const Turn turn(file.number, serial_++);
    const auto added =
        file.pieces.emplace_hint(next, at, Piece{&file, {at, at + size}, keep, turn});
    waiting_.emplace(turn, &added->second);
    at += size;
  }
  AdmitWaiting();
}

bool Prefetcher::Covers(File& file, uint64_t offset) {
  const MutexLock lock(mutex_);
  return PieceAt(file, offset) != nullptr;
}

Result<size_t> Prefetcher::Read(File& file, uint64_t offset, std::span<char> buffer,
                                bool consumes) {
  for (;;) {
    Piece* taken = nullptr;
    {
      const MutexLock lock(mutex_);
      Piece* const piece = PieceAt(file, offset);
      if (piece == nullptr) break;  // a view on another thread has consumed it
      if (piece->state == Piece::State::kFetching) {
        changed_.Wait(mutex_);
        continue;
      }
      buffer = buffer.first(std::min<uint64_t>(buffer.size(), piece->range.end - offset));
      const bool takes_last_byte = offset + buffer.size() == piece->range.end;
      if (piece->state == Piece::State::kArrived) {
        if (piece->thrown) std::rethrow_exception(piece->thrown);
        MR_RETURN_IF_ERROR(piece->status);
        std::memcpy(buffer.data(), &piece->bytes[offset - piece->range.begin], buffer.size());
        if (takes_last_byte && consumes && piece->keep == Keep::kUntilRead) {
          Drop(*piece);
          AdmitWaiting();
        }
        return buffer.size();
      }
      if (piece->state == Piece::State::kWaiting && !Admit(*piece, budget_bytes_)) {
        if (takes_last_byte) Drop(*piece);
        break;
      }
      // Fetch it on this thread, because the helper threads are busy with less urgent pieces.
      taken = Take(*piece);
    }
    Fetch(*taken);
  }
  return ReadUpTo(*file.source, file.size_bytes, offset, buffer);
}

// In HDFS, Stat() costs a request. For a file fetched in one piece, the stat taken after the fetch
// reveals both a change since the submission and a change during the read.
Result<FileStat> Prefetcher::Stat(File& file) {
  bool is_one_piece = false;
  {
    const MutexLock lock(mutex_);
    const Piece* const first = PieceAt(file, 0);
    is_one_piece =
        first != nullptr && first->size() == file.size_bytes && first->keep == Keep::kUntilLeft;
  }
  if (is_one_piece) {
    char byte = 0;
    // If the file has changed, its stat explains more than a read error would.
    [[maybe_unused]] const Result<size_t> arrived = Read(file, 0, {&byte, 1}, /*consumes=*/false);
    const MutexLock lock(mutex_);
    if (file.stat) return *file.stat;
  }
  return file.source->Stat();
}

Prefetcher::Piece* Prefetcher::PieceAt(File& file, uint64_t offset) {
  const auto behind = file.pieces.upper_bound(offset);
  if (behind == file.pieces.begin()) return nullptr;
  Piece& piece = std::prev(behind)->second;
  return offset < piece.range.end ? &piece : nullptr;
}

// The reading thread allocates, because each helper thread's heap would retain its freed memory.
bool Prefetcher::Admit(Piece& piece, uint64_t limit_bytes) {
  DCHECK(piece.state == Piece::State::kWaiting);
  if (held_bytes_ + piece.size() > limit_bytes) return false;
  piece.bytes.reset(new (std::nothrow) char[piece.size()]);
  if (piece.bytes == nullptr) return false;
  held_bytes_ += piece.size();
  piece.state = Piece::State::kAdmitted;
  admitted_.insert(waiting_.extract(piece.turn));
  return true;
}

void Prefetcher::AdmitWaiting() {
  while (!waiting_.empty()) {
    Piece& piece = *waiting_.begin()->second;
    // Later files leave room for the ranges that the current one may still add.
    const bool is_current = piece.file->number == current_;
    if (!Admit(piece, is_current ? budget_bytes_ : budget_bytes_ - 2 * piece_bytes())) break;
  }
  const auto run = [](void* self) -> void* {
    ::pthread_setname_np(::pthread_self(), "mr-prefetch");
    static_cast<Prefetcher*>(self)->RunThread();
    return nullptr;
  };
  threads_.reserve(connections_);
  while (may_start_thread_ &&
         threads_.size() < std::min<size_t>(connections_, fetching_ + admitted_.size())) {
    const std::optional<pthread_t> thread = StartHelperThread(run, this);
    may_start_thread_ = thread.has_value();
    if (thread) threads_.push_back(*thread);
  }
  if (MayFetchMore()) changed_.NotifyAll();
}

void Prefetcher::Drop(Piece& piece) {
  DCHECK(piece.state != Piece::State::kFetching);
  DCHECK(piece.state == Piece::State::kWaiting || held_bytes_ >= piece.size());
  if (piece.state != Piece::State::kWaiting) held_bytes_ -= piece.size();
  waiting_.erase(piece.turn);
  admitted_.erase(piece.turn);
  const uint64_t begin = piece.range.begin;
  piece.file->pieces.erase(begin);
}

// Large pieces share the bandwidth. If all were in flight, the first would arrive with the last.
bool Prefetcher::MayFetchMore() const {
  return !admitted_.empty() && fetching_ < connections_ &&
         fetching_bytes_ + admitted_.begin()->second->size() <= budget_bytes_ / 2;
}

Prefetcher::Piece* Prefetcher::Take(Piece& piece) {
  DCHECK(piece.state == Piece::State::kAdmitted);
  admitted_.erase(piece.turn);
  piece.state = Piece::State::kFetching;
  ++fetching_;
  fetching_bytes_ += piece.size();
  return &piece;
}

// While a piece is kFetching, only this function touches its bytes and its result.
void Prefetcher::Fetch(Piece& piece) {
  File& file = *piece.file;
  std::optional<Result<FileStat>> stat;
  try {
    const Result<size_t> got = ReadUpTo(*file.source, file.size_bytes, piece.range.begin,
                                        {piece.bytes.get(), piece.size()});
    if (!got) piece.status = Fail(got.error());
    if (piece.size() == file.size_bytes) stat.emplace(file.source->Stat());
  } catch (...) {
    piece.thrown = std::current_exception();
  }
  {
    const MutexLock lock(mutex_);
    if (stat) file.stat = std::move(stat);
    DCHECK(piece.state == Piece::State::kFetching);
    piece.state = Piece::State::kArrived;
    --fetching_;
    fetching_bytes_ -= piece.size();
  }
  changed_.NotifyAll();
}

void Prefetcher::RunThread() {
  for (;;) {
    Piece* piece = nullptr;
    {
      const MutexLock lock(mutex_);
      while (!stopping_ && !MayFetchMore()) changed_.Wait(mutex_);
      if (stopping_) return;
      piece = Take(*admitted_.begin()->second);
    }
    Fetch(*piece);
  }
}

}  // namespace mr::worker
