// Reads the records of a split in batches.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/abi/mr_abi.h"
#include "common/base/content.h"
#include "common/base/result.h"
#include "common/io/env.h"
#include "common/wire/job.h"

namespace mr {
class ByteSource;
}

namespace mr::table {
struct Column;
struct SourceFile;
}  // namespace mr::table

namespace mr::worker {

// `count` rows of `rows` from `begin`. Borrows its buffers and children.
inline ArrowArray SliceOfRows(ArrowArray rows, size_t begin, size_t count) {
  rows.offset += static_cast<int64_t>(begin);
  rows.length = static_cast<int64_t>(count);
  return rows;
}

// Reads the records of one split, a batch at a time. A record belongs to the split that contains
// its first byte, so none is lost or duplicated, wherever the file is cut. No record is longer than
// 1 GiB. One thread.
//
// Records by format:
//   kLines   a line without "\n" or "\r\n". Empty lines count, the last line needs no line end, and
//            NUL is an ordinary byte.
//   kBlocks  about 256 KiB of whole lines with their line ends. The splits determine where blocks
//            are cut.
//   kWhole   the file, even if it is empty. It belongs to the split that begins at 0.
//   kFixed   record_bytes bytes, counted from the start of the file.
//   kDelimited  the bytes before ReadingConfig::delimiter. The last record needs no delimiter.
//   kStanzas    lines between blank lines, with "\n" between them and none at the end.
//   kLineGroups record_lines lines, joined likewise. A split must begin with a record.
//   kMultiline  lines up to the next one that matches record_start, joined likewise.
//   kCsv     a row with its quotes, without its line end (csv_row.h). A CR ends a row, too.
//            With PlanResults::split_csv, a split begins with Split::first_row, or else with a
// guess
//            that the caller must check (row_bounds). Without it, all rows belong to the split that
//            begins at 0.
//
// OpenForJob() (row_reader.h) also reads tables. With ReadingConfig::column, a record of kLines is
// a value, and one of kBlocks is several values, each with "\n" behind it. Nulls are left out. A
// value's offset is that of its line. In Parquet, it is 2^24 times the first row of its row group,
// plus the bytes of the values before it there, each with a line end.
//
// The first ReadingConfig::skip_header records of a file are left out; for kBlocks, lines. With
// ReadingConfig::growing_inputs, a file may have more data than at submission. Then only the
// records count that had an end at that time.
//
// A UTF-8 byte order mark at the start of a file is not part of the first line, block or row, but
// counts in offsets. The offsets of compressed files refer to the decompressed bytes. If such a
// file is cut, common/wire/file_cuts.h says which lines belong to a split, and what their offsets
// mean.
class RecordReader {
 public:
  virtual ~RecordReader() = default;

  // `config` says how bytes become records; the reader keeps no reference to it.
  //
  // Errors: kNotFound, kPermission, kIo if the file cannot be opened; kInvalidArgument if it has
  // changed since the job was submitted (size or time; not checked if mtime_ns is 0), its size is
  // not a multiple of record_bytes, or it is not a regular file.
  static Result<std::unique_ptr<RecordReader>> Open(Env& env, const wire::Split& split,
                                                    const wire::JobConfig& config);

  struct Batch {
    // In input order, in one buffer that is readable 16 bytes past their end.
    const std::vector<mr_bytes>* records = nullptr;
    uint64_t first_offset = 0;  // of the first record in the (decompressed) file
    uint64_t input_bytes = 0;   // raw bytes of the split consumed so far
    uint64_t left_out = 0;      // records before the first one that a RecordGate held back

    // The rest is for tables (table_reader.h).
    ArrowArray rows = {};  // kRows: for mr_records.batch; a row for each record
    // Not empty: the only record is a bad row, which user code must not get. "column bytes: null"
    std::string_view why_bad = {};
    uint64_t first_row = 0;  // Parquet: the row of the first record, from 1; see RowOf()
    // Null if the records are consecutive rows. Otherwise, these differ as their row numbers do.
    const uint32_t* row_places = nullptr;
    // Parquet, kRows: the same rows as the file has them, and their columns.
    ArrowArray stored = {};
    const table::Column* stored_columns = nullptr;
    uint64_t dictionary_epoch = 0;  // for mr_records
    // Text: where the bytes of the file end in the records' buffer.
    const char* text_end = nullptr;

