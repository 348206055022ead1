// Records for the tests of worker/table/text.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "common/abi/mr_abi.h"

namespace mr::table {

// Each line has an allocation of exactly its size, so that a sanitizer sees a read beyond it.
class TextLines {
 public:
  explicit TextLines(const std::vector<std::string>& lines) {
    for (const std::string& line : lines) {
      char* const copy = copies_.emplace_back(std::make_unique<char[]>(line.size())).get();
      records_.push_back({copy, line.copy(copy, line.size())});
    }
  }
  std::span<const mr_bytes> get() const { return records_; }

 private:
  std::vector<std::unique_ptr<char[]>> copies_;
  std::vector<mr_bytes> records_;
};

}  // namespace mr::table
