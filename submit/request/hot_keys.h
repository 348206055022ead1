// Finds the hot keys of an mr::Join in a sample, and passes them to the job as a parameter
// (common/wire/join_params.h). A join has the same rows with any list of keys.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "common/io/env.h"
#include "common/wire/job.h"
#include "submit/request/plugin/plugin_copy.h"
#include "submit/request/plugin/plugin_info.h"
#include "submit/request/sample_plan.h"

namespace mr::submit {

// An estimate of the file's size as text. Pure.
uint64_t TextBytesOf(const wire::InputFile& file);

// Whether the job is a join with the parameters of common/wire/join_params.h. Pure.
bool TakesHotKeys(const wire::JobCode& code);

// Whether such a job has the same rows if several tasks share the pairs of a key. Pure.
bool MaySpreadKeys(const PluginJob& job, const wire::JobConfig& config);

// Whether the job is a join whose input is to be sampled. Pure.
bool WantsHotKeySearch(const PluginJob& job, const wire::JobSpec& spec);

// How much of such a job's input is sampled: little, unless the user has asked for a search. Pure.
SampleSize HotKeySampleSize(const wire::JobSpec& spec);

// The parameter's text for an ascending sample of a join's map output. Pure.
std::string ChooseHotKeys(std::span<const WeightedKey> sample, uint32_t reducers);

// Gives a job the hot keys of the one that it resumes, without which no map could be reused.
// Returns false unless both are joins that search in the same way. Pure.
bool InheritHotKeys(const wire::JobConfig& resumed, wire::JobCode& code);

// Sets the parameter, if the job has it. `resumed` may be null. If no sample can be taken, the job
// runs without hot keys, and reports what is wrong with its input or code.
void SetHotKeys(Env& env, const PluginCopy& plugin, const PluginJob& job,
                const wire::JobConfig* resumed, const std::function<void(double done)>& on_progress,
                wire::JobSpec& spec);

}  // namespace mr::submit
