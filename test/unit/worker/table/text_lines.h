// Records for the tests of worker/table/text.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "common/abi/mr_abi.h"

namespace mr::table {

// Each line has its own allocation, so that a sanitizer sees a read beyond its 16 bytes of slack.
// Those look like the rest of a line.
class TextLines {
 public:
  explicit TextLines(const std::vector<std::string>& lines) {
    for (const std::string& line : lines) {
      char* const copy = copies_.emplace_back(std::make_unique<char[]>(line.size() + 16)).get();
      std::string_view(R"(77"},"x":"7777"})").copy(copy + line.size(), 16);
      records_.push_back({copy, line.copy(copy, line.size())});
    }
  }
  std::span<const mr_bytes> get() const { return records_; }

 private:
  std::vector<std::unique_ptr<char[]>> copies_;
  std::vector<mr_bytes> records_;
};

}  // namespace mr::table
