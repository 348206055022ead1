// --allow, --deny and --strict.
#pragma once

#include <string_view>

#include "common/base/result.h"
#include "submit/config/settings.h"
#include "submit/request/job_request.h"

namespace mr::submit {

// Checks the codes that `options` allows and denies, reads --warning, and expands --strict into
// ordinary options, which never replace one that the user has given. Errors: kInvalidArgument.
Status ReadWarningOptions(Env& env, const Settings& settings, RunOptions& options);

}  // namespace mr::submit
