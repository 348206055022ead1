// The generated files that are checked in: docs/reference and packaging/mr.toml.
#pragma once

#include <string>
#include <vector>

#include "packaging/docgen/mdoc.h"

namespace mr::docgen {

// The names are relative to the root of the sources. `wordcount` is the path of that plugin.
std::vector<MadeFile> ReferenceFiles(const std::string& wordcount);

// What both daemons serve at /metrics, with at least one sample of each metric.
std::string ServedMetrics();

}  // namespace mr::docgen
