// Describes the values of options, for manual pages, docs/reference and packaging/mr.toml.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/options/option.h"

namespace mr::docgen {

// "size of at least 1 byte", "number from 1 to 64"; empty if the option takes no number.
std::string RangeText(const Range& range);

// `text` with its first letter in upper case.
std::string Capitalised(std::string_view text);

// Divides `text` at blanks into lines of at most `width` characters. A longer word has its own.
std::vector<std::string> Wrapped(std::string_view text, size_t width);

}  // namespace mr::docgen
