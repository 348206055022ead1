// Decides which of the files of a directory a job reads as rows, and warns of the rest.
// common/output/directory_kinds.h recognises what other tools have written.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <optional>
#include "common/io/env.h"
#include "common/output/directory_kinds.h"
#include "common/wire/diagnostic.h"
#include "common/wire/job.h"
#include "submit/request/inputs/input_files.h"

namespace mr::submit {

// How a job reads its inputs.
enum class RowReading : uint8_t {
  kNone,     // not as rows, so every file counts
  kFiles,    // each file is a row, so every file counts
  kTables,   // each file has a known format
  kAnyText,  // as rows, but a file may begin with arbitrary text
};

// ".parquet" or ".jsonl.gz" if the name says that the file has rows; otherwise empty. A ".json"
// does not, because it is also the suffix of a single document.
std::string_view RowSuffixOf(std::string_view path);

// The path that the input's file has, if the input names a single one.
std::string PinnedPathOf(Env& env, const InputPattern& pattern);

// Applies the commit logs of lake tables and Spark outputs, as ExpandInputs() describes. `files`
// were expanded from `patterns`, and `lakes` holds the listings made for them.
Status KeepCommittedFiles(Env& env, const std::vector<InputPattern>& patterns,
                          LakeTableFinder& lakes, std::vector<wire::InputFile>& files,
                          wire::Diagnostics& warnings);

// A warning about the `skipped` directories that contain none of `files`; empty if there are none.
std::optional<wire::Diagnostic> TellHiddenPartitions(std::set<std::string> skipped,
                                                     const std::vector<wire::InputFile>& files);

// Returns the paths of the `files` that are not tables, such as a README.md or a backup. `files`
// were expanded from `patterns`. Adds warnings about the excluded files, and about files that are
// read although they do not look like tables.
Result<std::set<std::string>> FindFilesWithoutRows(Env& env,
                                                   const std::vector<InputPattern>& patterns,
                                                   RowReading reading,
                                                   const std::vector<wire::InputFile>& files,
                                                   wire::Diagnostics& warnings);

// Applies the checks above to a side table, and returns warnings. Listing errors are ignored.
Result<wire::Diagnostics> CheckSideDirectory(Env& env, const std::string& path);

}  // namespace mr::submit
