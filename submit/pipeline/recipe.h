// The recipe of a job: a SHA-256 of everything that decides what the job writes. It needs no
// cluster, opens no input, and holds nothing that Millrace chooses by itself.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/io/env.h"
#include "common/wire/job.h"
#include "submit/pipeline/stored_output.h"
#include "submit/request/job_request.h"
#include "submit/request/plugin/plugin_info.h"

namespace mr::submit {

struct Recipe {
  std::string sha256;
  // What sha256 is made of: a digest for each of kRecipeCode, …, and for each option that was given.
  std::map<std::string, std::string> digests;
  bool always_runs = false;  // --job-dir: the job's effects are unknown

  // These explain a difference.
  std::string plugin_sha256;
  std::map<std::string, std::string> params;  // including defaults
  std::vector<RecipeFile> inputs;

  std::string side_stamp;  // see common/output/side_stamp.h; not part of sha256
  // Until then, a change to the newest file may leave its time as it is.
  int64_t unsettled_until_unix_ns = 0;
};

// Keys of Recipe::digests that are not the names of options.
inline constexpr char kRecipeCode[] = "code";
inline constexpr char kRecipeJob[] = "job";
inline constexpr char kRecipeLoop[] = "loop";

// `plugin_sha256`: with the shipped files. `inputs`: exactly those that will be submitted. Lists the
// side files of `options`; parts of an output with a recipe count by their checksums. Errors: those
// of CheckParams() and ListSideTable().
Result<Recipe> MakeRecipe(Env& env, const RunOptions& options, const std::string& plugin_sha256,
                          const PluginJob& job, std::vector<RecipeFile> inputs);

// The recipe of the same job for other inputs.
Recipe WithInputs(Recipe recipe, std::vector<RecipeFile> inputs);

// The recipe of a loop, from that of its first round.
Recipe LoopRecipe(Recipe first_round, std::string_view replaces, std::string_view until_zero);

// The first digits of each digest, as the value of a label: "code:1f0c22d7 input:9a3e5b01 …".
std::string ShortDigests(const Recipe& recipe);

// Gives a job the labels of its recipe. Call it before each submission: it also waits until a
// change to any of the files would change that file's time. That takes at most 20 ms, or 2 s in a
// file system with coarse times, and only if a file has just been written.
void AttachRecipe(const Recipe& recipe, wire::JobConfig& config);

}  // namespace mr::submit
