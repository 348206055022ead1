// Sorts byte strings in a bounded amount of memory, with a scratch file for the rest.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <fstream>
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

  void Add(std::string record) {
    bytes_ += record.size() + kRecordOverheadBytes;
    records_.push_back(std::move(record));
    if (bytes_ > budget_bytes_) WriteRun();
  }

  // Calls take(std::string_view) for each record, in order. Call it once.
  template <class Take>
  void Drain(Take take) {
    if (runs_.empty()) {
      std::sort(records_.begin(), records_.end());
      for (const std::string& record : records_) take(record);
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
  static constexpr std::uint64_t kRecordOverheadBytes = 80;  // in the vector and in malloc
  static constexpr std::uint64_t kReadBytesMax = 64 << 10;
  using Length = std::uint64_t;  // precedes each record in the file

  // Sorted records in the file.
  struct Run {
    std::uint64_t next = 0, end = 0;  // what has not been read
    std::string buffer = {};
    std::size_t used = 0;          // bytes of the buffer
    std::string_view record = {};  // the current one, in the buffer
  };

  void WriteRun() {
    if (!file_.is_open())
      file_.open(path_, std::ios::in | std::ios::out | std::ios::binary | std::ios::trunc);
    std::sort(records_.begin(), records_.end());
    const std::uint64_t begin = runs_.empty() ? 0 : runs_.back().end;
    Run run{begin, begin};
    for (const std::string& record : records_) {
      const Length length = record.size();
      file_.write(reinterpret_cast<const char*>(&length), sizeof length);
      file_.write(record.data(), static_cast<std::streamsize>(length));
      run.end += sizeof length + length;
    }
    if (!file_.flush()) throw std::runtime_error("cannot write " + path_ + "; is the disk full?");
    runs_.push_back(std::move(run));
    records_.clear();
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
  std::vector<std::string> records_;
  std::uint64_t bytes_ = 0;
  std::fstream file_;
  std::vector<Run> runs_;
};

}  // namespace corpus
