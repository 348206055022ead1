// Sorts small records of a fixed size in a bounded amount of memory, and spills to an ExternalSort.
// Unlike that class, it needs no encoding in memory, and its result can be read more than once.
#pragma once

#include <algorithm>
#include <bit>
#include <cassert>
#include <cstdint>
#include <fstream>
#include <mr/mr.hpp>
#include <numeric>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "external_sort.hpp"

namespace corpus {

// A Record has no pointers, and its MR_KEY_FIELDS and operator< give the same order. rank() is its
// first field. Sorting is fastest if ranks are spread evenly, as hashes are.
template <class Record>
class RecordSort {
 public:
  // Files whose names begin with `path` are created only if the records exceed the budget.
  RecordSort(std::string path, std::uint64_t budget_bytes)
      : path_(std::move(path)),
        budget_bytes_(budget_bytes),
        // The vector may be half empty, and Sort() needs a second one.
        held_max_(std::clamp<std::uint64_t>(budget_bytes / 4 / sizeof(Record), 1, UINT32_MAX)) {}

  void Clear() {
    held_.clear();
    size_ = first_held_ = 0;
  }

  void Add(const Record& record) {
    if (held_.size() == held_max_) Spill();
    held_.push_back(record);
    ++size_;
  }

  // Call it after the last Add().
  void Sort() {
    if (overflow_) return SortOnDisk();
    if (std::is_sorted(held_.begin(), held_.end())) return;
    // A counting sort into about one bin for each record leaves little for std::sort to do.
    const auto [least, most] = std::ranges::minmax(held_, {}, &Record::rank);
    const int shift = std::bit_width((most.rank() - least.rank()) / held_.size());
    const auto bin_of = [shift, base = least.rank()](const Record& record) {
      return (record.rank() - base) >> std::min(shift, 63);
    };
    bins_.assign(bin_of(most) + 1, 0);
    for (const Record& record : held_) ++bins_[bin_of(record)];
    std::exclusive_scan(bins_.begin(), bins_.end(), bins_.begin(), std::uint32_t{0});
    spare_.resize(held_.size());
    for (const Record& record : held_) spare_[bins_[bin_of(record)]++] = record;
    held_.swap(spare_);
    std::uint32_t begin = 0;
    for (const std::uint32_t end : bins_) {
      if (end - begin > 1) std::sort(held_.begin() + begin, held_.begin() + end);
      begin = end;
    }
  }

  std::uint64_t size() const { return size_; }
  // Call it after Sort(). Reading backwards is allowed, but may read the file again.
  Record operator[](std::uint64_t index) {
    assert(index < size_);
    if (index - first_held_ >= held_.size()) [[unlikely]]
      ReadFrom(index);
    return held_[index - first_held_];
  }

 private:
  [[gnu::noinline]] void Spill() {
    if (!overflow_) overflow_.emplace(path_ + "-runs", budget_bytes_ / 4);
    for (const Record& record : held_) overflow_->Add(mr::encode(record));
    held_.clear();
  }

  [[gnu::noinline]] void SortOnDisk() {
    Spill();
    file_ = std::fstream(path_, std::ios::in | std::ios::out | std::ios::binary | std::ios::trunc);
    mr::Arena arena;
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): Spill() has made it
    overflow_->Drain([&](mr::View bytes) {
      const auto record = mr::decode<Record>(bytes, arena);
      file_.write(reinterpret_cast<const char*>(&record), sizeof record);
    });
    overflow_.reset();
    if (!file_.flush()) throw std::runtime_error("cannot write " + path_ + "; is the disk full?");
  }

  [[gnu::noinline]] void ReadFrom(std::uint64_t index) {
    constexpr std::uint64_t kRecordsPerRead = 2048;
    first_held_ = index;
    held_.resize(std::min(kRecordsPerRead, size_ - index));
    file_.seekg(static_cast<std::streamoff>(index * sizeof(Record)));
    if (!file_.read(reinterpret_cast<char*>(held_.data()),
                    static_cast<std::streamsize>(held_.size() * sizeof(Record))))
      throw std::runtime_error("cannot read " + path_);
  }

  const std::string path_;
  const std::uint64_t budget_bytes_, held_max_;
  std::vector<Record> held_, spare_;
  std::vector<std::uint32_t> bins_;
  std::uint64_t size_ = 0, first_held_ = 0;
  std::optional<ExternalSort> overflow_;
  std::fstream file_;  // the sorted records, if they have overflowed
};

}  // namespace corpus
