// The list of a batch's input files, STAGE/batch-ID.files. It is text, with LF as line end:
//
//   millrace batch list 1
//   PATH <tab> TAG <tab> COPY <tab> VERSION      for each file, in the order of the job's inputs
//
// In PATH, TAG and VERSION, '%' and control characters are written as %XX. ID is the first 16
// digits of the SHA-256 of the whole text. So corruption is detected, a list never changes, and two
// clients that write the same name write the same bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace mr::submit {

inline constexpr std::string_view kBatchPrefix = "batch-";
inline constexpr std::string_view kBatchListSuffix = ".files";
inline constexpr std::string_view kBatchListMark = "millrace batch list ";  // in every version

struct BatchEntry {
  std::string path;
  std::string tag;
  uint64_t copy = 0;    // the number of earlier inputs of the stage with this path and tag
  std::string version;  // see VersionOf()
  friend bool operator==(const BatchEntry&, const BatchEntry&) = default;
};

std::string FormatBatchList(const std::vector<BatchEntry>& entries);
std::string BatchIdOf(std::string_view text);
// Passes each entry to `take`, perhaps before it finds an error. Errors: kDataLoss if `text` is not
// the list with this id; kUnsupported if it is, but has a newer version.
Status ParseBatchList(std::string_view text, std::string_view id,
                      const std::function<void(const BatchEntry&)>& take);

// Extracts ID from "batch-ID" + `suffix`. Returns "" for any other name.
std::string_view BatchIdIn(std::string_view name, std::string_view suffix = {});

}  // namespace mr::submit
