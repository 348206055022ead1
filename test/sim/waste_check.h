// Checks that no finished work is wasted: a finished task runs again only if every replica of its
// result was destroyed, or was unreachable beyond a stated time. test/README.md lists the times.
//
// The log only tells which results and copies were reported. Whether they still exist, and who can
// reach them, comes from the simulated disks and network. A file that Millrace has deleted without
// such a reason counts as if it still existed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "common/wire/control.h"
#include "common/wire/records.h"
#include "test/sim/absences.h"
#include "test/sim/options.h"
#include "test/sim/world.h"

namespace mr::sim {

class WasteCheck {
 public:
  WasteCheck(World& world, const Options& options)
      : world_(world), options_(options), absences_(world, options.lease) {}

  Absences& absences() { return absences_; }

  // ---- the coordinator
  // Call it once for each durable record, before the answers that have waited for it.
  void OnRecord(const wire::Record& record);
  // Call it in the order in which the coordinator has made its answers.
  void OnAnswer(const wire::Response& response);

  // ---- tasks
  // The attempt runs user code, instead of adopting an earlier result.
  void OnExecuted(const AttemptId& attempt);
  // `digest` stands for the records in the map's output.
  void OnMapOutput(const AttemptId& map, HostId host, uint64_t digest);
  void OnAdopted(const AttemptId& attempt, const AttemptId& earlier);
  void OnRead(const AttemptId& reduce, const AttemptId& map);
  uint64_t DigestOf(const AttemptId& map) const { return outputs_.at(AuthorOf(map)).digest; }

  // ---- map outputs on workers, and their copies
  void OnDestroyed(const AttemptId& map);  // by a fault
  void OnDeleted(const AttemptId& map);    // by Millrace
  // The reduce has used up its tries, because `host` was frozen or a link to it was cut.
  void OnUnreachable(HostId host, const AttemptId& reduce);
  void OnScratchFull(HostId host);
  void OnCopyLost(JobId job, const std::string& name) { lost_copies_.emplace(job, name); }
  // An operator asks to remove the work that failed jobs have kept.
  void OnGc() { has_collected_ = true; }

 private:
  using CopyId = std::pair<JobId, std::string>;
  struct MapOutput {
    HostId host = 0;
    uint64_t digest = 0;
    bool is_lost = false;  // on that host
    bool is_deleted = false;
    std::set<CopyId> copies = {};
  };
  struct Job {
    JobId resumes;
    Duration submitted{};  // by Absences::Uptime()
    std::optional<Duration> stopped = {};
  };

  AttemptId AuthorOf(const AttemptId& attempt) const;
  void OnAssigned(const AttemptId& attempt);
  std::optional<AttemptId> FindFinished(const TaskId& task) const;
  // Describes a replica that makes another run unnecessary; empty if there is none.
  std::string FindReplica(const AttemptId& finished) const;
  bool IsStale(const AttemptId& reduce) const;

  World& world_;
  const Options& options_;
  Absences absences_;
  uint64_t epoch_ = 0;
  std::map<JobId, Job> jobs_;
  // Recorded, but a backup attempt from before the record may still be waiting to be sent.
  std::set<AttemptId> unacknowledged_;
  std::map<TaskId, AttemptId> finished_;
  std::set<AttemptId> assigned_;
  std::map<AttemptId, AttemptId> needless_;  // attempts, and the finished ones that they repeat
  std::map<AttemptId, AttemptId> authors_;   // of adopted results
  std::map<AttemptId, MapOutput> outputs_;   // by author
  std::map<AttemptId, std::set<AttemptId>> inputs_;  // the map outputs that each reduce has read
  std::set<TaskId> repeated_;                        // tasks that have had a reason to run again
  std::map<AttemptId, HostId> unreachable_;          // by the reduce that has yet to report it
  std::set<CopyId> lost_copies_;
  bool has_collected_ = false;
};

}  // namespace mr::sim
