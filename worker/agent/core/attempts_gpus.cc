// Assigns GPUs to task processes. A process holds its devices from start to exit, even while it is
// idle, stopping or killed, because its model stays in their memory.
#include <algorithm>

#include "common/base/logging.h"
#include "worker/agent/core/attempts.h"

namespace mr::worker {
namespace {

wire::GpuNeed GpusNeededBy(const QueuedAttempt& attempt) {
  return wire::GpuNeedOf(attempt.assignment.attempt.task.phase, attempt.config->limits);
}

}  // namespace

bool Attempts::IdlesOnGpus(const Slot& slot) {
  return slot.stage == Stage::kIdle && slot.has_process && !slot.gpus.devices.empty();
}

// The share of each GPU that is neither held by a process nor reserved during a plugin fetch.
std::vector<uint32_t> Attempts::FreeGpus() const {
  std::vector<uint32_t> free = unheld_gpu_milli_;
  for (const Slot& slot : slots_) {
    if (slot.stage != Stage::kFetching) continue;
    for (const uint32_t device : slot.gpus.devices) free[device] -= slot.gpus.milli;
  }
  return free;
}

wire::GpuRoom Attempts::gpu_room() const {
  if (config_.gpus.empty()) return {};
  wire::GpuRoom room{FreeGpus(), {}};
  for (const Slot& slot : slots_) {
    if (slot.stage != Stage::kIdle && !slot.gpus.devices.empty()) room.busy_slots += slot.width;
    if (!IdlesOnGpus(slot)) continue;
    for (const uint32_t device : slot.gpus.devices) room.free_milli[device] += slot.gpus.milli;
    if (now_.mono < slot.gpu_turn_until) room.loaded.push_back(slot.process_job);
  }
  return room;
}

bool Attempts::HasGpuRoomFor(const QueuedAttempt& attempt) const {
  return GpusNeededBy(attempt).FitsInto(gpu_room().free_milli);
}

// Takes the emptiest devices that have room. That spreads shares over all devices, and evicts idle
// processes only if the task fits nowhere else. Returns no devices if too few have room.
GpuLease Attempts::ChooseGpus(const wire::GpuNeed& need) const {
  if (need.devices == 0) return {};
  const std::vector<uint32_t> free = FreeGpus(), room = gpu_room().free_milli;
  if (!need.FitsInto(room)) return {};
  std::vector<uint32_t> devices;
  for (uint32_t device = 0; device < room.size(); ++device) {
    if (room[device] >= need.milli) devices.push_back(device);
  }
  std::stable_sort(devices.begin(), devices.end(),
                   [&free](uint32_t a, uint32_t b) { return free[a] > free[b]; });
  devices.resize(need.devices);
  return {devices, need.milli};
}

// Returns whether the attempt can be placed now. If not, evicts idle processes from the GPUs that
// it needs. A slot must be free.
bool Attempts::ClearGpusFor(const QueuedAttempt& attempt) {
  const wire::GpuNeed need = GpusNeededBy(attempt);
  if (need.devices == 0) return true;
  std::vector<uint32_t> free = FreeGpus();
  if (need.FitsInto(free) ||
      CanReuseProcess(slots_[ChooseSlot(attempt)], attempt.assignment, *attempt.config))
    return true;
  // No later attempt overtakes this one, so none can take the GPUs that were freed for it.
  if (evicted_for_ == attempt.assignment.attempt) return false;
  const GpuLease wanted = ChooseGpus(need);
  for (const uint32_t device : wanted.devices) {
    evicted_for_ = attempt.assignment.attempt;
    for (uint32_t index = 0; index < slots_.size() && free[device] < need.milli; ++index) {
      const Slot& slot = slots_[index];
      if (!IdlesOnGpus(slot) || std::ranges::count(slot.gpus.devices, device) == 0) continue;
      for (const uint32_t held : slot.gpus.devices) free[held] += slot.gpus.milli;
      StopProcess(index);
    }
  }
  return false;
}

// Reserves devices for the new process that the slot's attempt needs.
void Attempts::ReserveGpus(uint32_t index) {
  Slot& slot = slots_[index];
  // NOLINTNEXTLINE(bugprone-unchecked-optional-access): the caller has assigned the attempt
  const AttemptId attempt = slot.assignment->attempt;
  const wire::GpuNeed need = wire::GpuNeedOf(attempt.task.phase, slot.config->limits);
  // The lease describes one process, so the old process cannot stay until the plugin has arrived.
  if (need.devices > 0 || !slot.gpus.devices.empty()) StopProcess(index);
  slot.gpus = ChooseGpus(need);
  CHECK_EQ(slot.gpus.devices.size(), need.devices) << ToString(attempt);
}

void Attempts::HoldGpus(const GpuLease& gpus) {
  for (const uint32_t device : gpus.devices) {
    CHECK_GE(unheld_gpu_milli_[device], gpus.milli) << "GPU " << device << " is overcommitted";
    unheld_gpu_milli_[device] -= gpus.milli;
  }
}

void Attempts::On(const GpusReleased& event) {
  for (const uint32_t device : event.gpus.devices) {
    unheld_gpu_milli_[device] += event.gpus.milli;
    DCHECK_LE(unheld_gpu_milli_[device], wire::kMilliPerGpu) << "GPU " << device;
  }
  report_now_ = true;  // the coordinator may hold a request for work that showed less room
}

}  // namespace mr::worker
