// The sinks of a reduce or map-only attempt. They write the bytes to the task's output files
// unchanged.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "worker/output/output_writer.h"
#include "worker/table/source_rows.h"
#include "worker/userjob/window_sink.h"

namespace mr::worker {

// Counts the records of the output files. With "tsv", a record is a line. With "raw", only user
// code knows the number: the caller provides the count of the main file (groups reduced, or records
// mapped), and named files count 0.
class OutputSinks {
 public:
  // `writer` and `context` must outlive the sinks.
  OutputSinks(OutputWriter& writer, AttemptContext& context, bool count_lines);

  OutputSinks(OutputWriter& writer, AttemptContext& context, const mr_job_def& job);

  mr_sink& main() { return main_->abi(); }
  // For MR_JOB_KEEPS_ROWS; other jobs ignore both. Call EnterFile() once for the task's input file,
  // even if it has no rows, and EnterRows() before each call of map(). `file` is borrowed until
  // EnterFile() returns, but its schema as long as map() is called.
  Attempted<void> EnterFile(const table::SourceFile& file);
  void EnterRows(const table::SourceRows& rows);
  // Flushes all windows to the files. Adds mr.output_records, mr.output_bytes and, unless they
  // are 0, mr.output_replaced_utf8 and mr.output_broken_rows to the counters. `raw_records` is the
  // count of the main file if lines are not counted.
  Attempted<void> Finish(uint64_t raw_records);
  // Returns the sinks' own failure. Call it after every call into user code: if a sink has failed,
  // that is why the call failed.
  Attempted<void> Check() const;

 private:
  std::unique_ptr<WindowSink> MakeSink(OutputWriter::File& file, WindowSink::Namer namer,
                                       size_t bytes);
  Attempted<void> Write(OutputWriter::File& file, std::string_view bytes);
  WindowSink* Named(std::string_view name);

  OutputWriter& writer_;
  AttemptContext& context_;
  bool count_lines_;
  uint64_t records_ = 0;
  uint64_t bytes_ = 0;
  std::unique_ptr<WindowSink> main_;
  std::map<std::string, std::unique_ptr<WindowSink>, std::less<>> named_;
};

// True for output_format "tsv".
bool CountsLines(const mr_job_def& job);

}  // namespace mr::worker
