// Finds the files that a job loads although they are neither shipped nor side files:
//
//   the shared libraries of its plugin, except for the runtime of C and C++;
//   files that a parameter or an --env names;
//   code in the directories that these name, such as those of PYTHONPATH;
//   for `mrsubmit stream`, the files that a command names and the programs that it finds on PATH;
//   the interpreter of each script among them, and the code that the script names.
//
// It errs on the side of too many files, which can only cause another run.
#pragma once

#include <string>

#include "common/io/env.h"
#include "submit/pipeline/recipe.h"

namespace mr::submit {

// Sets Recipe::named_files and Recipe::unwatched. `plugin_path`: the user's file.
void AddNamedFiles(Env& env, const RunOptions& options, const PluginJob& job,
                   const std::string& plugin_path, Recipe& recipe);

// The note on unwatched files that is printed when an output is reused, or "".
std::string DescribeUnwatchedFiles(const Recipe& recipe);

}  // namespace mr::submit
