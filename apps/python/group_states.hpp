// The memory of FoldTable's groups. A group's key and all of its states lie side by side, so a row
// causes the same few cache misses however many aggregates there are.
#pragma once

#include <sys/mman.h>

#include <algorithm>
#include <cassert>
#include <cstdlib>
#include <memory>
#include <new>
#include <string>
#include <type_traits>

namespace python {

class GroupStates {
 public:
  // Gives each group a T, and returns its offset. No group may exist yet.
  template <class T>
  std::size_t Declare(const T& initial) {
    static_assert(std::is_trivially_copyable_v<T> && alignof(T) <= kAlignment);
    assert(count_ == 0);
    const std::size_t offset = RoundUp(initial_.size(), alignof(T));
    initial_.resize(offset);
    initial_.append(reinterpret_cast<const char*>(&initial), sizeof initial);
    stride_ = RoundUp(initial_.size(), kAlignment);
    return offset;
  }

  // Invalidates the results of At().
  void AddGroup() {
    if (bytes() + stride_ > capacity_) Grow();
    initial_.copy(data_.get() + bytes(), initial_.size());
    ++count_;
  }

  template <class T>
  T& At(std::size_t group, std::size_t offset) const {
    return *reinterpret_cast<T*>(data_.get() + group * stride_ + offset);
  }
  const char* AddressOf(std::size_t group) const { return data_.get() + group * stride_; }
  std::size_t count() const { return count_; }
  std::size_t bytes() const { return count_ * stride_; }

 private:
  static constexpr std::size_t kAlignment = 32, kHugePageBytes = 2 << 20;

  struct Free {
    void operator()(char* data) const { std::free(data); }
  };

  static std::size_t RoundUp(std::size_t size, std::size_t unit) { return size + -size % unit; }

  void Grow() {
    const std::size_t alignment = bytes() < kHugePageBytes / 2 ? kAlignment : kHugePageBytes;
    const std::size_t capacity = RoundUp(std::max(2 * bytes(), stride_), alignment);
    std::unique_ptr<char, Free> larger(static_cast<char*>(std::aligned_alloc(alignment, capacity)));
    if (!larger) throw std::bad_alloc();
    if (alignment == kHugePageBytes) ::madvise(larger.get(), capacity, MADV_HUGEPAGE);  // a hint
    std::copy_n(data_.get(), bytes(), larger.get());
    data_ = std::move(larger);
    capacity_ = capacity;
  }

  std::string initial_;  // the bytes of a new group
  std::unique_ptr<char, Free> data_;
  std::size_t stride_ = 0, count_ = 0, capacity_ = 0;
};

}  // namespace python
