// Describes a plugin as JSON, for `mrtask describe`. mrsubmit runs it before it sends anything.
#pragma once

#include <string>

#include "worker/plugin/app_library.h"

namespace mr::worker {

// {"plugin", "build_id",
//  "abi": {"major", "minor", "sdk_version", "compiler", "stdlib", "flags": [...]},
//  "jobs": [{"name", "help", "key_type", "value_type", "input_format", "output_format",
//            "map_only", "has_combine", "has_reduce", "fold",
//            "partition": "hash" | "range" | "custom", "range_partition",
//            "contract": {TERM: TEXT},
//            "params": [{"name", "type", "default" (null if required), "required", "help"}],
//            "side_files": [{"name", "required", "help"}]}]}
// The terms are listed in common/wire/contract.h.
std::string DescribeJson(const AppLibrary& app, const std::string& path,
                         const std::string& build_id, bool indent);

}  // namespace mr::worker
