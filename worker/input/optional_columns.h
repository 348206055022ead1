// Finds evidence that an optional column is null only because it is misspelt or was renamed.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/io/env.h"
#include "common/wire/job.h"
#include "worker/table/input_schema.h"

namespace mr::worker {

// A file's column that seems to have the values of an optional column.
struct Substitute {
  std::string optional;
  std::string other;
  bool is_misspelt = false;  // no sampled file has the optional column
  bool is_guess = false;     // only its position in JSON objects speaks for it
};

struct FileToProbe {
  Env& env;
  const wire::InputFile& file;
  const wire::JobConfig& config;
};

// `read`: the job's columns. `names`: the file's. `sampled`: NamesLine() of the sampled files.
//
// A substitute is a column that the job does not read, and that no sampled file has beside the
// optional one. It has nearly the same name, or the same position among the same columns. Only
// then is the file read, to confirm that the column has values of the declared type.
std::vector<Substitute> FindSubstitutes(const table::Column& read,
                                        const std::vector<std::string>& names,
                                        std::string_view sampled, const FileToProbe& probe);

// The normalised names with TABs between them, and a line end.
std::string NamesLine(const std::vector<std::string>& names);

// The columns that a job with this schema has named. Only the optional ones are nullable.
table::Column NamedColumns(const table::InputSchema& schema);

}  // namespace mr::worker
