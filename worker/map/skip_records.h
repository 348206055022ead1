// Finds the records of a batch that an attempt must skip (Assignment::skip), and counts and lists
// those that it has left out.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/abi/mr_abi.h"
#include "common/wire/job.h"
#include "worker/input/record_reader.h"
#include "worker/map/held_records.h"

namespace mr::worker {

// A record is identified by its file and its offset there. `bad` must outlive the object. One
// thread.
class SkipRecords {
 public:
  // `limit`: FaultPolicy::skip_bad_records.
  SkipRecords(const std::vector<wire::BadRecord>& bad, uint32_t limit) : bad_(bad), limit_(limit) {}

  // The following batches come from this file, in order.
  void EnterSplit(std::string_view path);
  // Returns the batch index of the first record to skip at or after `begin`, or the batch's size if
  // there is none.
  size_t Next(const RecordReader::Batch& batch, size_t begin);
  // Skips the record that Next() found. `number` is its number in the split.
  void Skip(const RecordReader::Batch& batch, size_t index, uint64_t number);
  // Leaves out a record that is malformed. Returns false if the limit does not allow it.
  bool SkipMalformed(const RecordReader::Batch& batch, size_t index, uint64_t number,
                     std::string_view why);
  // mr_records::hold. `records` begin at the index `begin` of the batch.
  void Hold(const RecordReader::Batch& batch, size_t begin, const mr_records& records,
            size_t count);
  const HeldRecords& held() const { return held_; }
  // Like SkipMalformed, for held()[index].
  bool SkipHeld(size_t index, std::string_view why);
  // Whether the next attempt could skip no further record, although the coordinator may know of
  // fewer than the limit.
  bool is_used_up() const {
    return has_refused_ || (malformed_ > 0 && bad_.size() + malformed_ >= limit_);
  }

  uint64_t count() const { return count_; }  // of all records that were left out
  // The first of them, as many as a report to the coordinator has room for.
  const std::vector<wire::BadRecord>& listed() const { return listed_; }

 private:
  bool AdmitMalformed();
  void Take(wire::BadRecord record, std::string error);

  const std::vector<wire::BadRecord>& bad_;
  const uint32_t limit_;
  size_t malformed_ = 0;
  bool has_refused_ = false;                  // to leave out a malformed record
  std::string path_;                          // of the current split
  std::vector<const wire::BadRecord*> here_;  // bad records of this split's file, by offset
  size_t next_ = 0;  // index in here_ of the first record that is not passed yet
  uint64_t count_ = 0;
  std::vector<wire::BadRecord> listed_;
  size_t listed_bytes_ = 0;
  HeldRecords held_;
};

}  // namespace mr::worker
