// Remembers the records that a job has received but not finished (mr_records::hold), so that a
// later failure can name one.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "common/wire/job.h"
#include "worker/input/record_reader.h"
#include "worker/table/array_copy.h"

namespace mr::worker {

// The record at `index` of a batch from the file `path`. `number` is its number in the split.
wire::BadRecord DescribeRecord(const std::string& path, const RecordReader::Batch& batch,
                               size_t index, uint64_t number);

// One thread.
class HeldRecords {
 public:
  // Adds the records [begin, end) of the batch. `number` is that of the first of them.
  void Add(const std::string& path, const RecordReader::Batch& batch, size_t begin, size_t end,
           uint64_t number);
  void KeepLast(size_t count);

  size_t size() const { return size_; }
  wire::BadRecord operator[](size_t index) const;

 private:
  struct Place {
    uint64_t offset;
    uint64_t row;
  };
  // The records of one Add(). Formatting a row costs more than most jobs spend on it, so rows are
  // copied instead, unless their descriptions are smaller.
  struct Piece {
    size_t size() const { return rows ? places.size() : described.size(); }

    std::vector<wire::BadRecord> described;  // with `rows`, only the first record
    std::unique_ptr<table::ArrayCopy> rows;
    table::Column columns;
    std::vector<Place> places;
  };

  std::deque<Piece> pieces_;
  size_t dropped_ = 0;  // records at the front of the first piece
  size_t size_ = 0;
};

}  // namespace mr::worker
