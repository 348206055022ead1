// Gives the batches of a file the types that a job has declared.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "worker/table/schema.h"

namespace mr::table {

// Checks that a file with the columns `found` can be read as `declared`. Returns the paths of the
// nullable declared columns that the file lacks, such as "user" or "repo.name". Errors:
// kInvalidArgument, beginning with `path`: "a.parquet has no column 'hots'; it has host, bytes".
Result<std::vector<std::string>> MatchColumns(const Column& declared, const Column& found,
                                              std::string_view path);

// The types in which a job without a declaration gets the columns `found`: the nearest ones that it
// could declare. Errors: kInvalidArgument if a column has none.
Result<Column> DeclarableFor(const Column& found, std::string_view path);

// Copies only the columns whose types differ. One thread.
class BatchConverter {
 public:
  // `found` may have more columns than `declared`, and another order. Errors: see MatchColumns().
  static Result<std::unique_ptr<BatchConverter>> Create(const Column& declared, const Column& found,
                                                        std::string_view path);
  virtual ~BatchConverter() = default;

  // Returns all rows of `batch` in the declared types, valid until the next call and as long as
  // `batch`. Sets `bad` to the rows whose values have no meaning, in ascending order.
  virtual const ArrowArray& Convert(const ArrowArray& batch, std::vector<BadRow>& bad) = 0;
};

}  // namespace mr::table
