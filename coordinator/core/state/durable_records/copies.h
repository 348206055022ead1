// Records of copies of map outputs.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "coordinator/core/state/durable_records/rules.h"

namespace mr::coordinator {

// Checks that the attempts completed maps of one active job, and have a copy exactly if `copied`.
inline Status RequireOutputs(const State& state, const std::vector<AttemptId>& maps, bool copied) {
  if (maps.empty() || std::ranges::adjacent_find(maps, std::greater_equal<>()) != maps.end())
    return Refuse("the maps of a copy are missing, or not in order");
  MR_ASSIGN_OR_RETURN(const JobEntry* job, FindIn(state, maps[0].task.job, JobStage::kActive));
  for (const AttemptId& map : maps) {
    const TaskEntry* task = job->Find(map.task);
    if (task == nullptr || map.task.phase != Phase::kMap || job->map_only() || !task->completion ||
        task->completion->attempt != map)
      return Refuse(StrCat(ToString(map), " has no map output to copy"));
    if (task->copy.empty() == copied)
      return Refuse(StrCat(ToString(map), copied ? " has no copy" : " has a copy already"));
  }
  return {};
}

inline void ForgetCopy(JobEntry& job, TaskEntry& map) {
  if (!map.copy.empty()) --job.maps_copied;
  map.copy.clear();
}

inline std::string DescribeMaps(const std::vector<AttemptId>& maps) {
  if (maps.empty()) return "nothing";
  return ToString(maps[0]) + (maps.size() > 1 ? StrCat(" and ", maps.size() - 1, " more") : "");
}

template <>
struct Rules<wire::MapsCopied> {
  static Status Validate(const State& state, const wire::MapsCopied& record) {
    if (record.copy.empty()) return Refuse("a copy has no name");
    return RequireOutputs(state, record.maps, /*copied=*/false);
  }
  static void Apply(State& state, const wire::MapsCopied& record) {
    for (const AttemptId& map : record.maps) {
      state.At(map.task).copy = record.copy;
      ++state.At(map.task.job).maps_copied;
    }
  }
  static std::string Describe(const wire::MapsCopied& record) {
    return StrCat("MapsCopied ", DescribeMaps(record.maps), " to ", record.copy);
  }
  // In a snapshot, this record must follow the task's completion.
  static void Save(const JobEntry& job, const TaskId& id, SnapshotWriter& snapshot) {
    const TaskEntry& task = job.At(id);
    if (task.completion && !task.copy.empty())
      snapshot.Add(wire::MapsCopied{{task.completion->attempt}, task.copy});
  }
};

template <>
struct Rules<wire::CopiesDropped> {
  static Status Validate(const State& state, const wire::CopiesDropped& record) {
    return RequireOutputs(state, record.maps, /*copied=*/true);
  }
  static void Apply(State& state, const wire::CopiesDropped& record) {
    for (const AttemptId& map : record.maps) ForgetCopy(state.At(map.task.job), state.At(map.task));
  }
  static std::string Describe(const wire::CopiesDropped& record) {
    return StrCat("CopiesDropped of ", DescribeMaps(record.maps));
  }
};

template <>
struct Rules<wire::CopyingBegan> {
  static Status Validate(const State& state, const wire::CopyingBegan& record) {
    MR_ASSIGN_OR_RETURN(const JobEntry* job, FindIn(state, record.job, JobStage::kActive));
    if (job->copying_began) return Refuse(StrCat(ToString(record.job), " begins to copy twice"));
    return {};
  }
  static void Apply(State& state, const wire::CopyingBegan& record) {
    state.At(record.job).copying_began = true;
  }
  static std::string Describe(const wire::CopyingBegan& record) {
    return StrCat("CopyingBegan ", ToString(record.job));
  }
  static void Save(const JobEntry& job, SnapshotWriter& snapshot) {
    if (job.copying_began) snapshot.Add(wire::CopyingBegan{job.id});
  }
};

}  // namespace mr::coordinator
