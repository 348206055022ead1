// The generated files that are checked in: docs/reference, packaging/mr.toml and _options.py.
#pragma once

#include <string>
#include <vector>

#include "packaging/docgen/mdoc.h"

namespace mr::docgen {

// The names are relative to the directory `sources`. `wordcount` is the path of that plugin.
std::vector<MadeFile> ReferenceFiles(const std::string& sources, const std::string& wordcount);

// What both daemons serve at /metrics, with at least one sample of each metric.
std::string ServedMetrics();

}  // namespace mr::docgen
