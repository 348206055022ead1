// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// An external merge sort of one group's values, for quantiles, distinct counts and histograms.
#pragma once

#include <algorithm>
#include <cerrno>
#include <cstdio>  // the names in <unistd.h> could clash with a plugin's own
#include <cstring>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <mr/task.hpp>

namespace mr::detail {

// Resets the task's timeout. A message would stay on display after the group has ended.
inline void ReportProgress() {
  if (current_task != nullptr) current_task->status("");
}

// The memory for the values of a group, beyond which they go to the scratch directory.
inline std::size_t GroupMemoryBytes() {
  if (current_task == nullptr || current_task->scratch_dir.empty()) return SIZE_MAX;
  return current_task->memory_budget() / 8;
}

// Like std::partition, but without a branch that depends on the values.
template <class T>
T* PartitionBranchless(T* first, T* last, auto goes_first) {
  for (T* next = first; next != last; ++next) {
    const bool advances = goes_first(*next);
    std::swap(*first, *next);
    first += advances;
  }
  return first;
}

// A quicksort of [first, last) that completes only the positions [from, to).
template <class T>
void SortPositions(T* first, T* last, const T* from, const T* to, auto less, int depth_left = 64) {
  constexpr std::ptrdiff_t kLong = 1 << 16;
  constexpr std::ptrdiff_t kShort = std::is_trivially_copyable_v<T> ? 8 : kLong;
  while (first < to && from < last) {
    const std::ptrdiff_t size = last - first;
    if (size <= kShort || --depth_left == 0) return std::sort(first, last, less);
    if (size > kLong) ReportProgress();
    const T a = first[size / 5], b = first[size / 2], c = last[-size / 7];
    const T pivot = std::max(std::min(a, b, less), std::min(std::max(a, b, less), c, less), less);
    T* rest = PartitionBranchless(first, last, [&](const T& v) { return less(v, pivot); });
    SortPositions(first, rest, from, to, less, depth_left);
    if (rest - first < size / 8)  // many values may equal the pivot
      rest = PartitionBranchless(rest, last, [&](const T& v) { return !less(pivot, v); });
    first = rest;
  }
}

// An unlinked file of sorted runs in the current task's scratch directory. Each run is followed by
// the offset of its start, so runs need no index in memory. All writes must precede all reads.
class SpillFile {
 public:
  static constexpr std::size_t kBlockBytes = 8 << 10;

  SpillFile() {
    const std::string path = Joined({current_task->scratch_dir, "/values-",
                                     std::to_string(reinterpret_cast<std::uintptr_t>(this))});
    file_.reset(std::fopen(path.c_str(), "w+xe"));
    if (!file_ || std::remove(path.c_str()) != 0) Fail("create");
    std::setvbuf(file_.get(), nullptr, _IONBF, 0);
  }
  std::uint64_t size() const { return size_; }

  void Put(const auto& value) { Append(View(reinterpret_cast<const char*>(&value), sizeof value)); }
  void Put(const std::string& text) {
    Put(text.size());
    Append(text);
  }
  void EndRun() {
    Put(run_start_);
    Flush();
    run_start_ = size_;
  }

  // Reads the values between two offsets.
  class Reader {
   public:
    Reader(SpillFile& file, std::uint64_t start, std::uint64_t end)
        : file_(&file), next_(start), end_(end) {}
    bool done() const { return next_ == end_ && used_ == block_.size(); }
    void Get(auto& value) { std::memcpy(&value, Take(sizeof value), sizeof value); }
    void Get(std::string& text) {
      std::size_t size = 0;
      Get(size);
      text.assign(Take(size), size);
    }

   private:
    const char* Take(std::size_t size) {
      if (block_.size() - used_ < size) {
        next_ -= block_.size() - std::exchange(used_, 0);
        block_.resize(std::min<std::uint64_t>(std::max(size, kBlockBytes), end_ - next_));
        file_->Read(next_, block_.data(), block_.size());
        next_ += block_.size();
      }
      return block_.data() + std::exchange(used_, used_ + size);
    }

