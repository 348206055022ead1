// The page about the JSON that programs print and serve.
#pragma once

#include <string>

namespace mr {

// Calls the programs' own functions with the samples of json_samples.h, so a new field appears on
// the page without further work.
// `wordcount`: the path of that plugin, whose description is one of the examples.
std::string JsonPage(const std::string& wordcount);

}  // namespace mr
