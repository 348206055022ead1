// Sizing and validation for jobs with slow records, such as model inference over rows or files.
#pragma once

#include <cstdint>

#include "common/base/result.h"
#include "common/wire/job.h"
#include "submit/request/job_request.h"
#include "submit/request/sizing.h"

namespace mr::submit {

// SizingFacts::rows. Reads a sample of the inputs, but only if the result will decide the splits.
uint64_t RowsForSizing(const RunOptions& options, const wire::JobSpec& spec);

// For a job that takes its split size from `earlier`: copies the rules that go with it.
void CopySplitRules(const wire::JobConfig& earlier, wire::JobConfig& config, Sizing& sizing);

// Sets the facts about the job's records. facts.slots must be set. `expects_slots`: the user has
// given the number of slots.
void DescribeRecords(const wire::JobConfig& config, ClusterSize cluster, bool expects_slots,
                     SizingFacts& facts);

// Checks --input-format files, if it is given. Errors: kInvalidArgument with the remedy.
Status SetFilesAsRows(const RunOptions& options, const PluginJob& job, wire::JobConfig& config);

// The bytes of a range:// input say nothing about its cost, so it is divided by count.
bool ReadsOnlyRanges(const wire::JobSpec& spec);
// SizingFacts::range_tasks for a job that reads only ranges.
uint64_t CountRangeTasks(const wire::JobLimits& limits, uint32_t slots);
// Sets InputFile::cuts of the ranges. They follow from the split size, which continued jobs keep.
// Returns the most numbers that one task gets.
uint64_t CutRanges(wire::JobSpec& spec);

}  // namespace mr::submit
