// A list of inputs that is too long for one request goes to the coordinator in pages.
#pragma once

#include <span>
#include <vector>

#include "common/base/result.h"
#include "common/wire/control.h"

namespace mr::submit {

// Divides `inputs` into ranges that each fit into an InputPage. Returns none if the list is short
// enough for the submission itself. Errors: kInvalidArgument if a job cannot have so many pages.
Result<std::vector<std::span<const wire::InputFile>>> DivideIntoPages(
    std::span<const wire::InputFile> inputs);

}  // namespace mr::submit
