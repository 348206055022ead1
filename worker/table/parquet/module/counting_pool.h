// The memory of one reader or writer.
#pragma once

#include <arrow/memory_pool.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "worker/table/parquet/module/problem.h"

namespace mr::parquet_module {

// Takes memory from malloc, up to a limit. Keeps a few freed blocks for the next pages, because
// malloc would return them to the kernel, and faulting them in again costs as much as decoding
// them. Not thread-safe.
class CountingPool final : public arrow::MemoryPool {
 public:
  // This many bytes after each block may be read and written, so that short copies need no loop.
  static constexpr int64_t kPaddingBytes = 32;

  // Freed blocks are kept up to `spare_bytes_max`, and only within the limit.
  CountingPool(int64_t limit_bytes, int64_t spare_bytes_max)
      : limit_(limit_bytes), spare_bytes_max_(spare_bytes_max) {}
  CountingPool(const CountingPool&) = delete;
  ~CountingPool() override { TrimSpares(0); }

  // `reclaim` is called while memory is short. It returns whether it has freed any.
  void set_reclaim(std::function<bool()> reclaim) { reclaim_ = std::move(reclaim); }
  int64_t available() const { return limit_ - used_; }
  // Why an allocation has failed since the last call: over the limit, or refused by the system.
  // Arrow rewords such errors on their way up, so their text does not show the cause.
  enum class Refusal { kNone, kLimit, kSystem };
  Refusal TakeRefusal() { return std::exchange(refusal_, Refusal::kNone); }

  // Counts memory that Arrow takes from the heap. Returns false if it does not fit.
  bool Charge(int64_t bytes) {
    while (bytes > available()) {
      if (!reclaim_ || !reclaim_()) return false;
    }
    used_ += bytes;
    TrimSpares(available());
    return true;
  }

  arrow::Status Allocate(int64_t size, int64_t alignment, uint8_t** out) override {
    *out = nullptr;
    return Reallocate(0, size, alignment, out);
  }

  // The byte before a block holds its offset from the pointer that malloc returned. Aligning by
  // hand allows realloc, which grows a large block without a second copy.
  arrow::Status Reallocate(int64_t old_size, int64_t size, int64_t, uint8_t** block) override {
    if (size < 0 || !Charge(size - old_size)) return Refuse(Refusal::kLimit);
    const int64_t capacity = CapacityFor(size);
    if (*block != nullptr && capacity == CapacityFor(old_size)) return arrow::Status::OK();
    const uint8_t old_shift = *block != nullptr ? (*block)[-1] : 0;
    uint8_t* const old_raw = *block - old_shift;
    auto* const raw = static_cast<uint8_t*>(
        old_size == 0 ? Obtain(capacity) : std::realloc(old_raw, capacity + kOverheadBytes));
    if (raw == nullptr) {
      used_ -= size - old_size;
      return Refuse(Refusal::kSystem);
    }
    if (old_size == 0) std::free(old_raw);
    const uint8_t shift = kAlignment - reinterpret_cast<uintptr_t>(raw) % kAlignment;
    if (shift != old_shift) std::memmove(raw + shift, raw + old_shift, std::min(old_size, size));
    raw[shift - 1] = shift;
    *block = raw + shift;
    return arrow::Status::OK();
  }

  void Free(uint8_t* block, int64_t size, int64_t) override {
    if (block == nullptr) return;
    used_ -= size;
    if (size < kLargeBytes || size > spare_bytes_max_) return std::free(block - block[-1]);
    spares_.push_back({block - block[-1], CapacityFor(size)});
    spare_bytes_ += spares_.back().capacity;
    TrimSpares(std::min(spare_bytes_max_, available()));
  }

  int64_t bytes_allocated() const override { return used_; }
  int64_t total_bytes_allocated() const override { return -1; }
  int64_t num_allocations() const override { return -1; }
  std::string backend_name() const override { return "millrace"; }

 private:
  static constexpr int64_t kAlignment = 64;  // the most that Arrow asks for
  static constexpr int64_t kOverheadBytes = kAlignment + kPaddingBytes;
  static constexpr int64_t kLargeBytes = 32 << 10;

  struct Spare {
    void* raw;
    int64_t capacity;
  };

  // Large blocks come in eight sizes for each power of two, so that they can be used again.
  static int64_t CapacityFor(int64_t size) {
    if (size < kLargeBytes) return size;
    const auto step = static_cast<int64_t>(std::bit_floor(static_cast<uint64_t>(size)) / 8);
    return (size + step - 1) / step * step;
  }

  void* Obtain(int64_t capacity) {
    for (size_t i = capacity >= kLargeBytes ? spares_.size() : 0; i-- > 0;) {
      if (spares_[i].capacity != capacity) continue;
      void* const raw = spares_[i].raw;
      spares_.erase(spares_.begin() + static_cast<std::ptrdiff_t>(i));
      spare_bytes_ -= capacity;
      return raw;
    }
    return std::malloc(capacity + kOverheadBytes);
  }

  void TrimSpares(int64_t bytes_max) {
    for (; spare_bytes_ > bytes_max; spares_.erase(spares_.begin())) {
      std::free(spares_.front().raw);
      spare_bytes_ -= spares_.front().capacity;
    }
  }

  arrow::Status Refuse(Refusal refusal) {
    refusal_ = refusal;
    return {arrow::StatusCode::OutOfMemory, "the process is out of memory"};
  }

  const int64_t limit_;
  const int64_t spare_bytes_max_;
  int64_t used_ = 0;
  std::vector<Spare> spares_;  // the oldest first
  int64_t spare_bytes_ = 0;
  Refusal refusal_ = Refusal::kNone;
  std::function<bool()> reclaim_;
};

// An array in a pool, which grows and keeps its content.
template <class T>
class PoolArray {
 public:
  explicit PoolArray(CountingPool& pool) : pool_(pool) {}
  PoolArray(const PoolArray&) = delete;
  ~PoolArray() { Release(); }

  T* data() const { return reinterpret_cast<T*>(block_); }

  // Makes room for `count` elements, and for at most a quarter more. Never returns null.
  T* Reserve(int64_t count) {
    const int64_t bytes = count * static_cast<int64_t>(sizeof(T));
    if (bytes > capacity_ || block_ == nullptr) Grow(std::max(bytes, capacity_ + capacity_ / 4));
    return data();
  }

  // Moves the elements from `begin` up to `end` to the front.
  void Shift(int64_t begin, int64_t end) {
    if (begin < end && block_ != nullptr)
      std::memmove(block_, data() + begin, (end - begin) * sizeof(T));
  }

  void Release() { pool_.Free(std::exchange(block_, nullptr), std::exchange(capacity_, 0), 0); }

 private:
  [[gnu::noinline]] void Grow(int64_t bytes) {
    Check(pool_.Reallocate(capacity_, bytes, 0, &block_));
    capacity_ = bytes;
  }

  CountingPool& pool_;
  uint8_t* block_ = nullptr;
  int64_t capacity_ = 0;
};

}  // namespace mr::parquet_module
