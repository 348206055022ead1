// A list of inputs that is too long for one request goes to the coordinator in pages.
#pragma once

#include <string>
#include <vector>

#include "common/wire/control.h"

namespace mr::submit {

// Moves the inputs into encoded InputPages, if there are many; a short list stays where it is.
std::vector<std::string> TakeInputPages(std::vector<wire::InputFile>& inputs);

}  // namespace mr::submit
