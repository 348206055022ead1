// Applies the values that a filter sets (mr_sink.set) to the rows that it keeps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "common/abi/mr_abi.h"
#include "common/base/result.h"
#include "worker/table/schema.h"
#include "worker/table/source_rows.h"

namespace mr::table {

// For one input file. Errors: kInvalidArgument if a value or a column does not fit the file, or if
// the plugin has broken a rule of the ABI. Not thread-safe.
class RowEditor {
 public:
  // `targets`: mr_job_def.set_schema, with the names of ChosenColumns(). The schema of
  // `file` must outlive the editor.
  static Result<std::unique_ptr<RowEditor>> Create(const Column& targets, const SourceFile& file);
  virtual ~RowEditor() = default;

  // The input file with the added columns.
  virtual const SourceFile& file() const = 0;
  virtual uint64_t replaced() const = 0;  // the number of U+FFFD written for invalid UTF-8

  // Forgets the values of the previous call of map().
  virtual void EnterRows(size_t count) = 0;
  virtual Status Set(uint32_t row, uint32_t column, mr_bytes value) = 0;

  // For text. A line has no line end. The result is valid until the next call.
  virtual bool ChangesLine(size_t row) const = 0;
  virtual Result<std::string_view> EditLine(size_t row, std::string_view line) = 0;
  // For other formats. The result has the schema of file(), and borrows from `batch`. It is valid
  // until the next call.
  virtual Result<const ArrowArray*> EditBatch(const ArrowArray& batch) = 0;
};

}  // namespace mr::table
