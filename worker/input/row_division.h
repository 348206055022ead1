// Assigns the rows of a Parquet file to splits when its row groups are divided. Pure.
//
// The coordinator cuts files by bytes and knows no rows. So the rows, in units of
// PlanResults::row_step, are spread evenly over the bytes, wherever they are really stored. Stored
// jobs rely on this arithmetic, and all workers must agree on it.
#pragma once

#include <algorithm>
#include <cstdint>

namespace mr::worker {

class RowDivision {
 public:
  RowDivision(uint64_t size_bytes, uint64_t rows, uint64_t row_step)
      : size_bytes_(size_bytes),
        rows_(rows),
        step_(std::max<uint64_t>(row_step, 1)),
        units_(rows / step_ + (rows % step_ > 0 ? 1 : 0)) {}

  // The first row, from 0, of a split that begins at this byte.
  uint64_t RowAt(uint64_t byte) const {
    if (byte >= size_bytes_) return rows_;
    return static_cast<uint64_t>(Wide{byte} * units_ / size_bytes_) * step_;
  }

  // The inverse of RowAt(), for a multiple of the step below the number of rows. It is exact unless
  // there are more units than bytes.
  uint64_t ByteOf(uint64_t row) const {
    return static_cast<uint64_t>((Wide{row / step_} * size_bytes_ + units_ - 1) / units_);
  }

 private:
  using Wide = unsigned __int128;

  uint64_t size_bytes_;
  uint64_t rows_;
  uint64_t step_;
  uint64_t units_;
};

}  // namespace mr::worker
