// The manifest of `mrsubmit gen`, which tasks also skip in a side table.
#pragma once

#include "common/output/data_manifest.h"