    SpillFile* file_;
    std::uint64_t next_, end_;
    std::string block_;
    std::size_t used_ = 0;
  };
  // Returns the last run, and reduces size() to its start.
  Reader PopRun() {
    const std::uint64_t end = size_ - sizeof size_;
    Read(end, &size_, sizeof size_);
    return {*this, size_, end};
  }
  void Read(std::uint64_t offset, void* to, std::size_t size) {
    errno = EIO;  // if the file is too short
    if (::fseeko(file_.get(), static_cast<off_t>(offset), SEEK_SET) != 0) Fail("read");
    if (std::fread(to, 1, size, file_.get()) != size) Fail("read");
    ReportProgress();
  }

 private:
  void Append(View bytes) {
    if (block_.size() + bytes.size() > kBlockBytes) Flush();
    block_ += bytes;
  }
  void Flush() {
    if (std::fwrite(block_.data(), 1, block_.size(), file_.get()) != block_.size()) Fail("write");
    size_ += block_.size();
    block_.clear();
    ReportProgress();
  }
  // After any exception other than Fatal, --skip-bad-records could leave out the group.
  [[noreturn, gnu::cold]] static void Fail(View verb) {
    const View reason = std::strerror(errno);
    throw Fatal(Joined({"cannot ", verb, " a spill file for the values of a group in ",
                        current_task->scratch_dir, ": ", reason,
                        "; make room in the scratch directory, or raise --task-memory"}));
  }

  struct Close {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };
  std::unique_ptr<std::FILE, Close> file_;
  std::string block_;
  std::uint64_t size_ = 0, run_start_ = 0;
};

// The values of one group. T is std::string or trivially copyable. Without a scratch directory, as
// in mr::test, all values stay in memory. Add() must not follow a call that reads the values.
template <class T, class Less, bool kDropsRepeats>
class SortedValues {
 public:
  SortedValues() {}  // not defaulted, so that inline_ is not filled with zeros
  SortedValues(const SortedValues&) = delete;
  SortedValues& operator=(const SortedValues&) = delete;

  // `holders`: how many SortedValues the group has.
  void ShareMemoryAmong(std::size_t holders) { holders_ = holders; }

  void Add(const T& value) {
    if (size_ == capacity_ || (kIsText && text_bytes_ > limit_bytes_)) [[unlikely]]
      MakeRoom();
    data_[size_++] = value;
    if constexpr (kIsText) text_bytes_ += HeapBytes(data_[size_ - 1]);
  }
  // The values at the positions `low` and `high` of the sorted order, where low <= high.
  std::pair<T, T> At(std::uint64_t low, std::uint64_t high) {
    static_assert(!kIsText && !kDropsRepeats);
    if (!file_) {
      SortPositions(data_, data_ + size_, data_ + low, data_ + high + 1, Less());
      return {data_[low], data_[high]};
    }
    MergeDownTo(1);
    std::pair<T, T> values;
    file_->Read(low * sizeof(T), &values.first, sizeof(T));
    file_->Read(high * sizeof(T), &values.second, sizeof(T));
    return values;
  }
  std::uint64_t CountDistinct() {
    static_assert(kDropsRepeats);
    std::uint64_t count = 0;
    Each([&count](const T&) { ++count; });
    return count;
  }
  // Calls put(value) in order. Call it only once.
  void Each(auto put) {
    if (!file_) return (void)std::for_each_n(data_, Sort(), put);
    MergeDownTo(FanIn());
    MergeLastRuns(runs_, put);
  }

 private:
  static constexpr bool kIsText = std::is_same_v<T, std::string>;
  static constexpr std::size_t kBatch = 1024;
  static constexpr std::size_t kInline = std::is_arithmetic_v<T> ? kBatch : 4;

  static std::size_t HeapBytes(const std::string& text) { return text.capacity() + 16; }

  // Each holder's share has equal parts for the array, for the bytes of any strings, and for the
  // previous array or the buffers of a merge.
  std::size_t LimitBytes() const {
    return std::max(GroupMemoryBytes() / holders_ / (kIsText ? 3 : 2), SpillFile::kBlockBytes);
  }
  std::size_t FanIn() const {
    return std::clamp<std::size_t>(limit_bytes_ / (SpillFile::kBlockBytes + 2 * longest_), 2, 64);
  }