    uint64_t OffsetOf(size_t index) const {
      return first_offset + static_cast<uint64_t>((*records)[index].data - records->front().data);
    }
    // The number of a record's row in its file, from 1; 0 if rows are not known by number.
    uint64_t RowOf(size_t index) const {
      if (first_row == 0) return 0;
      return first_row + (row_places == nullptr ? index : row_places[index] - row_places[0]);
    }
    // `count` records from `begin`, as a batch whose list of records is `list`.
    Batch Slice(size_t begin, size_t count, std::vector<mr_bytes>& list) const;
    // A record as messages show it: its bytes, or for a row of a Parquet file, that row as JSON.
    std::string TextOf(size_t index) const;
  };
  // Reads the next batch, which is valid until the next call. Returns false at the end of the
  // split. Errors: kIo, kDataLoss (damaged compressed data), kInvalidArgument (torn fixed record or
  // row, record too long, file has shrunk), kUnsupported (compressed data that needs too much
  // memory).
  virtual Result<bool> Next(Batch& batch) = 0;

  // Fails with kInvalidArgument if the file was modified since it was opened. Call it at the end.
  // kUnavailable: the last record of a growing file was read before it was complete; read the split
  // again.
  virtual Status CheckUnchanged(const wire::InputFile& file) const;

  // What CheckData() has found in the file.
  struct Doubt {
    wire::Diagnostic warning;
    std::string cause;        // for the log, where it follows the name of the file
    std::string column = {};  // that has the label of a row of totals
  };
  // Makes the checks that may have to read the file again. Call it after the last Next(), with the
  // arguments with which the reader was opened.
  virtual std::vector<Doubt> CheckData(Env& /*env*/, const wire::Split& /*split*/,
                                       const wire::JobConfig& /*config*/) {
    return {};
  }

  // What ReadingConfig::where has left out.
  struct Unselected {
    uint64_t rows = 0;        // including those of the row groups
    uint64_t row_groups = 0;  // that were not read
    uint64_t bytes = 0;       // of these
  };
  // What the reader has left out so far.
  struct Dropped {
    TextFlaw flaw = TextFlaw::kNone;  // of a text file; only its first split has one
    uint64_t header_records = 0;
    uint64_t unfinished_lines = 0;  // at the end of growing files
    uint64_t empty_rows = 0;
    uint64_t null_rows = 0;    // those of them that may be rows of nulls in a table
    uint64_t null_values = 0;  // of ReadingConfig::column
    uint64_t column_rows = 0;  // all rows that were read for it, whether or not they were left out
    bool is_not_utf8 = false;  // the first rows of the file; they are passed on as they are
    Unselected unselected = {};
    uint64_t deleted_rows = 0;  // by a lake table
    bool is_unmatched = false;  // ReadingConfig::record_start or the delimiter never occurs
  };
  const Dropped& dropped() const { return dropped_; }
  // Complete once Next() has returned false.
  const wire::RowBounds& row_bounds() const { return row_bounds_; }
  // Null unless the reader gives rows of a table.
  virtual const table::SourceFile* source_file() const { return nullptr; }

 protected:
  Dropped dropped_;
  wire::RowBounds row_bounds_;

 private:
  const ByteSource* source_ = nullptr;  // part of the reader; null if it reads nothing
  bool may_grow_ = false;
  // The split has a last record without an end, which is complete unless the file grows.
  bool has_open_end_ = false;
};

// Returns the number (from 1) of the line that contains `offset` of a text file, or 0 if the file
// cannot be read, or the record is in a later split of a compressed file. Only for messages,
// because it reads the file up to `offset`.
uint64_t LineNumberAt(Env& env, const wire::InputFile& file, uint64_t offset);

// Returns up to max_bytes of the (decompressed) file from `offset`, cut at the end of the line;
// empty if the file cannot be read.
std::string ExcerptAt(Env& env, const wire::InputFile& file, uint64_t offset, size_t max_bytes);

// Returns a row of a Parquet file as JSON, or nothing if it cannot be read. `row` counts from 1.
// Reads the row group up to that row.
std::string ParquetRowAt(Env& env, const wire::InputFile& file, uint64_t row);

}  // namespace mr::worker
