// Examples for the page about JSON: projects and test data.
#pragma once

#include <vector>

#include "packaging/docgen/reference/json_example.h"

namespace mr {

// Of `mrsubmit new`, `gen` and `verify --sorted`.
std::vector<JsonExample> DataExamples();

}  // namespace mr
