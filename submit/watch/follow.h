// Follows something that the coordinator reports, for `logs -f` and `events -f`.
#pragma once

#include <functional>

#include "common/base/result.h"
#include "submit/client/cluster.h"
#include "submit/config/settings.h"
#include "submit/views/console.h"
#include "submit/watch/events.h"

namespace mr::submit {

// Calls `show_more` twice a second. It fetches and prints what is new, and returns whether more can
// follow. Waits for a coordinator that does not answer, as long as --outage-timeout allows. Returns
// the exit code, also if a signal ends the command. Errors: kUsage for an invalid --outage-timeout,
// and those of `show_more`.
Result<int> Follow(const Settings& settings, const Console& console, const Cluster& cluster,
                   EventSource& events, const std::function<Result<bool>()>& show_more);

}  // namespace mr::submit
