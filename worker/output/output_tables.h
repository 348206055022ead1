// Gives each output of a job one schema. The finish task combines the descriptions of the parts
// (part_description.h), rewrites the parts that differ from the result, and completes the receipt.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/base/mutex.h"
#include "common/io/env.h"
#include "common/wire/job.h"
#include "worker/output/part_file.h"
#include "worker/table/schema.h"

namespace mr::worker {

// The result depends only on the job's committed files, so all runs of a finish task agree.
class OutputTables {
 public:
  using Descriptions = std::map<uint64_t, std::string>;  // by wire::OutputFile::schema_hash
  // Gets one file for each hash whose description is needed.
  using FindDescriptions =
      std::function<Result<Descriptions>(const std::vector<wire::OutputFile>&)>;

  // `env`, `config` and `work` must outlive the object. `on_progress` is called now and then during
  // a rewrite, by one thread at a time.
  OutputTables(Env& env, const wire::JobConfig& config, const wire::FinishWork& work,
               std::function<void()> on_progress);

  // Call it first. Errors: kInvalidArgument if no type holds the values of a column; those of
  // `find`.
  Status Unite(const FindDescriptions& find);

  // The indexes in work.files of the parts that must be rewritten. All are Parquet or CSV.
  const std::vector<size_t>& differing() const { return differing_; }
  // Fails like Rewrite() if the part's own description names an integer that would become a float.
  Status CheckIntegers(const wire::OutputFile& part, const std::string& description) const;
  // Writes a differing part, which is at `path`, to `file` with the columns of its output, and
  // syncs and closes `file`. Thread-safe. Errors: kInvalidArgument if a value would change; those
  // of the files.
  Result<wire::OutputFile> Rewrite(size_t index, const std::string& path,
                                   std::unique_ptr<WritableFile> file);

  // The text of _SUCCESS. `files`: work.files, with the sizes and checksums after all rewrites.
  Result<std::string> Receipt(const std::vector<wire::OutputFile>& files) const;

 private:
  Status UniteOutput(const std::string& output, const std::vector<size_t>& parts,
                     const Descriptions& descriptions);
  table::Column ColumnsOfPart(const wire::OutputFile& part) const;
  Status Convert(const wire::OutputFile& part, const ReadableFile* from, PartFile& to);
  Status ConvertCsv(const wire::OutputFile& part, std::unique_ptr<ReadableFile> from, PartFile& to);

  Env& env_;
  const wire::JobConfig& config_;
  const wire::FinishWork& work_;
  const std::function<void()> on_progress_;
  std::map<std::string, std::string> tables_;    // for the receipt, as JSON, by output
  std::map<std::string, table::Column> united_;  // by output, if it has differing parts
  std::vector<size_t> differing_;
  Mutex converting_;  // the writers of Parquet allow only one thread
};

}  // namespace mr::worker
