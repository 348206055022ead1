// history_client COORDINATOR: three clients submit, change, watch, list and kill jobs until
// SIGTERM. Prints each call as a line of a history (test/sim/history_file.h) as soon as it ends.
//
// The jobs need more slots than any worker has. So they never run, and only these clients change
// them. Each job is two objects of the model: the job itself, and a register for its priority.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "common/base/hash.h"
#include "common/base/random.h"
#include "common/base/strings.h"
#include "common/net/client.h"
#include "test/sim/linearizability.h"

namespace mr::test {
namespace {

constexpr int kClients = 3;
constexpr size_t kRecentJobs = 6;  // each list is compared with this many of the newest jobs
constexpr size_t kJobsMax = 900;   // all jobs must fit in one list, and in the members' --history
constexpr Duration kPause = std::chrono::milliseconds(40);
constexpr Duration kTimeout = std::chrono::milliseconds(1500);  // allows one retry after silence
constexpr Duration kShortTimeout = std::chrono::milliseconds(200);  // ends within an election
constexpr Duration kLastTimeout = std::chrono::seconds(30);
constexpr char kUser[] = "history-client";
constexpr char kPlugin[] = "no plugin: nothing loads it";

uint64_t NowUs() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

std::string JobKey(uint64_t nonce) { return StrCat("job ", nonce); }
std::string PriorityKey(uint64_t nonce) { return StrCat("priority of job ", nonce); }

// A register starts at 0, and a job at normal priority.
uint64_t RegisterValue(wire::Priority priority) {
  return static_cast<uint64_t>(priority) ^ static_cast<uint64_t>(wire::Priority::kNormal);
}

void Record(const Operation& op) {
  std::puts(ToString(op).c_str());
  std::fflush(stdout);
}

void RecordView(const wire::JobView& job, uint64_t called_at, uint64_t returned_at) {
  const bool killed =
      job.state == wire::JobState::kFinishing || job.state == wire::JobState::kKilled;
  Record({OpKind::kStatus, JobKey(job.id.nonce), 0, called_at, returned_at,
          job.id.value | (killed ? kKilledBit : 0)});
  Record({OpKind::kStatus, PriorityKey(job.id.nonce), 0, called_at, returned_at,
          RegisterValue(job.priority)});
}

// The jobs that any client has submitted or is submitting. Any thread.
class Jobs {
 public:
  // Returns the job's index. Its number is 0 until the submission is answered.
  size_t Add(uint64_t nonce) {
    const std::lock_guard lock(mutex_);
    jobs_.push_back({0, nonce});
    return jobs_.size() - 1;
  }
  void Name(size_t index, JobId job) {
    const std::lock_guard lock(mutex_);
    jobs_[index] = job;
  }
  std::vector<JobId> Newest(size_t count) const {
    const std::lock_guard lock(mutex_);
    return {jobs_.end() - static_cast<ptrdiff_t>(std::min(count, jobs_.size())), jobs_.end()};
  }

 private:
  mutable std::mutex mutex_;
  std::vector<JobId> jobs_;
};

// One client with its own connection. One thread.
class Caller {
 public:
  Caller(const std::string& coordinator, Jobs& jobs)
      : client_(net::Client::Connect(context_, coordinator, "", kLastTimeout).value()),
        jobs_(jobs) {}

  void Step() {
    // Each open call doubles the checker's search, so a client changes nothing during an outage.
    if (in_outage_) {
      in_outage_ = !List(jobs_.Newest(kRecentJobs), kTimeout);
      return;
    }

    if (!own_ && jobs_.Newest(kJobsMax).size() < kJobsMax) return Submit();
    const std::vector<JobId> recent = jobs_.Newest(kRecentJobs);
    const JobId any = recent[random_.Below(recent.size())];
    const uint64_t choice = random_.Below(20);
    if (choice < 6 || any.value == 0 || !own_) return (void)List(recent, Timeout());
    if (choice < 12) return Watch(any);
    if (choice < 18) return Set(choice < 15 ? any : *own_);
    Kill(choice == 18 ? any : *own_);
  }

  // Records what one list says about each of `wanted`. False if there is no answer.
  bool List(const std::vector<JobId>& wanted, Duration timeout) {
    wire::ListJobsRequest request;
    request.limit = 1000;
    const uint64_t called_at = NowUs();
    const auto answer = client_->Ask<wire::ListJobsResponse>(request, timeout);
    const uint64_t returned_at = NowUs();
    if (!answer) return false;

    for (const JobId& id : wanted) {
      bool listed = false;
      // Two jobs with one nonce give two results, which the model cannot reconcile.
      for (const wire::JobView& job : answer->jobs) {
        if (job.id.nonce != id.nonce) continue;
        RecordView(job, called_at, returned_at);
        listed = true;
      }
      if (!listed) Record({OpKind::kStatus, JobKey(id.nonce), 0, called_at, returned_at, 0});
    }
    return true;
  }

