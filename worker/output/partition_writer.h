// Divides the rows of a task's main output by --partition-by, into one file for each partition.
//
// The first few partitions that the task meets are written as their rows arrive. The rows of the
// others are held (held_rows.h) and written at the end, one partition after the other.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "common/io/env.h"
#include "common/wire/job.h"
#include "worker/output/output_writer.h"
#include "worker/output/part_description.h"
#include "worker/table/parquet/parquet_file.h"

namespace mr::worker {

// The objects pointed to must outlive the writer.
struct PartitionTarget {
  const wire::JobConfig* config = nullptr;
  OutputWriter* writer = nullptr;
  Env* scratch_env = nullptr;
  std::string scratch_dir;
  uint64_t held_bytes = 0;  // the memory for rows that wait
  std::function<Status(OutputWriter::File&, std::string_view)> append;
  // Called with each error that is not about the encoding of rows, before that error is returned.
  // kInvalidArgument: the rows cannot be partitioned as the job asks. Others are about files.
  std::function<void(const Error&)> on_error;
};

// Errors: those of table::ParquetWriter and AppendTextRows(), and those that on_error gets. One
// thread.
class PartitionWriter {
 public:
  static std::unique_ptr<PartitionWriter> Create(const table::Column& columns,
                                                 wire::PartFormat format,
                                                 const table::ParquetWriter::Options& options,
                                                 PartitionTarget target);
  virtual ~PartitionWriter() = default;

  // `rows` has passed a BatchChecker, and is not empty.
  virtual Status Write(const ArrowArray& rows) = 0;
  // Without any row, writes an empty part with all columns, outside any partition.
  virtual Status Finish(const InexactIntegers& inexact) = 0;
};

}  // namespace mr::worker
