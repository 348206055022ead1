// One number for each partition of a map output, stored compactly: a report may have dozens of such
// lists of 10,000 numbers, and those of a small map are nearly all zero.
//
// Each number is a varint (LEB128). A zero is followed by how many more zeros come after it. The
// list has this form in memory and in messages, so a short message never needs much memory.
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

namespace mr::wire {

class Sizes {
 public:
  static constexpr size_t kMaxCount = 1u << 16;

  Sizes() = default;
  // At most kMaxCount values.
  Sizes(const std::vector<uint64_t>& values);
  Sizes(std::initializer_list<uint64_t> values) : Sizes(std::vector(values)) {}
  // Empty unless bytes() of some list returns exactly these.
  static std::optional<Sizes> FromBytes(std::string bytes);

  size_t size() const { return count_; }
  std::vector<uint64_t> Values() const;
  const std::string& bytes() const { return bytes_; }

  friend bool operator==(const Sizes&, const Sizes&) = default;

 private:
  std::string bytes_;
  size_t count_ = 0;
};

}  // namespace mr::wire