  [[gnu::noinline]] void MakeRoom() {
    limit_bytes_ = LimitBytes();
    const std::size_t larger = std::min(2 * capacity_, limit_bytes_ / sizeof(T));
    const bool is_full = larger <= capacity_ || text_bytes_ > limit_bytes_;
    if (is_full || (kDropsRepeats && size_ >= kBatch)) Sort();
    if (is_full) {
      if (size_ > capacity_ / 2 || text_bytes_ > limit_bytes_ / 2) WriteRun();
    } else if (size_ > capacity_ / 4) {
      std::unique_ptr<T[]> array(new T[larger]);
      std::move(data_, data_ + size_, array.get());
      heap_ = std::move(array);
      data_ = heap_.get();
      capacity_ = larger;
    }
  }
  // Returns the number of values that remain in memory.
  std::size_t Sort() {
    SortPositions(data_, data_ + size_, data_, data_ + size_, Less());
    if constexpr (kDropsRepeats) {
      const auto is_repeat = [](const T& a, const T& b) {
        return kIsText ? a == b : !Less()(a, b);
      };
      Truncate(static_cast<std::size_t>(std::unique(data_, data_ + size_, is_repeat) - data_));
    }
    return size_;
  }
  void Truncate(std::size_t size) {
    if constexpr (kIsText) {
      for (std::size_t i = size; i < size_; ++i) std::string().swap(data_[i]);
      text_bytes_ = 0;
      for (std::size_t i = 0; i < size; ++i) text_bytes_ += HeapBytes(data_[i]);
    }
    size_ = size;
  }
  void WriteRun() {
    if (!file_) file_ = std::make_unique<SpillFile>();
    for (std::size_t i = 0; i < size_; ++i) {
      if constexpr (kIsText) longest_ = std::max(longest_, data_[i].size());
      file_->Put(data_[i]);
    }
    file_->EndRun();
    ++runs_;
    Truncate(0);
  }

  [[gnu::noinline]] void MergeDownTo(std::size_t runs_max) {
    if (Sort() > 0) WriteRun();
    while (runs_ > runs_max) {
      auto merged = std::make_unique<SpillFile>();
      for (runs_ = 0; file_->size() > 0; ++runs_) {
        MergeLastRuns(FanIn(), [&merged](const T& value) { merged->Put(value); });
        merged->EndRun();
      }
      file_ = std::move(merged);
    }
  }
  // Pops up to `count` runs, and calls put(value) in order.
  void MergeLastRuns(std::size_t count, auto put) {
    using Head = std::pair<T, std::size_t>;  // the next value of a run, and the run's index
    const auto is_later = [](const Head& a, const Head& b) { return Less()(b.first, a.first); };
    std::vector<SpillFile::Reader> runs;
    std::vector<Head> heads;
    for (std::size_t i = 0; i < count && file_->size() > 0; ++i)
      runs.emplace_back(file_->PopRun()).Get(heads.emplace_back(T(), i).first);
    std::make_heap(heads.begin(), heads.end(), is_later);
    while (!heads.empty()) {
      std::pop_heap(heads.begin(), heads.end(), is_later);
      auto& [value, run] = heads.back();
      // No run has repeats of its own, so a repeat can only be the head of another run.
      if (!kDropsRepeats || heads.size() == 1 || Less()(value, heads[0].first)) put(value);
      if (runs[run].done()) {
        heads.pop_back();
      } else {
        runs[run].Get(value);
        std::push_heap(heads.begin(), heads.end(), is_later);
      }
    }
  }

  T inline_[kInline];  // a small group needs no allocation
  std::unique_ptr<T[]> heap_;
  T* data_ = inline_;
  std::size_t size_ = 0, capacity_ = kInline, holders_ = 1;
  std::size_t limit_bytes_ = SpillFile::kBlockBytes;  // until the first MakeRoom()
  std::size_t text_bytes_ = 0;                        // of the strings in memory
  std::size_t longest_ = 0;                           // of the strings in file_
  std::unique_ptr<SpillFile> file_;
  std::size_t runs_ = 0;
};

}  // namespace mr::detail
