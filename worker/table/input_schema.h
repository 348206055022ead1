// The one schema with which all tasks read, if the job's plugin declares no columns.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/wire/read_request.h"
#include "worker/table/schema.h"
#include "worker/table/source_rows.h"

namespace mr::table {

// A read request with its types parsed. They may use the formats below.
struct ColumnRequest : wire::ReadRequest {
  static constexpr std::string_view kInferredFormat = "n";
  static constexpr std::string_view kAnyTimestampFormat = "tsu:?";  // with or without a zone
  static constexpr std::string_view kAnyDecimalFormat = "d:?";      // of any scale

  // Errors: kInvalidArgument if the types are malformed.
  static Result<ColumnRequest> Of(const wire::ReadRequest& read);

  Column declared = Column::Of("", "+s", false);
};

// How a column's type was inferred. A CSV or JSON value that this type would alter fails the job.
struct ColumnGuess {
  // For floats in CSV. A fraction has at least this many digits, and no zeros pad it beyond that.
  // So no two fields, such as 3.1 and 3.10, have the same value. 0: any spelling is allowed.
  // -1: the same, but two spellings of one value draw a warning.
  int decimals = 1;
  // The sample had no values. The column is text, and rejects fields that look like another type.
  bool is_unseen = false;
  // A fraction that breaks these rules, or loses digits, draws a warning instead.
  bool is_lenient = false;
  // The Parquet files have no common type for the column, so each is read with its own.
  bool varies = false;
};

// The parsed form of PlanResults::input_schema. With mr_tags, that JSON has only the member "tags",
// with a schema for each tag. With mr_lookups, it also has the member "sides".
struct InputSchema {
  // Errors: kInvalidArgument.
  static Result<InputSchema> FromText(std::string_view text);
  std::string ToText() const;

  Column table = Column::Of("", "+s", false);
  std::vector<std::optional<ColumnGuess>> guesses;  // for each column; none if it is declared
  bool takes_all = false;  // a file or a row must have no columns besides these
  bool reads_json_text = false;
};

// The text of one InputSchema in PlanResults::input_schema. It is empty for an unknown side table.
std::string SchemaTextOfInput(const std::string& all, const std::string& tag);
std::string SchemaTextOfSide(const std::string& all, const std::string& name);

// Gives each column with ColumnGuess::varies its type in `found`, the columns of the file `path`.
// Errors: those of DeclarableFor().
Status TakeVaryingTypes(const Column& found, std::string_view path, InputSchema& schema);

// Checks a file's columns, `found`, against the job's. All arguments use the file's column names.
// For CSV, the types in `found` are ignored. `required`: schema.table, but the columns that the
// file must have are not nullable. Errors: kInvalidArgument.
Status CheckFitsJob(const InputSchema& schema, const Column& required, const Column& found,
                    FileFormat format, std::string_view path);

// The end of a message about a column whose type was inferred. `type` is an example: "str".
std::string HowToDeclare(std::string_view column, std::string_view type);

}  // namespace mr::table
