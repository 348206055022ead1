#include "coordinator/core/job_summary.h"

#include "coordinator/core/findings.h"
#include "coordinator/core/job_details.h"
#include "coordinator/core/job_facts.h"

namespace mr::coordinator {
namespace {

wire::PhaseSummary SummarizePhase(const TaskPool& pool, Phase phase, const DurationSample& took) {
  return {pool.retried_count(phase), pool.backups_started(phase), pool.backups_won(phase),
          took.values()};
}

}  // namespace

wire::JobSummary Summarize(const CoreContext& core, JobId id) {
  const JobRun& run = core.RunOf(id);
  wire::JobSummary summary;
  summary.started_unix_ms = run.started_unix_ms;
  summary.map = SummarizePhase(run.pool, Phase::kMap, run.map_durations);
  summary.reduce = SummarizePhase(run.pool, Phase::kReduce, run.reduce_durations);
  summary.findings = FindingsOf(MakeJobFacts(core, core.JobOf(id)));
  summary.partitions = LargestPartitions(core.JobOf(id), run);
  summary.failure = run.failure;
  summary.warnings = run.warnings;
  summary.cpu_ms = run.cpu_ms;
  summary.peak_memory_bytes = run.peak_memory_bytes;
  return summary;
}

void RestoreSummary(const wire::JobSummary& summary, JobRun& run) {
  run.started_unix_ms = summary.started_unix_ms;
  run.pool.RestoreCounts(Phase::kMap, summary.map);
  run.pool.RestoreCounts(Phase::kReduce, summary.reduce);
  run.map_durations = DurationSample(summary.map.durations_ms);
  run.reduce_durations = DurationSample(summary.reduce.durations_ms);
  run.failure = summary.failure;
  run.warnings = summary.warnings;
  run.cpu_ms = summary.cpu_ms;
  run.peak_memory_bytes = summary.peak_memory_bytes;
}

}  // namespace mr::coordinator
