// Decompresses a file that cannot be split, on a second thread while the worker has an idle slot.
#pragma once

#include <pthread.h>

#include <atomic>
#include <cstdint>
#include <exception>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "common/base/mutex.h"
#include "common/codec/byte_source.h"

namespace mr::worker {

// Decoders in this process may use a second thread while `*flag` is not 0. Null, the default:
// never. Call it before anything is read.
void WatchIdleSlot(const std::atomic<uint32_t>* flag);

// Reads its source in chunks, which the caller uses in place. The source gets the same calls with
// and without the second thread, so bytes, progress and errors are the same. One thread calls it.
class DecodeAhead final : public ByteSource {
 public:
  // A chunk and the decoder's tables fit in a core's second-level cache.
  static constexpr size_t kChunkBytes = 256u << 10;
  // Space before a chunk for the unfinished last record of the previous chunk.
  static constexpr size_t kHeadroomBytes = 64u << 10;

  explicit DecodeAhead(std::unique_ptr<ByteSource> source) : source_(std::move(source)) {}
  ~DecodeAhead() override { StopThread(); }

  // `rest` is the unused end of the last result. Returns it followed by the next chunk, or alone at
  // the end of the file. The result is valid until the next successful call, and has kSlackBytes
  // (input_buffer.h) after it. Errors: those of ByteSource::Read(), after all earlier chunks.
  Result<std::span<char>> Extend(std::span<char> rest);

  // Must not be mixed with Extend().
  Result<size_t> Read(std::span<char> buffer) override;
  uint64_t raw_bytes() const override {
    return held_.empty() ? source_->raw_bytes() : held_.back().raw_bytes;
  }
  uint64_t raw_size() const override { return source_->raw_size(); }
  const std::string& path() const override { return source_->path(); }
  Result<FileStat> Stat() const override { return source_->Stat(); }

 private:
  struct Chunk {
    Chunk();
    char* text() const { return bytes.get() + kHeadroomBytes; }
    bool is_last() const { return thrown || !size || *size == 0; }

    std::unique_ptr<char[]> bytes;
    Result<size_t> size = size_t{0};
    std::exception_ptr thrown;  // by the source, for instance std::bad_alloc
    uint64_t raw_bytes = 0;     // of the source after this chunk
  };

  void Decode(Chunk& chunk);
  void TakeChunk();
  char* MoveToLongRecord(std::span<char> rest);
  void StartThread();
  void StopThread();
  void RunThread();

  const std::unique_ptr<ByteSource> source_;  // only the second thread reads it while that runs
  std::list<Chunk> held_;                     // the chunks that the caller is using
  std::unique_ptr<char[]> long_record_;       // for a partial record that exceeds the headroom
  size_t long_record_capacity_ = 0;
  std::optional<pthread_t> thread_;
  bool may_start_thread_ = true;  // false once thread creation has failed

  Mutex mutex_;
  CondVar changed_;
  std::list<Chunk> free_ MR_GUARDED_BY(mutex_);  // the most recently used one first
  std::list<Chunk> ready_ MR_GUARDED_BY(mutex_);
  bool stopping_ MR_GUARDED_BY(mutex_) = false;
};

}  // namespace mr::worker
