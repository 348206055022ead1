// Collects what is known about a failure of user code: from the black box of a dead task, and from
// the files that it was using.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/wire/job.h"
#include "worker/diagnosis/death.h"
#include "worker/userjob/black_box.h"

namespace mr::worker {

// `wait_status`: as from waitpid(). `log`: the end of what the process has printed. `program`:
// mrtask, which reads the files in a process of its own (autopsy_process.h). `keys`: for inputs in
// S3. Counts lines for text formats unless the record is too far into its file. Blocks for at most
// two seconds, and for two more if the input is in a store. Does not fill in the peak memory, which
// only the parent of the process knows.
DeathReport ExamineDeath(const BlackBox& box, int wait_status, std::string_view log,
                         const std::string& program,
                         const std::optional<wire::Assignment>& assignment,
                         const wire::S3KeyRing& keys = {});

// Fills in where the plugin threw an exception: thrown_at and lacks_lines. `addresses`: see
// AttemptContext::thrown_at. Blocks for at most two seconds.
void ExplainThrow(const std::vector<const void*>& addresses, const std::string& program,
                  const std::string& plugin_name, wire::Failure& failure);

}  // namespace mr::worker
