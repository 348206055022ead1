// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Memory that is freed all at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <new>

#include <mr/types.hpp>

namespace mr {

// Memory for decoded strings that cannot be views into the record. Valid until the next record.
class Arena {
 public:
  Arena() = default;
  Arena(Arena&& other) noexcept : last_(other.last_) { other.last_ = nullptr; }
  Arena& operator=(Arena&& other) noexcept {
    if (this == &other) return *this;
    clear();
    last_ = other.last_;
    other.last_ = nullptr;
    return *this;
  }
  ~Arena() { clear(); }

  // Allocates `size` zero bytes and a terminating NUL, aligned for any type.
  [[gnu::noinline]] char* take(std::size_t size) {
    if (size >= PTRDIFF_MAX - sizeof(Block)) throw std::bad_alloc();
    last_ = new (::operator new(sizeof(Block) + size + 1)) Block{last_};
    return static_cast<char*>(std::memset(static_cast<void*>(last_ + 1), 0, size + 1));
  }
  void clear() {
    if (last_ != nullptr) Free();
  }

 private:
  // The header of an allocation. A vector of std::unique_ptr would take far longer to compile.
  struct alignas(std::max_align_t) Block {
    Block* previous;
  };
  [[gnu::noinline]] void Free() noexcept {
    while (Block* const block = last_) {
      last_ = block->previous;
      ::operator delete(block);
    }
  }

  Block* last_ = nullptr;
};

namespace detail {

// The copy is NUL-terminated.
[[gnu::noinline]] inline View CopyTo(Arena& arena, View text) {
  char* const copy = arena.take(text.size());
  if (!text.empty()) std::memcpy(copy, text.data(), text.size());
  return View(copy, text.size());
}

// A buffer that loses its contents when it grows.
class Scratch {
 public:
  char* data() const { return data_; }
  std::size_t size() const { return size_; }
  void Reserve(std::size_t size) {
    if (size <= size_) return;
    size_ = 0;
    arena_.clear();
    data_ = arena_.take(size);
    size_ = size;
  }

 private:
  Arena arena_;
  char* data_ = nullptr;
  std::size_t size_ = 0;
};

}  // namespace detail
}  // namespace mr
