// Reads the table of one stage of a pipeline file.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/io/env.h"
#include "common/options/toml_reader.h"
#include "submit/config/settings.h"
#include "submit/pipeline/pipeline.h"
#include "submit/pipeline/references.h"

namespace mr::submit {

struct ReferenceUse {
  Reference reference;
  std::string origin;
};
// The references of a stage's job. Errors: kInvalidArgument with the line, for a malformed one.
Result<std::vector<ReferenceUse>> ReferencesOfStage(const std::string& name, const TomlNode& stage);

// An entry of [params].
struct PipelineParam {
  std::vector<std::string> values;  // several for a list
  std::string origin;               // of its default
  bool is_given = false;            // set with -P, so paths start at the working directory
};

// What the stages of a file share.
struct PipelineScope {
  Env& env;
  const Settings& settings;  // of the command
  const Pipeline& pipeline;  // its name, and the options of the command
  std::string directory;     // of the file
  std::string program_directory;
  std::map<std::string, PipelineParam> params = {};
  std::vector<std::string> stages = {};  // names, in the order of Pipeline::stages
  std::set<std::string> tags = {};       // of each @input/TAG
};

// Every stage that `table` refers to must be in `scope`. Errors: kInvalidArgument with the line.
Result<Stage> ReadStageTable(const PipelineScope& scope, size_t index, const TomlNode& table);

}  // namespace mr::submit
