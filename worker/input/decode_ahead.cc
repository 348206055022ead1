#include "worker/input/decode_ahead.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "common/base/logging.h"
#include "worker/input/helper_thread.h"
#include "worker/input/input_buffer.h"

namespace mr::worker {
namespace {

// One chunk for each of the two threads, and two that absorb differences in their speed.
constexpr size_t kDecodedChunks = 4;

const std::atomic<uint32_t>* g_idle_slot = nullptr;

bool HasIdleSlot() {
  return g_idle_slot != nullptr && g_idle_slot->load(std::memory_order_relaxed) != 0;
}

}  // namespace

void WatchIdleSlot(const std::atomic<uint32_t>* flag) { g_idle_slot = flag; }

DecodeAhead::Chunk::Chunk()
    : bytes(std::make_unique_for_overwrite<char[]>(kHeadroomBytes + kChunkBytes + kSlackBytes)) {}

Result<size_t> DecodeAhead::Read(std::span<char> buffer) {
  CHECK(held_.empty()) << "the chunks of " << path() << " would be skipped";
  return source_->Read(buffer);
}

Result<std::span<char>> DecodeAhead::Extend(std::span<char> rest) {
  if (held_.empty() || !held_.back().is_last()) TakeChunk();
  const Chunk& chunk = held_.back();
  if (chunk.thrown) std::rethrow_exception(chunk.thrown);
  if (!chunk.size) return Fail(chunk.size.error());
  if (*chunk.size == 0 && rest.data() != nullptr) return rest;
  char* begin = nullptr;
  if (rest.size() <= kHeadroomBytes) {
    begin = chunk.text() - rest.size();
    std::ranges::copy(rest, begin);
  } else {
    begin = MoveToLongRecord(rest);
    std::memcpy(begin + rest.size(), chunk.text(), *chunk.size);
  }
  if (held_.size() > 1) {
    {
      const MutexLock lock(mutex_);
      free_.splice(free_.begin(), held_, held_.begin());
    }
    changed_.NotifyAll();
  }
  return std::span<char>(begin, rest.size() + *chunk.size);
}

// Moves `rest` to long_record_, with space for a chunk after it, and returns its new address.
char* DecodeAhead::MoveToLongRecord(std::span<char> rest) {
  if (rest.size() + kChunkBytes > long_record_capacity_) {
    const size_t capacity = 2 * (rest.size() + kChunkBytes);
    auto larger = std::make_unique_for_overwrite<char[]>(capacity + kSlackBytes);
    std::memcpy(larger.get(), rest.data(), rest.size());
    long_record_ = std::move(larger);
    long_record_capacity_ = capacity;
  } else if (rest.data() != long_record_.get()) {
    std::memmove(long_record_.get(), rest.data(), rest.size());
  }
  return long_record_.get();
}

void DecodeAhead::Decode(Chunk& chunk) {
  try {
    chunk.size = source_->Read({chunk.text(), kChunkBytes});
  } catch (...) {
    chunk.thrown = std::current_exception();
  }
  chunk.raw_bytes = source_->raw_bytes();
}

// Appends the next chunk to held_.
void DecodeAhead::TakeChunk() {
  DCHECK(held_.empty() || !held_.back().is_last()) << "no further chunk will arrive";
  // A file that ends within its first chunk is not worth a thread.
  const bool has_more = !held_.empty() && held_.back().size == kChunkBytes;
  if (!HasIdleSlot()) {
    StopThread();
  } else if (!thread_ && may_start_thread_ && has_more) {
    StartThread();
  }
  const MutexLock lock(mutex_);
  if (!thread_ && ready_.empty()) {
    if (free_.empty()) free_.emplace_back();
    Decode(free_.front());
    ready_.splice(ready_.end(), free_, free_.begin());
  }
  while (ready_.empty()) changed_.Wait(mutex_);
  held_.splice(held_.end(), ready_, ready_.begin());
}

void DecodeAhead::StartThread() {
  DCHECK(!thread_.has_value());
  {
    const MutexLock lock(mutex_);
    if (!ready_.empty() && ready_.back().is_last()) return;
    while (held_.size() + ready_.size() + free_.size() < kDecodedChunks) free_.emplace_back();
    stopping_ = false;
  }
  const auto run = [](void* self) -> void* {
    ::pthread_setname_np(::pthread_self(), "mr-decompress");
    static_cast<DecodeAhead*>(self)->RunThread();
    return nullptr;
  };
  thread_ = StartHelperThread(run, this);
  may_start_thread_ = thread_.has_value();
}

// The thread finishes its chunk first.
void DecodeAhead::StopThread() {
  if (!thread_) return;
  const pthread_t thread = *thread_;
  thread_.reset();
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  changed_.NotifyAll();
  ::pthread_join(thread, nullptr);
}

void DecodeAhead::RunThread() {
  for (bool is_last = false; !is_last;) {
    std::list<Chunk> own;
    {
      const MutexLock lock(mutex_);
      while (free_.empty() && !stopping_) changed_.Wait(mutex_);
      if (stopping_) return;
      own.splice(own.end(), free_, free_.begin());
    }
    Decode(own.front());
    is_last = own.front().is_last();
    {
      const MutexLock lock(mutex_);
      ready_.splice(ready_.end(), own);
    }
    changed_.NotifyAll();
  }
}

}  // namespace mr::worker
