#include "packaging/docgen/reference/json_samples.h"

#include <memory>
#include <string>

#include "common/base/strings.h"
#include "coordinator/core/state/manifest.h"
#include "coordinator/core/state/split_planner.h"

namespace mr::sample {
namespace {

constexpr JobId kFailed{43, 0x5be0cd19137e2179};
constexpr JobId kSucceeded{44, 0x1f83d9abfb41bd6b};
constexpr int64_t kStart = kNow - 20'000;
constexpr uint64_t kInputBytes = 27'594'326'016;
constexpr uint64_t kShuffleBytes = 5'583'457'484;
constexpr const char* kInput = "/data/orders/2025-11.tsv";
constexpr const char* kVersion = "0.2.0";

wire::JobSpec Spec() {
  wire::JobSpec spec;
  spec.inputs = {{kInput, "orders", kInputBytes, 0, wire::Compression::kNone}};
  wire::JobConfig& config = spec.config;
  config.name = "november";
  config.user = "alice";
  config.code.plugin_sha256 = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";
  config.code.plugin_name = "totals.so";
  config.code.job_name = "Totals";
  config.code.params = {{"currency", "EUR"}};
  config.code.side_files = {{"rates", "/data/rates.tsv"}};
  config.code.environment = {{"TZ", "UTC"}};
  config.labels = {{"team", "billing"}};
  config.writing.output_dir = "/data/out/november";
  config.code.job_dir = "/data/tmp/november";
  config.shuffle.reducers = 2;
  config.faults.max_failed_permille = 10;
  config.faults.skip_bad_records = 5;
  return spec;
}

wire::Failure Crash() {
  wire::Failure failure;
  failure.cause = wire::FailureCause::kSignal;
  failure.type = "SIGSEGV";
  failure.message = "read of address 0x10";
  failure.function = "map";
  failure.input_path = kInput;
  failure.record_offset = 7'201'337'012;
  failure.record_no = 88'214;
  failure.line_no = 50'402'117;
  failure.excerpt = "o9913427\tu551\tn/a\t2025-11-19";
  failure.record_bytes = failure.excerpt.size();
  failure.stack = {"Parser::field(int) at parser.cpp:88", "Totals::map at totals.cpp:31"};
  failure.log_tail = "09:14:02.118 I  88,000 records\n";
  return failure;
}

wire::ResourceSample Resources() {
  return {.unix_ms = kNow - 400,
          .cpu_millicores = 2'940,
          .cpu_limit_millicores = 8'000,
          .memory_bytes = 1'811'939'328,
          .memory_limit_bytes = 33'554'432'000,
          .scratch_used_bytes = 566'935'683'072,
          .scratch_total_bytes = 984'373'075'968,
          .host_cpu_millicores = 3'120,
          .host_cpu_total_millicores = 8'000,
          .host_memory_bytes = 3'087'007'744,
          .host_memory_total_bytes = 33'554'432'000,
          .host_disk_read_bytes_per_s = 188'743'680,
          .host_disk_write_bytes_per_s = 41'943'040,
          .host_disk_busy_permille = 312,
          .host_network_receive_bytes_per_s = 52'114,
          .host_network_send_bytes_per_s = 73'400'320};
}

wire::WorkerView Worker() {
  wire::WorkerView worker;
  worker.name = "node05";
  worker.host = "node05.example.org";
  worker.version = kVersion;
  worker.alive = true;
  worker.taken_out = true;
  worker.slots = 8;
  worker.busy = 3;
  worker.gpus = {"0", "1"};
  worker.busy_gpu_milli = 1500;
  worker.last_seen_unix_ms = kNow - 400;
  worker.tasks_completed = 1'204;
  worker.tasks_failed = 2;
  worker.scratch_free_bytes = 412'316'860'416;
  worker.labels = {{"rack", "b2"}};
  worker.note = "new disk";
  worker.outputs_held = 61;
  worker.resources = Resources();
  worker.sandbox = {wire::SandboxLevel::kBasic,
                    {"no-new-privs", "landlock", "landlock-signals", "capabilities", "seccomp"},
                    {{"hidden-files", "a user namespace: Operation not permitted"}}};
  return worker;
}

}  // namespace

wire::JobView RunningJob() {
  const wire::JobSpec spec = Spec();
  wire::JobView job;
  job.id = kFailed;
  job.version = 913;
  job.name = spec.config.name;
  job.user = spec.config.user;
  job.labels = spec.config.labels;
  job.plugin_name = spec.config.code.plugin_name;
  job.job_name = spec.config.code.job_name;
  job.state = wire::JobState::kRunning;
  job.submitted_unix_ms = kStart;
  job.started_unix_ms = kStart + 12;
  job.output_dir = spec.config.writing.output_dir;
  job.input_files = 1;
  job.input_bytes = kInputBytes;
  job.map = {412, 297, 8, 4, kInputBytes, 20'199'046'643, {}, 0, 1, 1};
  job.shuffle.bytes_total = 4'025'016'123;
  job.reduce = {2, 0, 0, 0, 4'025'016'123, 0, {}, 0, 0, 0};
  job.counters = {{"lines_skipped", 12},
                  {"mr.cpu_ms", 41'870},
                  {"mr.map_input_records", 138'702'118},
                  {"mr.skipped_records", 0}};
  job.warnings = {
      "j43-m12 is taking 2.3 times as long as others, on node02; a backup attempt runs on node05",
      "j43-m107.0 failed on node03 (1 of 4): SIGSEGV: read of address 0x10"};
  job.cpu_ms = 41'870;
  job.peak_memory_bytes = 641'728'512;
  job.time_use = {21, 41'870'000, 310'000, 2'240'000, 480'000, 6'100'000, 90'000};
  return job;
}

wire::JobView FailedJob() {
  wire::JobView job = RunningJob();
  job.state = wire::JobState::kFailed;
  job.reason = "j43-m107 failed 4 times (--max-attempts 4): SIGSEGV: read of address 0x10";
  job.ended_unix_ms = kStart + 6'100;
  job.map.running = 0;
  job.kept_maps = job.map.done;
  job.left_behind = "the cleanup failed; temporary files may remain in " + job.output_dir;
  wire::FailureReport& report = job.failure.emplace();
  report.attempt = {{job.id, Phase::kMap, 107}, 3, 1};
  report.worker_name = "node03";
  report.attempts_failed = 4;
  report.same_record = true;
  report.failure = Crash();
  return job;
}

coordinator::JobEntry SucceededEntry() {
  coordinator::JobEntry job;
  job.id = kSucceeded;
  job.submitted_unix_ms = kStart + 10'000;
  job.spec = Spec();
  job.plan = coordinator::PlanSplits(job.spec).value();
  job.maps.resize(job.plan.size());
  job.maps[107].given_up = true;
  job.maps[107].failures = {{{}, "node03", Crash(), 0}};
  wire::MapResult map;
  map.skipped = {
      {kInput, 805'310'113, 71, 18, "o17\tu9\t\t2025-11-03", "mr::BadRecord: '' is not an amount"}};
  job.maps[12].completion = {{}, map, {}, {}};
  job.reduces.resize(2);
  const wire::ReduceResult first{{{"part-r-00000", 1'502, 15, 0xa54ff53a5f1d36f1}}, {}};
  const wire::ReduceResult second{{{"part-r-00001", 1'468, 15, 0x510e527fade682d1}},
                                  {{"", 0, 8, 4, "u551", "mr::BadRecord: the total is negative"}}};
  job.reduces[0].completion = {{}, first, {}, {}};
  job.reduces[1].completion = {{}, second, {}, {}};
  return job;
}

wire::JobView SucceededJob() {
  const coordinator::JobEntry entry = SucceededEntry();
  wire::JobView job = RunningJob();
  job.id = entry.id;
  job.state = wire::JobState::kSucceeded;
  job.reason = "without 1 of 412 map tasks, which failed (--max-failed-tasks 1%)";
  job.submitted_unix_ms = entry.submitted_unix_ms;
  job.started_unix_ms = entry.submitted_unix_ms + 9;
  job.ended_unix_ms = entry.submitted_unix_ms + 8'250;
  job.map = {412, 411, 0, 5, kInputBytes, kInputBytes, {}, 1, 0, 0};
  job.shuffle.bytes_total = job.shuffle.bytes_done = kShuffleBytes;
  job.reduce = {2, 2, 0, 0, kShuffleBytes, kShuffleBytes, {}, 0, 0, 0};
  job.counters = {{"lines_skipped", 17},
                  {"mr.cpu_ms", 58'031},
                  {"mr.map_input_records", 192'408'227},
                  {"mr.skipped_records", 2}};
  job.files = coordinator::PublishedFiles(entry);
  job.cpu_ms = 58'031;
  return job;
}

wire::TaskView Task() {
  wire::TaskView task;
  task.id = {kFailed, Phase::kMap, 12};
  task.state = wire::TaskState::kCompleted;
  task.input = SucceededEntry().plan.Describe(12);
  const uint64_t bytes = 64u << 20;
  task.attempts = {{{task.id, 0, 1},
                    wire::AttemptState::kAborted,
                    "node02",
                    kStart + 900,
                    kStart + 4'700,
                    50'331'648,
                    bytes,
                    350'911,
                    "another attempt of the task was first",
                    false,
                    0,
                    3'718,
                    603'979'776},
                   {{task.id, 1, 1},
                    wire::AttemptState::kCompleted,
                    "node05",
                    kStart + 3'800,
                    kStart + 4'690,
                    bytes,
                    bytes,
                    467'003,
                    "",
                    true,
                    0,
                    871,
                    598'736'896}};
  task.counters = {{"lines_skipped", 1}, {"mr.map_input_records", 467'003}};
  return task;
}

wire::ClusterResponse Cluster() {
  wire::ClusterResponse cluster;
  cluster.cluster = "prod";
  cluster.version = kVersion;
  cluster.protocol = "1.0";
  cluster.started_unix_ms = kNow - 86'400'000;
  cluster.http = "http://node01:4611";
  cluster.jobs_running = 1;
  cluster.workers = {Worker()};
  cluster.members = {{1, "tcp://node01:4612", true, true, 20'418, "node01:4680", "1.0"},
                     {2, "tcp://node02:4612", false, true, 20'418, "node02:4680", "1.0"},
                     {3, "tcp://node03:4612", false, false, 19'977, "node03:4680", "1.0"}};
  cluster.term = 7;
  cluster.commit_index = cluster.applied_index = 20'418;
  return cluster;
}

wire::ExplainResponse Explanation() {
  const auto tasks = [](Phase phase, uint32_t first, uint32_t count) {
    std::vector<TaskId> ids;
    for (uint32_t i = 0; i < count; ++i) ids.push_back({kFailed, phase, first + i});
    return ids;
  };
  return {kFailed,
          wire::JobState::kRunning,
          "j43 is running: map 297 of 412 done, 8 running; reduce 0 of 2 done, 0 running",
          {{Phase::kMap, 107, tasks(Phase::kMap, 305, 10),
            "every slot is busy, 8 of 8 in use by 8 tasks of this job", "add workers or --slots"},
           {Phase::kReduce, 2, tasks(Phase::kReduce, 0, 2),
            "reduces start when all maps are completed; 115 of 412 maps are not", ""}},
          {{"MR2003",
            wire::Severity::kWarning,
            "straggler",
            "j43-m211 has run for 12.6 s on node05; the median is 3 s",
            "mrsubmit drain node05",
            tasks(Phase::kMap, 211, 1),
            {"node05"},
            {},
            9600}}};
}

wire::GetLogResponse Log() {
  return {{{kFailed, Phase::kMap, 107}, 3, 1},
          wire::AttemptState::kFailed,
          0,
          Crash().log_tail,
          0,
          false};
}

wire::JobEvent Event() {
  return {.seq = {1'764'576'003'507, 2'117},
          .unix_ms = 1'764'580'442'118,
          .kind = wire::EventKind::kAttemptFailed,
          .task = TaskId{kFailed, Phase::kMap, 107},
          .attempt = 3,
          .worker_name = "node03",
          .text = "SIGSEGV: read of address 0x10",
          .left_out = 1204,
          .job = kFailed};
}

wire::SubmitJobResponse Plan() {
  const coordinator::JobEntry job = SucceededEntry();
  wire::SubmitJobResponse plan;
  plan.map_count = static_cast<uint32_t>(job.maps.size());
  plan.reduce_count = static_cast<uint32_t>(job.reduces.size());
  plan.input_bytes = kInputBytes;
  for (size_t i = 0; i < 3; ++i) plan.preview.push_back(job.plan.Describe(i));
  return plan;
}

wire::GcResponse Freed() { return {{}, 297, 4'025'016'123, 1, 1'048'920, 3}; }

std::vector<submit::Leftover> Leftovers() {
  std::vector<submit::Leftover> leftovers(2);
  leftovers[0].job = kFailed;
  leftovers[0].bytes = 1'502;
  leftovers[1].job = {45, 0x9b05688c2b3e6c1f};
  leftovers[1].bytes = 40'960;
  for (submit::Leftover& leftover : leftovers)
    leftover.path = StrCat("/data/out/november/.millrace/", JobFileName(leftover.job));
  return leftovers;
}

submit::Settings Settings() {
  submit::Settings settings;
  settings.AddWeaker("coordinator", {{"file:/nfs/mr/prod.json"}, "MR_COORDINATOR"});
  settings.AddWeaker("labels", {{"team=billing", "stage=test"}, "/etc/mr/mr.toml:12"});
  return settings;
}

}  // namespace mr::sample
