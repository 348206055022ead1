// A file descriptor that closes itself, and a pipe made of two.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <utility>

namespace mr {

class Descriptor {
 public:
  explicit Descriptor(int number = -1) : number_(number) {}
  ~Descriptor() { Close(); }
  Descriptor(Descriptor&& other) noexcept : number_(other.Release()) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }

  int get() const { return number_; }
  int Release() { return std::exchange(number_, -1); }
  void Close() {
    if (number_ >= 0) ::close(Release());
  }

 private:
  int number_;  // -1: none
};

struct Pipe {
  // Both ends are closed on exec. Returns false and sets errno on failure.
  [[nodiscard]] bool Open() {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) return false;
    read = Descriptor(ends[0]);
    write = Descriptor(ends[1]);
    return true;
  }

  Descriptor read, write;
};

}  // namespace mr