 private:
  // Some calls give up early, so that faults leave outcomes unknown.
  Duration Timeout() { return random_.Chance(0.5) ? kShortTimeout : kTimeout; }

  void RecordChange(const Operation& op) {
    Record(op);
    in_outage_ = op.returned_at == kNever;
  }

  void Submit() {
    const std::string plugin = kPlugin;
    const wire::PutBlobRequest upload{Sha256Hex(plugin), plugin.size(), 0, plugin};
    if (!client_->Ask<wire::PutBlobResponse>(upload, Timeout())) return;

    wire::SubmitJobRequest request;
    request.nonce = RandomSeed() | 1;
    request.spec.inputs.push_back({"/nonexistent/input", "", 1, 1, wire::Compression::kNone});
    wire::JobConfig& config = request.spec.config;
    config.name = config.code.job_name = config.user = kUser;
    config.code.plugin_sha256 = upload.sha256;
    config.code.plugin_name = "none.so";
    config.writing.output_dir = StrCat("/nonexistent/output-", request.nonce);
    config.splits.split_bytes = 64u << 20;
    config.limits.slots_per_task = 64;

    const size_t index = jobs_.Add(request.nonce);
    Operation op{.kind = OpKind::kSubmit, .key = JobKey(request.nonce), .called_at = NowUs()};
    if (const auto answer = client_->Ask<wire::SubmitJobResponse>(request, Timeout())) {
      op.returned_at = NowUs();
      op.result = answer->job.value;
      own_ = answer->job;
      jobs_.Name(index, answer->job);
    } else {
      std::fprintf(stderr, "submit: %s\n", answer.error().text.c_str());
    }
    RecordChange(op);
  }

  void Watch(JobId job) {
    wire::WatchJobRequest request;
    request.job = job;
    const uint64_t called_at = NowUs();
    const auto answer = client_->Ask<wire::JobResponse>(request, Timeout());
    if (answer) return RecordView(answer->job, called_at, NowUs());
    if (answer.error().code == ErrorCode::kNotFound)
      Record({OpKind::kStatus, JobKey(job.nonce), 0, called_at, NowUs(), 0});
  }

  void Set(JobId job) {
    wire::SetJobRequest request;
    request.job = job;
    request.priority = static_cast<wire::Priority>(random_.Below(3));
    Operation op{OpKind::kSwap, PriorityKey(job.nonce), RegisterValue(*request.priority), NowUs()};
    const auto answer = client_->Ask<wire::SetJobResponse>(request, Timeout());
    if (answer) {
      op.returned_at = NowUs();
    } else if (answer.error().code == ErrorCode::kInvalidArgument) {
      // The refusal says that the job has ended.
      op = {OpKind::kStatus, JobKey(job.nonce), 0, op.called_at, NowUs(), job.value | kKilledBit};
      if (own_ == job) own_.reset();
    }
    RecordChange(op);
  }

  void Kill(JobId job) {
    wire::KillRequest request;
    request.job = job;
    Operation op{.kind = OpKind::kKill, .key = JobKey(job.nonce), .called_at = NowUs()};
    const auto answer = client_->Ask<wire::KillResponse>(request, Timeout());
    if (answer || answer.error().code == ErrorCode::kNotFound) {
      op.returned_at = NowUs();
      op.result = answer ? 1 : 0;
      if (own_ == job) own_.reset();
    }
    RecordChange(op);
  }

  net::NetContext context_;
  const std::unique_ptr<net::Client> client_;
  Jobs& jobs_;
  Random random_{RandomSeed()};
  std::optional<JobId> own_;  // submitted by this client, and not known to have ended
  bool in_outage_ = false;    // the last change got no answer, nor has any call since
};

int Main(const std::string& coordinator) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);

  Jobs jobs;
  std::atomic<bool> done{false};
  std::vector<std::thread> threads;
  for (int i = 0; i < kClients; ++i) {
    threads.emplace_back([&] {
      Caller caller(coordinator, jobs);
      for (; !done; std::this_thread::sleep_for(kPause)) caller.Step();
    });
  }
  int signal = 0;
  sigwait(&signals, &signal);
  done = true;
  for (std::thread& thread : threads) thread.join();

  // The last list covers every job, so that it shows any acknowledged change that was lost.
  if (Caller(coordinator, jobs).List(jobs.Newest(kJobsMax + kClients), kLastTimeout)) return 0;
  std::fputs("history_client: the coordinator did not answer the last list\n", stderr);
  return 1;
}

}  // namespace
}  // namespace mr::test

int main(int argc, char** argv) {
  if (argc == 2) return mr::test::Main(argv[1]);
  std::fputs("usage: history_client COORDINATOR\n", stderr);
  return 2;
}
