// Finds the hot keys of an mr::Join in a sample, and passes them to the job as a parameter
// (common/wire/join_params.h). The choice of keys never changes the rows of the result.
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

// Whether a join yields the same rows if the pairs of one key are spread over several tasks. Pure.
bool MaySpreadKeys(const PluginJob& job, const wire::JobConfig& config);

// Whether the job is a join whose input is to be sampled. Pure.
bool WantsHotKeySearch(const PluginJob& job, const wire::JobSpec& spec);

// How much of a join's input is sampled: little, unless the user has asked for a search. Pure.
SampleSize HotKeySampleSize(const wire::JobSpec& spec);

// The value of kHotKeysParam, given a sample of a join's map output sorted by key. Pure.
std::string ChooseHotKeys(std::span<const WeightedKey> sample, uint32_t reducers);

// Copies the hot keys of the `resumed` job, because its maps can be reused only with the same keys.
// Returns false unless both jobs are shuffle joins with the same find_hot setting. Pure.
bool InheritHotKeys(const wire::JobConfig& resumed, wire::JobCode& code);

// Sets kHotKeysParam, if the job has it. `resumed` may be null. If sampling fails, the job runs
// without hot keys, and its tasks report what is wrong with the input or the code.
void SetHotKeys(Env& env, const PluginCopy& plugin, const PluginJob& job,
                const wire::JobConfig* resumed, const std::function<void(double done)>& on_progress,
                wire::JobSpec& spec);

}  // namespace mr::submit
