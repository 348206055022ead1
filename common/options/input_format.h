// How the files of a job become records, as users and plugins write it: --input-format and
// mr_job_def::input_format. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/wire/job.h"

namespace mr {

// What the engine knows about a format without reading a file. worker/input/formats.h has the
// readers, and common/wire/table_formats.h the file formats behind kRows.
struct InputFormatRow {
  enum class Records : uint8_t {
    kNone,  // one call of map() gets the file
    kBinary,
    kText,  // the content is checked before it is read, and messages give line numbers
  };
  // How the end of a record is found.
  enum class End : uint8_t { kNone, kLineEnd, kBlankLine, kDelimiter, kFixedSize };
  // Which files may be cut into several splits.
  enum class Cuts : uint8_t {
    kNever,
    kPlain,       // uncompressed files
    kCompressed,  // also bgzf and bzip2 files
    kByCount,     // uncompressed files, into SplitConfig::splits_per_file parts
    kGuessed,     // uncompressed files, if PlanResults::split_csv is set
  };

  wire::InputFormat format;
  std::string_view syntax;  // the name, or "name:VALUE"
  Records records;
  End end;
  Cuts cuts;
  wire::InputFormat sampled_as;  // the format whose reader takes samples for the law checks
};
// A format that this version does not know gets a row with an empty syntax.
const InputFormatRow& FormatRow(wire::InputFormat format);

// Sets input_format, record_bytes and delimiter from "lines", "blocks", "csv", "stanzas",
// "delimited:SEP", "whole", "fixed:N", "file", "rows" or "files" (kRows with files_as_rows). SEP
// may contain \0 \t \n \r \\ and \xHH. Errors: kInvalidArgument.
Status ParseInputFormat(std::string_view text, wire::ReadingConfig& reading);
// The reverse. Empty if this version does not know the format.
std::string InputFormatText(const wire::ReadingConfig& reading);

// The byte that ReadingConfig::csv_separator names; 0 if it is empty. Errors: kInvalidArgument.
Result<char> CsvSeparatorOf(const wire::ReadingConfig& reading);

// Checks that the format and the options for it fit together. Errors: kInvalidArgument.
Status CheckInputFormat(const wire::ReadingConfig& reading);

inline bool HasRecords(wire::InputFormat format) {
  return FormatRow(format).records != InputFormatRow::Records::kNone;
}
inline bool IsText(wire::InputFormat format) {
  return FormatRow(format).records == InputFormatRow::Records::kText;
}
// Whether the job gets plain lines, so that --columns and --split-lines apply.
inline bool IsLineFormat(wire::InputFormat format) {
  return format == wire::InputFormat::kLines || format == wire::InputFormat::kBlocks;
}
// The byte sequences that end a record, the usual one first. Empty unless the format is text.
std::vector<std::string> RecordEnds(const wire::ReadingConfig& reading);

// The largest header that --skip-header leaves out of a file that several tasks read.
inline constexpr uint64_t kHeaderBytesMax = 1u << 20;

// Whether this compression lets several splits share a file of this format.
bool IsCuttable(wire::Compression compression, wire::InputFormat format);

// kCsv for a table in CSV, kWhole for one that cannot be cut; otherwise the job's format.
wire::InputFormat FormatOfFile(const wire::ReadingConfig& reading, std::string_view path);

// Whether the job reads CSV or tables, and its options allow PlanResults::split_csv.
bool MaySplitCsv(const wire::JobConfig& config);

// Whether several tasks may each read a part of the file. `has_data_begin`: the end of its header
// is known.
bool CanBeCut(const wire::JobConfig& config, wire::Compression compression, bool has_data_begin);
// The same for a file that may be a table in CSV, which only its name tells.
bool CanBeCut(const wire::JobConfig& config, const wire::InputFile& file);

}  // namespace mr
