// The reader of each input format. RecordReader::Open() and TableReader::Open() choose among them.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "worker/input/input_buffer.h"
#include "worker/input/table_reader.h"

namespace mr::worker {

// A reader returns the records that have their first byte in [begin, end) of the (decompressed)
// file. The length of a compressed file is unknown, so its end is kToTheEnd.
struct RecordRange {
  uint64_t begin = 0;
  uint64_t end = 0;
};

// The argument of a RecordOpener, which takes the buffer. Valid only during the call.
struct RecordInput {
  // Starts at range.begin if a record certainly begins there. Otherwise, it starts earlier, by the
  // bytes that tell whether one does: the longest of RecordEnds().
  std::unique_ptr<InputBuffer> buffer;
  RecordRange range;
  uint64_t split_bytes;  // may be only a part of what is read
  uint32_t header;       // records to leave out, or lines for blocks; they may end behind the range
  const wire::JobConfig& config;
  char separator;          // of CSV
  wire::RowBounds bounds;  // of GuessRowBounds(), or zeros; the reader sets `next` if it is unknown
};
using RecordOpener = std::unique_ptr<RecordReader>(RecordInput& input);
RecordOpener OpenLines, OpenBlocks, OpenWhole, OpenFixed, OpenCsv, OpenDelimited, OpenStanzas;
// In the order of wire::InputFormat. Null for kFile and kRows, which have no records.
inline constexpr std::array<RecordOpener*, wire::kInputFormatCount> kRecordOpeners = {
    OpenLines,     OpenBlocks,  OpenWhole, OpenFixed, OpenCsv,
    OpenDelimited, OpenStanzas, nullptr,   nullptr};

using TableOpener = Result<std::unique_ptr<TableReader>>(const TableInput& input);
TableOpener OpenParquetRows;  // returns null if the file does not begin like Parquet
TableOpener OpenTextRows, OpenWarcRows, OpenFileRows;
// In the order of wire::FileFormat.
inline constexpr std::array kTableOpeners = {OpenParquetRows, OpenTextRows, OpenTextRows,
                                             OpenWarcRows, OpenFileRows};
static_assert(kTableOpeners.size() == wire::kTableFormats.size());

// Returns `first` and `next_guess` for a split of an uncompressed CSV file. A guess depends only on
// the file and the place of the cut. Errors: those of OpenByteSource() and of reading.
Result<wire::RowBounds> GuessRowBounds(Env& env, const wire::Split& split, char separator,
                                       CheckInput check);

// For Batch::input_bytes: the bytes consumed of the range, or the compressed bytes read.
uint64_t ConsumedBytes(InputBuffer& buffer, RecordRange range);

// Whether OpenParquetRows() has kept the footer of this file in a store.
bool HasCachedFooter(const std::string& path);

inline bool MayBeUncompressed(const wire::InputFile& file) {
  return file.compression == wire::Compression::kNone ||
         file.compression == wire::Compression::kAuto;
}

// The first kContentHeadBytes of a file after decompression. Errors: those of reading it.
Result<std::string> ReadContentHead(Env& env, const wire::InputFile& file);

// Reads ReadingConfig::column of `table` in the format kLines or kBlocks (record_reader.h). Errors:
// those of TableReader::Select().
Result<std::unique_ptr<RecordReader>> MakeColumnReader(std::unique_ptr<TableReader> table,
                                                       const wire::JobConfig& config);

}  // namespace mr::worker
