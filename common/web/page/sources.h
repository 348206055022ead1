// The files of this folder as the build has embedded them. Only for page.cc.
#pragma once

#include <span>

#include "common/base/embedded_file.h"

namespace mr::page {

// The scripts are in the order in which the page needs them.
std::span<const EmbeddedFile> Sources();

}  // namespace mr::page
