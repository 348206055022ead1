// The file formats of tables, one row for each. worker/input/formats.h has their readers.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace mr::wire {

enum class FileFormat : uint8_t { kParquet, kJsonLines, kCsv, kWarc, kWholeFile };

// Decides how a file is split, sampled, prefetched and checked for damage. Except in kText, a row
// exists only as columns, is identified by its number, and is written as Parquet by a filter.
enum class RowLayout : uint8_t {
  kText,     // a row is a line, and the types of the columns are inferred
  kIndexed,  // a footer locates the row groups
  kStream,   // a row can be found only from the previous one, so the first split reads all rows
  kSingle,   // the file is one row
};

struct TableFormat {
  FileFormat format;
  RowLayout layout;
  std::string_view name;   // in JSON
  std::string_view title;  // in messages
  // In lower case; unused entries are empty. Files that are not tables have the weak suffixes too.
  std::array<std::string_view, 2> suffixes = {}, weak_suffixes = {};
  std::string_view magic = {};  // kStream: the first bytes after decompression
};

// In the order of FileFormat.
inline constexpr auto kTableFormats = [] {
  using enum FileFormat;
  using enum RowLayout;
  return std::to_array<TableFormat>({
      {kParquet, kIndexed, "parquet", "Parquet", {".parquet"}},
      {kJsonLines, kText, "jsonl", "JSON lines", {".jsonl", ".ndjson"}, {".json"}},
      {kCsv, kText, "csv", "CSV", {".csv", ".tsv"}},
      {kWarc, kStream, "warc", "WARC", {".warc"}, {".wet", ".wat"}, "WARC/"},
      {kWholeFile, kSingle, "files", "files"},
  });
}();

constexpr const TableFormat& TraitsOf(FileFormat format) {
  return kTableFormats[static_cast<size_t>(format)];
}
constexpr bool HasTextRows(std::optional<FileFormat> format) {
  return format && TraitsOf(*format).layout == RowLayout::kText;
}
constexpr bool IsStream(std::optional<FileFormat> format) {
  return format && TraitsOf(*format).layout == RowLayout::kStream;
}

}  // namespace mr::wire
