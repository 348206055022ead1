// The plan that --dry-run prints.
#pragma once

#include <string_view>

#include "common/wire/control.h"
#include "submit/request/sizing.h"
#include "submit/views/console.h"

namespace mr::submit {

void PrintPlan(const Console& console, const wire::JobSpec& spec, Sizing sizing,
               std::string_view plan_fixed_by, const wire::SubmitJobResponse& plan);

}  // namespace mr::submit
