// Carries out the core's orders about copies of map outputs. This process may be root, so it never
// touches a job's copy directory itself. It starts a copier for each order
// (worker/task/attempt/copier.h), which needs no slot.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "common/wire/map_copies.h"
#include "worker/agent/shell/agent_loop.h"
#include "worker/agent/shell/agent_settings.h"
#include "worker/agent/shell/group_limits.h"
#include "worker/agent/shell/task_process.h"
#include "worker/agent/shell/tasks.h"
#include "worker/agent/spawn/spawner.h"

namespace mr::worker {

class Copiers {
 public:
  // All arguments must outlive this object.
  Copiers(const AgentLoop& loop, const AgentSettings& settings, Spawner& spawner, Tasks& tasks);

  // The core later gets an OutputsCopied event, unless the job is abandoned first.
  void Add(wire::CopyOrder order);
  void Abandon(JobId job);

  // These handlers ignore processes that are not copiers.
  void OnSpawned(const Spawned& spawned);
  void OnExited(const Exited& exited);
  void OnReadable(int key);
  // Call it in each round of the loop. Sends pending messages, and kills copiers that are overdue.
  void Tick(Time now);
  // When Tick is due; Time::max() if nothing is pending.
  Time NextDeadline(Time now) const;

 private:
  struct Copier {
    wire::CopyOrder order;
    std::unique_ptr<TaskProcess> process = nullptr;  // null while it is being started
    bool is_awaited = true;                          // the core expects its outcome
    bool is_link_open = false;
    Time kill_at = Time::max();
  };

  bool HasRoomFor(const wire::CopyOrder& order) const;
  void StartWaiting();
  void SendOrder(uint64_t id, const wire::S3KeyRing& ring);
  void ReadLink(uint64_t id, Copier& copier);
  void CloseLink(uint64_t id, Copier& copier);
  void Dismiss(Copier& copier);
  void Answer(Copier& copier, wire::CopyOutcome outcome);
  void Forget(uint64_t id, const std::string& why);

  const AgentLoop& loop_;
  const AgentSettings& settings_;
  Spawner& spawner_;
  Tasks& tasks_;
  GroupLimits groups_;
  std::deque<wire::CopyOrder> waiting_;  // the most urgent first
  std::map<uint64_t, Copier> copiers_;   // by the id of their process
};

}  // namespace mr::worker
