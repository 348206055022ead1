// Estimates a job's ratio of map output to input from an earlier run.
#pragma once

#include <optional>
#include <string>

#include "common/io/env.h"
#include "common/wire/job.h"
#include "submit/request/sizing.h"

namespace mr::submit {

// Whether the job combines its map output: with the plugin's combiner, or a streaming command.
bool CombinesMapOutput(const wire::JobConfig& config);

// The factor of the run `job`, which had the configuration `earlier` and ended with `counters`.
// None if it ran other code than `config` does, or finished no map.
std::optional<OutputFactor> FactorOfRun(const wire::JobConfig& config, JobId job,
                                        const wire::JobConfig& earlier,
                                        const wire::Counters& counters);

// The same for the run that wrote `directory`. None if its receipt is missing or damaged.
std::optional<OutputFactor> FactorOfReceipt(Env& env, const wire::JobConfig& config,
                                            const std::string& directory);

}  // namespace mr::submit
