// Finds declared columns in rows of JSON or CSV, with the scanners of the SDK.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "worker/table/schema.h"

namespace mr::table {

// The members of mr_records that describe a CSV file.
struct CsvLayout {
  std::string_view head;
  char separator = ',';
  bool exact_width = false;
};

// One thread.
class TextColumns {
 public:
  // `declared` has passed CheckDeclarable().
  static std::unique_ptr<TextColumns> ForJson(const Column& declared);
  // Errors: those of MatchColumns(), if the head lacks a column or CSV cannot hold its type.
  static Result<std::unique_ptr<TextColumns>> ForCsv(const Column& declared,
                                                     const CsvLayout& layout,
                                                     std::string_view path);
  virtual ~TextColumns() = default;

  // `lines` are records of a RecordReader, without a CSV file's head. Returns a row for each, valid
  // until the next call. Sets `bad` to the rows whose values have no meaning, in ascending order.
  virtual const ArrowArray& Parse(std::span<const mr_bytes> lines, std::vector<BadRow>& bad) = 0;
};

// The columns that a sample of a file's rows shows, in the order of their first appearance.
// Malformed rows are ignored. `csv` is null for JSON lines. A column with only nulls is
// Kind::kNull, and one with several kinds of JSON values is Kind::kOther.
Column InferColumns(std::span<const mr_bytes> lines, const CsvLayout* csv);

// MatchColumns() for a text file, of which `lines` are a sample. A column has the declared type if
// any of its values does, because the others are just bad rows. In CSV, the head decides which
// columns there are; in JSON lines, a sample without rows matches everything.
Result<std::vector<std::string>> MatchTextColumns(const Column& declared,
                                                  std::span<const mr_bytes> lines,
                                                  const CsvLayout* csv, std::string_view path);

}  // namespace mr::table
