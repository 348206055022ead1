// Compares an output directory with its receipt (_SUCCESS), without a coordinator.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/io/env.h"
#include "common/output/receipt.h"

namespace mr::submit {

// One file of an output, as its job wrote it and as it is now.
struct CheckedFile {
  std::string name;                         // below the output directory
  std::optional<wire::OutputFile> written;  // none: the receipt does not list it
  std::optional<wire::OutputFile> found;    // none: it is missing, or cannot be read
  std::string problem;                      // why the two cannot be compared; or empty
  bool has_sum = true;  // false: `written` has only the name, so any content passes
  friend bool operator==(const CheckedFile&, const CheckedFile&) = default;
};

// What is wrong with the file, for instance "14 bytes instead of 12". Empty if it is as written.
std::string ProblemOf(const CheckedFile& file, const std::string& job);

// Errors: kNotFound if `out` or its receipt does not exist, kInvalidArgument if this version cannot
// read the receipt; those of Env.
Result<Receipt> FindReceipt(Env& env, const std::string& out);

// Lists the files in the receipt, other part files, and the receipt itself if it has been changed.
// Reads none of them: files of the right size count as unchanged. Errors: those of Env.
Result<std::vector<CheckedFile>> CompareSizes(Env& env, const std::string& out,
                                              const Receipt& receipt);

// Reads all found files, on all processors, and notes their true sizes and checksums. `on_read`
// gets the size of each piece, in any thread.
void ReadChecksums(Env& env, const std::string& out, std::vector<CheckedFile>& files,
                   const std::function<void(uint64_t bytes)>& on_read);

}  // namespace mr::submit
