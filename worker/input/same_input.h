// Whether an input file is the one that mrsubmit saw.
#pragma once

#include <cstdint>

#include "common/io/env.h"
#include "common/wire/job.h"

namespace mr::worker {

// Checks that the file still has the size and time that were submitted. Does nothing if
// file.mtime_ns is 0. `when`: "while it was read". Errors: kInvalidArgument.
Status CheckUnchanged(const wire::InputFile& file, const FileStat& found, std::string_view when);
// The same for the state that an open file has now. Call it after reading. Errors: also kIo.
Status CheckStillUnchanged(const ReadableFile& opened, const wire::InputFile& file);

// The same for a file that is about to be read, and that its ends have the bytes that mrsubmit saw.
// `may_grow`: data may have been appended since. Returns how many bytes to read. Errors: also those
// of ReadAt().
Result<uint64_t> CheckSameInput(const wire::InputFile& file, const ReadableFile& opened,
                                const FileStat& found, bool may_grow);

// Where the records of a split of a growing file end (--growing-inputs).
struct GrowingEnd {
  uint64_t offset = 0;
  // Data has been appended since the submission, so the last record, which had no end at that time,
  // was half written. It lies behind `offset`.
  bool leaves_out_last = false;
  // The last record has no end. It is complete, unless data is appended before it was read.
  bool is_open = false;
};
// `end`: of the split, or of the whole file. Errors: those of Env::OpenForRead() and
// CheckSameInput().
Result<GrowingEnd> FindGrowingEnd(Env& env, const wire::Split& split, uint64_t end,
                                  const wire::ReadingConfig& reading);

}  // namespace mr::worker
