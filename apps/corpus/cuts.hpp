// The pieces of text that are to be removed from the documents of one file.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <mr/mr.hpp>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "record_sort.hpp"
#include "report_text.hpp"

namespace corpus {

struct Cut {
  static constexpr std::uint32_t kWhole = UINT32_MAX;  // as `end`: remove the whole document

  std::uint64_t position = 0;        // of the document in its file
  std::uint32_t begin = 0, end = 0;  // bytes of its text
  MR_KEY_FIELDS(position, begin, end)

  std::uint64_t rank() const { return position; }
  std::strong_ordering operator<=>(const Cut&) const = default;
};

// `cuts` are in order, and do not overlap.
inline void CopyUncut(mr::View text, std::span<const Cut> cuts, std::string& rest) {
  rest.clear();
  std::size_t at = 0;
  for (const Cut& cut : cuts) {
    rest += text.substr(at, cut.begin - at);
    at = cut.end;
  }
  rest += text.substr(at);
}

// Gives each document its cuts, in the order of the file.
class FileCuts {
 public:
  // `file` is a result of Escaped(). `first_stage` names the stage that first read the file.
  FileCuts(mr::Task& task, std::string file, std::string first_stage)
      : file_(std::move(file)),
        first_stage_(std::move(first_stage)),
        all_(std::string(task.scratch_dir) + "/cuts", task.memory_budget() / 2) {}

  const std::string& file() const { return file_; }
  void Add(const Cut& cut) { all_.Add(cut); }
  void Sort() { all_.Sort(); }

  // Returns a document's cuts, merged where they touch. The result is valid until the next call.
  std::span<const Cut> Take(std::uint64_t position, mr::View text) {
    taken_.clear();
    for (; next_ < all_.size() && all_[next_].position == position; ++next_) {
      const Cut cut = all_[next_];
      if (cut.end != Cut::kWhole && cut.end > text.size()) RefuseCut("its text is too short");
      if (taken_.empty() || taken_.back().end < cut.begin) {
        taken_.push_back(cut);
      } else {
        taken_.back().end = std::max(taken_.back().end, cut.end);
      }
    }
    return taken_;
  }

  // Call it after the last document.
  void CheckAllTaken() {
    if (next_ != all_.size()) RefuseCut("no document begins there");
  }

  [[noreturn]] void RefuseChange(const std::string& what) const {
    throw mr::Fatal(what + ": the file has changed since the stage " + first_stage_ +
                    " read it, or a task of that stage has failed. Run the pipeline with --force " +
                    first_stage_);
  }

 private:
  [[noreturn]] void RefuseCut(const char* why) {
    RefuseChange(PlaceText(file_, all_[next_].position, std::nullopt) +
                 " is listed for removal, but " + why);
  }

  const std::string file_, first_stage_;
  RecordSort<Cut> all_;
  std::uint64_t next_ = 0;
  std::vector<Cut> taken_;
};

}  // namespace corpus
