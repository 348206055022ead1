// Handles tables that a job declares in parameters, since one plugin serves all Python classes.
// common/wire/read_request.h describes these parameters.
#pragma once

#include <map>
#include <string>

#include "common/base/result.h"
#include "common/wire/job.h"
#include "common/wire/read_request.h"
#include "submit/request/plugin/plugin_info.h"
#include "submit/request/table_tool.h"

namespace mr::submit {

inline bool HasColumnsByTag(const wire::JobCode& code) {
  return code.params.contains(wire::kTagsParam) && !code.params.at(wire::kTagsParam).empty();
}

using TableRequest = std::map<std::string, std::string>;  // the parameters for one table

// Parses `param` (kTagsParam or kLookupsParam). Errors: kInvalidArgument if it is malformed.
Result<std::map<std::string, TableRequest>> TableRequestsIn(const wire::JobCode& code,
                                                            const std::string& param);

// Decides TableCheck::input_schema: one schema for each tag of kTagsParam, or else one for all
// inputs. Errors: those of CheckInputTags() and CheckTables(); kInvalidArgument if the keys of a
// join cannot match.
Result<TableCheck> DecideInputColumns(const PluginJob& job, const wire::JobSpec& spec);

// Adds a side table's `schema`, which is empty if it has no files, to PlanResults::input_schema.
void AddSideSchema(const std::string& name, const std::string& schema, wire::PlanResults& plan);

}  // namespace mr::submit
