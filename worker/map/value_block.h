// The values of one key that wait for the plugin's combine(): each is a uint32 size and its bytes.
#pragma once

#include <cstdint>
#include <string_view>

#include "worker/run/short_bytes.h"
#include "worker/run/step.h"

namespace mr::worker {

inline size_t BytesInBlock(std::string_view value) { return sizeof(uint32_t) + value.size(); }

inline void PutInBlock(char* to, std::string_view value) {
  StoreLittle(to, static_cast<uint32_t>(value.size()));
  if (value.size() > kShortBytes && value.size() <= 2 * kShortBytes) {  // a struct of a few sums
    CopyBothEnds<kShortBytes>(to + sizeof(uint32_t), value.data(), value.size());
  } else {
    CopyBytes(to + sizeof(uint32_t), value.data(), value.size());
  }
}

// Removes the first value from `block`, which must not be empty.
inline std::string_view TakeFromBlock(std::string_view& block) {
  const std::string_view value(block.data() + sizeof(uint32_t), LoadLittle<uint32_t>(block.data()));
  block.remove_prefix(BytesInBlock(value));
  return value;
}

// A block as a stream of records.
class BlockSource {
 public:
  BlockSource(std::string_view key, std::string_view block) : key_(key), rest_(block) {}
  Step Next() {
    if (rest_.empty()) return Step::kEnd;
    value_ = TakeFromBlock(rest_);
    return Step::kRecord;
  }
  static bool repeats() { return true; }  // see Merger
  std::string_view key() const { return key_; }
  std::string_view value() const { return value_; }

 private:
  std::string_view key_;
  std::string_view rest_;
  std::string_view value_;
};

}  // namespace mr::worker
