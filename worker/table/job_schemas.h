// Finds the columns that a job declares for an input or a side file. The job's mr_job_def may be
// from an earlier ABI, and so be shorter.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "common/abi/mr_abi.h"

namespace mr::table {

inline std::span<const mr_tagged_schema> TaggedSchemasOf(const mr_job_def& job) {
  if (job.size <= offsetof(mr_job_def, tagged_schema_count)) return {};
  return {job.tagged_schemas, job.tagged_schema_count};
}

// Null unless the job reads this side file as a table.
inline const ArrowSchema* SideSchemaOf(const mr_job_def& job, std::string_view name) {
  for (const mr_tagged_schema& entry : TaggedSchemasOf(job)) {
    if ((entry.flags & MR_TAGGED_SIDE_FILE) != 0 && entry.name == name) return entry.schema;
  }
  return nullptr;
}

// Null if the job declares no columns for the inputs with this tag, which may be empty.
inline const ArrowSchema* InputSchemaOf(const mr_job_def& job, std::string_view tag) {
  for (const mr_tagged_schema& entry : TaggedSchemasOf(job)) {
    if ((entry.flags & MR_TAGGED_SIDE_FILE) == 0 && entry.name == tag) return entry.schema;
  }
  return job.size > offsetof(mr_job_def, input_schema) ? job.input_schema : nullptr;
}

}  // namespace mr::table
