// What requests of workers cost the coordinator's core, without messages and log.
//
// Heartbeats come while a job is blocked: it has waiting tasks, but runs as many as --max-running
// allows. The cost must not grow with the number of idle workers. Short maps come one at a time, or
// many for the worker's queue.
#include <benchmark/benchmark.h>

#include <string>
#include <utility>
#include <vector>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "coordinator/core/coordinator_core.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

class Cluster {
 public:
  Cluster(uint32_t maps, uint32_t reducers, uint32_t max_running) : core_(CoreOptions{}, now_) {
    core_.Step(now_, VersionAgreed{wire::OwnMinor()});
    core_.Step(now_, BlobStored{test::PluginHash(), 1000});
    wire::SubmitJobRequest submit{test::MakeSpec(maps, reducers)};
    submit.nonce = 1;
    submit.spec.config.limits.max_running = max_running;
    Send(std::move(submit));
  }

 protected:
  Actions Send(wire::RequestBody body) {
    wire::Request request;
    request.client = 1;
    request.request_id = ++requests_;
    request.epoch = CoreOptions{}.epoch;
    request.body = std::move(body);
    return core_.Step(now_,
                      RequestReceived{"someone", std::move(request), wire::Principal::Owner()});
  }

  WorkerRef Join(const std::string& name) {
    wire::RegisterRequest request;
    request.name = name;
    request.slots = 1;
    request.data_endpoint = name;
    request.version = "bench";
    const Actions actions = Send(std::move(request));
    for (const Reply& reply : actions.replies) {
      if (const auto* joined = std::get_if<wire::RegisterResponse>(&reply.response.body))
        return joined->worker;
    }
    LOG(FATAL) << name << " was not registered";
    return {};
  }

 private:
  Now now_{Time{} + std::chrono::hours(1), 1'700'000'000'000};
  CoordinatorCore core_;
  uint64_t requests_ = 0;
};

class BlockedCluster : public Cluster {
 public:
  explicit BlockedCluster(int64_t idle_workers) : Cluster(9, 0, 1) {
    busy_ = Join("busy");
    Wait(busy_);  // gets the job's only running task
    running_.attempt = {{JobId{1, 1}, Phase::kMap, 0}, 0, CoreOptions{}.epoch};
    for (int64_t i = 0; i < idle_workers; ++i) {
      idle_.push_back(Join(StrCat("idle", i)));
      Wait(idle_.back());
    }
  }

  // The worker with the running task reports.
  void Report() {
    wire::ReportRequest report;
    report.worker = busy_;
    ++running_.bytes_done;
    report.progress = {running_};
    Send(std::move(report));
  }

  // Each idle worker reports and asks for work again.
  void ReportIdle() {
    for (const WorkerRef worker : idle_) {
      wire::ReportRequest report;
      report.worker = worker;
      Send(std::move(report));
      Wait(worker);
    }
  }

 private:
  void Wait(WorkerRef worker) {
    wire::WorkRequest request;
    request.worker = worker;
    request.free_slots = 1;
    Send(std::move(request));
  }

  WorkerRef busy_;
  wire::AttemptProgress running_;
  std::vector<WorkerRef> idle_;
};

// One worker runs all maps of a job. They take no time.
class ShortMaps : public Cluster {
 public:
  explicit ShortMaps(uint32_t maps) : Cluster(maps, kReducers, 0) { worker_ = Join("w"); }

  void Run(uint32_t queue_room) {
    std::vector<AttemptId> accepted;
    while (true) {
      wire::WorkRequest ask;
      ask.worker = worker_;
      ask.free_slots = 1;
      ask.queue_room = queue_room;
      ask.accepted = std::move(accepted);
      const Actions actions = Send(std::move(ask));
      const auto& work = std::get<wire::WorkResponse>(actions.replies.at(0).response.body);
      if (work.assignments.at(0).attempt.task.phase != Phase::kMap) return;
      wire::ReportRequest report;
      report.worker = worker_;
      accepted.clear();
      for (const wire::Assignment& assignment : work.assignments) {
        accepted.push_back(assignment.attempt);
        report.outcomes.push_back(test::MakeSuccess(assignment.attempt, kReducers));
      }
      Send(std::move(report));
    }
  }

 private:
  static constexpr uint32_t kReducers = 1;
  WorkerRef worker_;
};

// One report. Compare the times with each other: 9,999 idle workers must not double the cost.
void ReportBesideIdleWorkers(benchmark::State& state) {
  BlockedCluster cluster(state.range(0));
  for (auto _ : state) cluster.Report();
}
BENCHMARK(ReportBesideIdleWorkers)->ArgName("idle")->Arg(0)->Arg(2000)->Arg(9999);

// All idle workers once: two requests each.
void RoundOfIdleWorkers(benchmark::State& state) {
  BlockedCluster cluster(state.range(0));
  for (auto _ : state) cluster.ReportIdle();
  state.SetItemsProcessed(state.iterations() * state.range(0) * 2);
}
BENCHMARK(RoundOfIdleWorkers)->ArgName("idle")->Arg(9999)->Unit(benchmark::kMillisecond);

void RunShortMaps(benchmark::State& state) {
  constexpr uint32_t kMaps = 10'000;
  for (auto _ : state) {
    state.PauseTiming();
    ShortMaps job(kMaps);
    state.ResumeTiming();
    job.Run(static_cast<uint32_t>(state.range(0)));
  }
  state.SetItemsProcessed(state.iterations() * kMaps);
}
BENCHMARK(RunShortMaps)->ArgName("queue")->Arg(0)->Arg(64)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace mr::coordinator

BENCHMARK_MAIN();
