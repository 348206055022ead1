// The section of docs/reference/json.md about deprecated fields.
#pragma once

#include <string>

#include "common/json/deprecated.h"

namespace mr {

std::string DeprecatedSection();

// `text`, an object of this kind, without its deprecated fields. Examples must not promote them.
std::string CurrentFields(JsonKind kind, const std::string& text);

}  // namespace mr
