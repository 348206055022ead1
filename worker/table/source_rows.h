// The unconverted rows of an input file, for a job that keeps some of them (mr_sink.keep).
#pragma once

#include <span>
#include <string_view>

#include "common/abi/mr_abi.h"
#include "common/wire/formats.h"

namespace mr::table {

struct CsvLayout;

using wire::FileFormat;
using wire::HasTextRows;

// The same for all rows of a file. Valid as long as its reader.
struct SourceFile {
  FileFormat format = FileFormat::kJsonLines;
  const ArrowSchema* schema = nullptr;  // unless HasTextRows(): all columns, with their metadata
  std::string_view head;                // kCsv: the row that names the columns, with its line end
  const CsvLayout* csv = nullptr;       // kCsv
};

// The rows of the current call of map().
struct SourceRows {
  const ArrowArray* batch = nullptr;  // unless HasTextRows(): in SourceFile::schema
  // If HasTextRows(): the rows without their line ends. Unless a row ends the file, its line end
  // follows it in memory.
  std::span<const mr_bytes> lines;
  // The end of the file's bytes in the buffer of `lines`, at or after the last row's line end.
  const char* text_end = nullptr;
};

}  // namespace mr::table
