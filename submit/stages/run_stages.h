// Carries out the actions of NextStep() until there are none: for `make`, and for `run --then`. One
// thread.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "submit/pipeline/next_step.h"
#include "submit/pipeline/stage_outputs.h"
#include "submit/stages/run_job.h"
#include "submit/watch/pipeline_display.h"

namespace mr::submit {

struct RunnableStage {
  StageNode node = {};
  std::shared_ptr<const LoadedPlugin> plugin = {};
  PluginJob job = {};
  bool is_forced = false;  // so it reuses no work of a failed job
  std::string name = {};   // for errors; empty in a chain
  JobRole role = {};       // of its jobs. A copy is shown as a part of the stage before it.
};

struct StagesEnd {
  int exit_code = 0;  // of the first failure; the reason has been printed
  std::vector<StageProgress> progress = {};
  size_t last_stage = 0;  // the last one for which a job was planned
  JobId last_job = {};    // none: that job was not submitted
};

// `whole`: the options of the command. With --local, the cluster is started for the first job,
// unless it runs. Without a `display`, each job has its own, so each stage must follow the one
// before it.
StagesEnd RunStages(RunSite& site, const RunOptions& whole, std::span<const RunnableStage> stages,
                    StageOutputs& outputs, RunMode mode, PipelineDisplay* display);

}  // namespace mr::submit
