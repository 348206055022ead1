// Local runs for tests.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "common/base/hash.h"
#include "submit/history/local_history.h"

namespace mr::submit {

inline constexpr int64_t kSubmitted = 1'700'000'000'000;

inline JobId LocalId(uint64_t number) { return {JobId::kLocal + number, 100 + number}; }

inline wire::JobView JobOf(JobId id, wire::JobState state) {
  wire::JobView job;
  job.id = id;
  job.name = "totals";
  job.user = "ann";
  job.state = state;
  job.submitted_unix_ms = kSubmitted;
  if (wire::IsEnded(state)) job.ended_unix_ms = kSubmitted + 2500;
  return job;
}

inline wire::JobSpec SpecWith(const std::string& plugin) {
  wire::JobSpec spec;
  spec.config.name = "totals";
  spec.config.code.plugin_sha256 = Sha256Hex(plugin);
  return spec;
}

// Keeps a run of this process, with its end.
inline JobId KeepRun(const LocalHistory& history, const std::string& plugin = "plugin",
                     wire::JobState state = wire::JobState::kSucceeded) {
  const Result<JobId> taken = history.TakeIds(1);
  EXPECT_TRUE(taken.has_value()) << taken.error().text;
  const JobId id = LocalId(taken->value - JobId::kLocal);
  const Status begun = history.Begin(JobOf(id, wire::JobState::kQueued), SpecWith(plugin), plugin);
  EXPECT_TRUE(begun.has_value()) << begun.error().text;
  EXPECT_TRUE(history.Run(id).WriteAnswer(wire::JobResponse{JobOf(id, state)}).has_value());
  return id;
}

}  // namespace mr::submit
