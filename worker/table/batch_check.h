// Checks the batches that a plugin writes, before anything else reads them.
#pragma once

#include <cstdint>
#include <memory>

#include "worker/table/schema.h"

namespace mr::table {

// Not thread-safe.
class BatchChecker {
 public:
  // `table` has passed CheckDeclarable().
  static std::unique_ptr<BatchChecker> Create(const Column& table);
  virtual ~BatchChecker() = default;

  // Returns `batch`, or a copy whose text has U+FFFD in place of bytes that are not UTF-8; adds
  // their number to `replaced`. The result is valid until the next call and as long as `batch`.
  // Errors: kInvalidArgument if the batch does not fit the table, for instance by a null or a
  // decimal with too many digits.
  virtual Result<const ArrowArray*> Check(const ArrowArray& batch, uint64_t& replaced) = 0;
};

}  // namespace mr::table
