// Sorts byte strings in a bounded amount of memory, and spills to a scratch file.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace corpus {

class ExternalSort {
 public:
  // The file is created only if the records exceed the budget.
  ExternalSort(std::string path, std::uint64_t budget_bytes)
      : path_(std::move(path)), budget_bytes_(budget_bytes) {}

  void Add(std::string_view record) {
    if (chunks_.empty() || chunks_.back().capacity() - chunks_.back().size() < record.size()) {
      chunks_.emplace_back().reserve(
          std::max<std::uint64_t>(record.size(), std::min(budget_bytes_ / 16, kChunkBytesMax)));
      bytes_ += chunks_.back().capacity();
    }
    std::vector<char>& chunk = chunks_.back();
    records_.push_back({0, {chunk.data() + chunk.size(), record.size()}});
    chunk.insert(chunk.end(), record.begin(), record.end());
    bytes_ += kRecordOverheadBytes;
    if (bytes_ > budget_bytes_) WriteRun();
  }

  // Calls take(std::string_view) for each record, in order. Call it once.
  template <class Take>
  void Drain(Take take) {
    if (runs_.empty()) {
      ForEachSorted(take);
      return;
    }
    if (!records_.empty()) WriteRun();
    std::vector<Run*> heap;
    heap.reserve(runs_.size());
    for (Run& run : runs_) {
      if (Advance(run)) heap.push_back(&run);
    }
    const auto is_later = [](const Run* a, const Run* b) { return a->record > b->record; };
    std::make_heap(heap.begin(), heap.end(), is_later);
    while (!heap.empty()) {
      std::pop_heap(heap.begin(), heap.end(), is_later);
      take(heap.back()->record);
      if (Advance(*heap.back())) {
        std::push_heap(heap.begin(), heap.end(), is_later);
      } else {
        heap.pop_back();
      }
    }
  }

 private:
  struct Record {
    std::uint64_t digit;  // the eight bytes that Sort() currently compares
    std::string_view bytes;
  };

  // While records_ grows, its old and new buffers exist together.
  static constexpr std::uint64_t kRecordOverheadBytes = 3 * sizeof(Record);
  static constexpr std::uint64_t kChunkBytesMax = 64 << 10;
  static constexpr std::uint64_t kReadBytesMax = 64 << 10;
  using Length = std::uint64_t;  // precedes each record in the file

  // Sorted records in the file.
  struct Run {
    std::uint64_t next = 0, end = 0;  // the unread range of the file
    std::string buffer = {};
    std::size_t used = 0;          // bytes of the buffer that were consumed
    std::string_view record = {};  // the current one, in the buffer
  };

  // The records share their first `depth` bytes. Comparing them as strings would reread long common
  // prefixes, such as paths, so they are sorted by the eight bytes after their common prefix.
  static void Sort(std::span<Record> records, std::size_t depth, int levels_left) {
    constexpr std::size_t kFewRecords = 8;
    if (records.size() <= kFewRecords || levels_left == 0) {
      std::ranges::sort(records, {}, &Record::bytes);
      return;
    }
    std::string_view common = records.front().bytes.substr(depth);
    for (const Record& record : records) {
      const std::string_view rest = record.bytes.substr(depth);
      if (rest.starts_with(common)) continue;
      common = {common.begin(), std::ranges::mismatch(common, rest).in1};
    }
    depth += common.size();
    for (Record& record : records) {
      const std::string_view next = record.bytes.substr(depth, sizeof record.digit);
      record.digit = 0;
      for (std::size_t i = 0; i < next.size(); ++i)
        record.digit |= std::uint64_t{static_cast<unsigned char>(next[i])} << (56 - 8 * i);
    }
    std::ranges::sort(records, {}, &Record::digit);
    for (auto begin = records.begin(); begin != records.end();) {
      const std::uint64_t digit = begin->digit;
      const auto end = std::find_if(begin, records.end(),
                                    [digit](const Record& other) { return other.digit != digit; });
      if (end - begin > 1) Sort({begin, end}, depth, levels_left - 1);
      begin = end;
    }
  }

  // Calls take(std::string_view) for each record in memory, in order.
  template <class Take>
  void ForEachSorted(Take take) {
    constexpr int kLevelsMax = 8;  // also ends the recursion for equal records
    constexpr std::size_t kAhead = 8;
    Sort(records_, 0, kLevelsMax);
    for (std::size_t i = 0; i < records_.size(); ++i) {
      const std::string_view ahead = records_[std::min(i + kAhead, records_.size() - 1)].bytes;
      for (std::size_t at = 0; at < std::min<std::size_t>(ahead.size(), 256); at += 64)
        __builtin_prefetch(ahead.data() + at);
      take(records_[i].bytes);
    }
  }

  void WriteRun() {
    if (!file_.is_open())
      file_.open(path_, std::ios::in | std::ios::out | std::ios::binary | std::ios::trunc);
    const std::uint64_t begin = runs_.empty() ? 0 : runs_.back().end;
    Run run{begin, begin};
    ForEachSorted([&](std::string_view record) {
      const Length length = record.size();
      file_.write(reinterpret_cast<const char*>(&length), sizeof length);
      file_.write(record.data(), static_cast<std::streamsize>(length));
      run.end += sizeof length + length;
    });
    if (!file_.flush()) throw std::runtime_error("cannot write " + path_ + "; is the disk full?");
    runs_.push_back(std::move(run));
    records_.clear();
    chunks_.clear();
    bytes_ = 0;
  }

  // False at the end of the run.
  bool Advance(Run& run) {
    if (run.used == run.buffer.size() && run.next == run.end) return false;
    Length length = 0;
    std::memcpy(&length, Read(run, sizeof length).data(), sizeof length);
    run.record = Read(run, length);
    return true;
  }

  std::string_view Read(Run& run, std::uint64_t bytes) {
    if (run.buffer.size() - run.used < bytes) {
      run.buffer.erase(0, std::exchange(run.used, 0));
      const std::size_t kept = run.buffer.size();
      const std::uint64_t share = std::min(budget_bytes_ / 2 / runs_.size(), kReadBytesMax);
      const std::uint64_t more = std::min(std::max(bytes, share), run.end - run.next);
      run.buffer.resize(kept + more);
      file_.seekg(static_cast<std::streamoff>(run.next));
      if (!file_.read(run.buffer.data() + kept, static_cast<std::streamsize>(more)))
        throw std::runtime_error("cannot read " + path_);
      run.next += more;
    }
    run.used += bytes;
    return std::string_view(run.buffer).substr(run.used - bytes, bytes);
  }

  const std::string path_;
  const std::uint64_t budget_bytes_;
  std::vector<std::vector<char>> chunks_;  // hold the bytes of the records, and never grow
  std::vector<Record> records_;
  std::uint64_t bytes_ = 0;
  std::fstream file_;
  std::vector<Run> runs_;
};

}  // namespace corpus
