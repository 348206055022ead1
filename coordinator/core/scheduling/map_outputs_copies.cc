// Copies of map outputs: when they are ordered, recorded and dropped (docs/design/copies.md).
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "coordinator/core/components/copy_trouble.h"
#include "coordinator/core/scheduling/map_outputs.h"

namespace mr::coordinator {
namespace {

// Finding a bad copy costs a reduce attempt. After this many, all of the job's copies are dropped.
constexpr uint32_t kMaxBadCopies = 8;

bool IsLeaving(const Worker& worker) { return worker.draining || worker.taken_out; }

CopyOrders::Output OutputToCopy(const JobEntry& job, const AttemptId& map) {
  const Completion* won = job.At(map.task).Latest();
  CHECK(won != nullptr) << ToString(map) << " is held, but has not won";
  return {map, std::get<wire::MapResult>(won->result).output_bytes,
          static_cast<double>(won->times.ended_unix_ms) -
              static_cast<double>(won->times.started_unix_ms)};
}

// An order is repeated in every response to the worker, so it omits fields that may be large.
wire::CopyOrder MakeCopyOrder(const State& state, std::vector<AttemptId> maps) {
  const JobEntry& job = state.At(maps.front().task.job);
  wire::CopyOrder order{"", std::move(maps), job.spec.config, job.owner};
  order.config.code.params.clear();
  order.config.plan.range_bounds.clear();
  order.config.plan.damaged_files.clear();
  order.config.plan.input_schema.clear();
  order.config.plan.table_schemas.clear();
  return order;
}

}  // namespace

bool MapOutputs::WantsCopies(const JobEntry& job, const Worker& worker) const {
  const wire::CopyPolicy policy = job.spec.config.shuffle.copy_maps;
  if (policy == wire::CopyPolicy::kOff || core_.RunOf(job.id).copies_evicted) return false;
  const bool is_time = policy == wire::CopyPolicy::kOn || job.copying_began || IsLeaving(worker);
  return is_time && job.needs_map_outputs() && core_.CanCopy(job) &&
         KnowsCopies(worker.info.minor) &&
         core_.copies.MayOrder(worker.id, job.id, worker.draining, core_.now.mono);
}

void MapOutputs::OrderCopies(const Worker& worker, wire::ReportResponse& response) {
  std::vector<CopyOrders::Output> outputs;
  for (auto next = worker.uncopied.begin(); next != worker.uncopied.end();) {
    const JobEntry& job = core_.JobOf(next->task.job);
    const auto last = RangeOf(worker.uncopied, job.id).second;
    if (WantsCopies(job, worker)) {
      for (; next != last; ++next) outputs.push_back(OutputToCopy(job, *next));
    }
    next = last;
  }
  if (!outputs.empty()) {
    for (auto& maps : core_.copies.Plan(worker.id, std::move(outputs), IsLeaving(worker))) {
      core_.copies.Open(worker.id, core_.options.epoch,
                        MakeCopyOrder(core_.state(), std::move(maps)));
    }
  }
  response.copies = core_.copies.OpenFor(worker.id);
  response.all_copied = worker.draining && !worker.map_outputs.empty() && worker.uncopied.empty();
}

bool MapOutputs::OnCopied(Worker& worker, const wire::CopyOutcome& outcome) {
  std::optional<std::vector<AttemptId>> maps =
      core_.copies.Close(worker.id, outcome, core_.now.mono);
  if (!maps) return false;
  JobRun& run = core_.RunOf(outcome.job);
  if (!outcome.error.empty()) {
    ++core_.totals.copies_failed;
    if (core_.copies.FailuresInARow(worker.id, run.id) == 1 &&
        core_.JobOf(run.id).needs_map_outputs()) {
      run.Warn(CopyFailureText(worker, core_.copies.LastError(worker.id, run.id)));
    }
    return true;
  }
  ++core_.totals.copies_written;
  core_.totals.copied_bytes += outcome.size_bytes;
  // Since the order, outputs may have been lost or discarded, and the job may have finished.
  std::erase_if(*maps, [&](const AttemptId& map) { return !worker.uncopied.contains(map); });
  if (maps->empty() || run.copies_evicted) return true;
  if (core_.JobOf(run.id).maps_copied == 0) ++core_.supply;  // old workers cannot run the job
  core_.Commit(wire::MapsCopied{*maps, outcome.name});
  for (const AttemptId& map : *maps) {
    worker.uncopied.erase(map);
    core_.sources.Changed(run.id, map.task.index);
  }
  core_.Note(run.id, {.kind = wire::EventKind::kOutputsCopied,
                      .worker_name = worker.info.name,
                      .text = StrCat(Counted(maps->size(), "map output"), ", ",
                                     FormatSize(outcome.size_bytes))});
  run.Changed();
  return true;
}

void MapOutputs::BeginCopying(const JobEntry& job, std::string_view why) {
  if (job.copying_began || job.spec.config.shuffle.copy_maps != wire::CopyPolicy::kAuto ||
      !core_.CanCopy(job) || core_.RunOf(job.id).copies_evicted)
    return;
  core_.Commit(wire::CopyingBegan{job.id});
  core_.RunOf(job.id).Warn(StrCat(why, ", so workers copy each output when it is complete"));
}

void MapOutputs::OnCopiesEvicted(JobId id) {
  core_.RunOf(id).copies_evicted = true;
  if (core_.JobOf(id).maps_copied == 0) return;
  DropCopies(id, std::nullopt,
             "the output needs its space, so the job makes no more copies; --copy-dir keeps them "
             "elsewhere");
}

void MapOutputs::DropCopy(JobId id, const wire::Failure& failure) {
  std::optional<std::string_view> only = failure.failed_copy;
  if (++core_.RunOf(id).bad_copies >= kMaxBadCopies) only.reset();
  DropCopies(id, only, Printable(failure.message, kMaxCopyErrorBytes));
}

// Drops the copy named `only`, or else all. A map runs again only if no worker has its output.
void MapOutputs::DropCopies(JobId id, std::optional<std::string_view> only, std::string_view why) {
  std::vector<AttemptId> maps;
  for (const TaskEntry& map : core_.JobOf(id).maps) {
    if (map.completion && !map.copy.empty() && (!only || map.copy == *only))
      maps.push_back(map.completion->attempt);
  }
  core_.Commit(wire::CopiesDropped{maps});
  ++core_.supply;
  core_.RunOf(id).Warn(
      StrCat("the copy of ", Counted(maps.size(), "map output"), " is given up: ", why));
  for (const AttemptId& map : maps) {
    if (Worker* holder = core_.workers.Find(core_.TaskOf(map.task).output_at)) {
      holder->uncopied.insert(map);
      core_.sources.Changed(id, map.task.index);
    } else {
      Lose(map, "its worker has gone, and its copy cannot be read");
    }
  }
}

}  // namespace mr::coordinator
