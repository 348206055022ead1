// Whose turn it is: the order in which jobs get free slots. Pure.
//
// Scheduling::kFair: users take turns. The next slot goes to the user who has the fewest for their
// weight. Of a user's jobs, the one with the highest priority comes first, then the one with the
// fewest slots. Among equal users or jobs, the one that got a slot longest ago comes first, then
// the oldest. Reduces that wait for maps have slots, too.
// Scheduling::kFifo: jobs take turns by priority, then by age, whoever has submitted them.
//
// Either way, urgent jobs come before all others. The jobs that need GPUs exchange their places by
// the same rules, with GPUs counted instead of slots.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/wire/job.h"
#include "coordinator/core/components/core_context.h"

namespace mr::coordinator {

struct Contender {
  JobId job;
  std::string_view user;
  wire::Priority priority = wire::Priority::kNormal;
  uint32_t slots = 0;      // that its tasks occupy
  uint32_t needs = 0;      // slots for its next task; 0: none of its tasks can start now
  uint64_t last_turn = 0;  // as in JobRun
  std::optional<uint32_t> gpu_milli = {};  // that its tasks occupy; none: they need no GPUs
};

// All active jobs, oldest first.
std::vector<Contender> ContendersOf(const CoreContext& core);

// The jobs whose next task may start. Without those whose task would take their user above
// CoreOptions::max_slots_per_user.
std::vector<JobId> OrderByTurn(const std::vector<Contender>& jobs, const CoreOptions& options);

// The same for all active jobs.
std::vector<JobId> TurnsOf(const CoreContext& core);

// Who has submitted the job. Without authentication, this is what the submitter says.
const std::string& SubmitterOf(const JobEntry& job);

struct UserShare {
  uint32_t slots = 0;  // that the user's tasks occupy
  uint32_t fair = 0;   // the user's part of all slots, by weight
  uint32_t users = 0;  // who have active jobs, and so a part
};
// All 0 if the user has no active job.
UserShare ShareOf(const CoreContext& core, std::string_view user, uint32_t all_slots);

// The slots that the active jobs would use now if there were enough workers, within the limits of
// jobs and users. Reduces that wait for maps do not count. Visits only the tasks that run.
uint64_t CountWantedSlots(const CoreContext& core);

}  // namespace mr::coordinator
