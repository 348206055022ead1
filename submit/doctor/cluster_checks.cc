#include "submit/doctor/cluster_checks.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/abi/mr_abi.h"
#include "common/base/strings.h"
#include "common/io/marked_directory.h"
#include "common/net/port_probe.h"
#include "common/socket/endpoint.h"
#include "submit/client/cluster.h"

namespace mr::submit {
namespace {

constexpr int64_t kAskTimeoutMs = 2000;  // looking up the host name takes time as well
constexpr Duration kPortTimeout = std::chrono::milliseconds(1500);
constexpr int64_t kClockLimitMs = 1000;
constexpr Duration kSlowRoundTrip = std::chrono::milliseconds(50);

std::string MillisecondText(Duration time) {
  const auto us = std::chrono::duration_cast<std::chrono::microseconds>(time).count();
  return StrCat(static_cast<double>(us / 10) / 100, " ms");
}

std::string SecondsText(int64_t ms) { return StrCat(static_cast<double>(ms / 10) / 100, " s"); }

// ---- asking

Finding AskCoordinator(const Settings& settings, ClusterState& state) {
  const bool chosen = settings.Has("coordinator");
  const auto failed = [&](const std::string& problem) -> Finding {
    // Not every user has a cluster.
    if (!chosen) {
      return {"", Health::kWarning, "none is configured, and none runs on this machine",
              "-c ENDPOINT to check one, or --local for this machine only"};
    }
    return {"", Health::kFailed, problem, "start mrcoordinator there, or name another with -c"};
  };
  const auto cluster = Cluster::Connect(settings);
  if (!cluster) return failed(cluster.error().text);
  std::array<Duration, 5> times;
  for (Duration& time : times) {
    const SystemClock clock;
    const Now begin = clock.Read();
    auto answer = (*cluster)->Ask<wire::ClusterResponse>(wire::GetClusterRequest{});
    if (!answer) {
      // The advice for a timeout is meant for other commands.
      const bool is_silent = answer.error().code == ErrorCode::kTimeout;
      return failed(is_silent ? (*cluster)->ExplainSilence().problem : answer.error().text);
    }
    const Now end = clock.Read();
    time = end.mono - begin.mono;
    state.cluster = std::move(*answer);
    state.clock_ahead_ms = state.cluster.now_unix_ms - (begin.unix_ms + end.unix_ms) / 2;
  }
  std::sort(times.begin(), times.end());
  state.round_trip = times[times.size() / 2];
  state.endpoint = (*cluster)->endpoint();
  state.encrypted = (*cluster)->encrypted();
  const std::string text = StrCat(state.endpoint, " answers within ",
                                  MillisecondText(state.round_trip), " (median of 5)");
  if (state.round_trip <= kSlowRoundTrip) return {"", Health::kOk, text, ""};
  return {"", Health::kWarning, StrCat(text, "; short jobs will feel slow"),
          "run mrsubmit closer to the coordinator"};
}

// ---- judging

Finding JudgeVersion(const ClusterState& state, const std::string& own) {
  const std::string& version = state.cluster.version;
  if (version == own) return {"version", Health::kOk, StrCat(own, ", as here"), ""};
  return {"version", Health::kWarning, StrCat("the coordinator is ", version, ", mrsubmit ", own),
          "use the same version everywhere"};
}

Finding JudgeClock(const ClusterState& state) {
  int64_t worst = state.clock_ahead_ms;
  std::string whose = "the coordinator's clock";
  for (const wire::WorkerView& worker : state.cluster.workers) {
    const int64_t ahead = worker.clock_ahead_ms + state.clock_ahead_ms;
    if (!worker.alive || std::abs(ahead) <= std::abs(worst)) continue;
    worst = ahead;
    whose = StrCat("the clock of worker ", worker.name);
  }
  if (std::abs(worst) <= kClockLimitMs)
    return {"clocks", Health::kOk, StrCat("all within ", SecondsText(std::abs(worst))), ""};
  return {"clocks", Health::kWarning,
          StrCat(whose, " is ", SecondsText(std::abs(worst)), worst > 0 ? " ahead" : " behind",
                 "; at most 1 s keeps times in logs and reports comparable"),
          "run an NTP client, such as chrony, on every machine"};
}

Finding JudgeKeys(const ClusterState& state) {
  if (state.encrypted) return {"keys", Health::kOk, "the connection is encrypted", ""};
  if (net::IsLoopbackEndpoint(state.endpoint))
    return {"keys", Health::kOk, "none, and only this machine can connect", ""};
  return {"keys", Health::kWarning,
          StrCat("none, so anyone who can reach ", state.endpoint, " can run programs there"),
          "mrsubmit config keygen, then --auth curve"};
}

std::vector<Finding> JudgeMembers(const wire::ClusterResponse& cluster) {
  std::vector<Finding> findings;
  for (const std::string& alarm : cluster.alarms)
    findings.push_back({"alarm", Health::kFailed, Printable(alarm, 1000), ""});
  if (cluster.members.empty()) return findings;
  std::vector<std::string> silent;
  std::string leader = "none";
  for (const wire::MemberView& member : cluster.members) {
    if (member.leads) leader = StrCat(member.node);
    if (!member.answers && !member.leads) silent.push_back(StrCat(member.node));
  }
  const std::string text = StrCat(cluster.members.size() - silent.size(), " of ",
                                  cluster.members.size(), " answer; member ", leader, " leads");
  if (silent.empty())
    findings.push_back({"members", Health::kOk, text, ""});
  else
    findings.push_back(
        {"members", Health::kWarning, text, StrCat("restart member ", Join(silent, ", "))});
  return findings;
}

// What is wrong with a worker; empty if nothing is.
std::string WorkerProblem(const wire::WorkerView& worker, const std::string& own_version) {
  if (std::string why = WhyIdle(worker); !why.empty()) return why;
  if (!worker.note.empty()) return Printable(worker.note);
  // Only plugins with rows need more, and their jobs are refused with the reason.
  if (worker.abi_major != MR_ABI_MAJOR || worker.abi_minor < MR_ABI_MINOR_WITHOUT_ROWS)
    return StrCat("runs plugins of ABI ", worker.abi_major, ".", worker.abi_minor,
                  ", but here they are built for ", MR_ABI_MAJOR, ".", MR_ABI_MINOR_WITHOUT_ROWS);
  if (worker.version != own_version) return StrCat("has version ", worker.version);
  return "";
}

std::vector<Finding> JudgeWorkers(const wire::ClusterResponse& cluster,
                                  const std::string& own_version) {
  const wire::LiveWorkers live = wire::CountLive(cluster.workers);
  if (live.count == 0)
    return {
        {"workers", Health::kFailed, "none is alive, so no job can run", "mrworker -c ENDPOINT"}};
  std::vector<Finding> findings;
  uint64_t least = UINT64_MAX;
  for (const wire::WorkerView& worker : cluster.workers) {
    if (worker.alive) least = std::min(least, worker.scratch_free_bytes);
    const std::string problem = WorkerProblem(worker, own_version);
    if (!problem.empty())
      findings.push_back(
          {"worker", Health::kWarning, StrCat(worker.name, " ", problem), "mrsubmit workers"});
  }
  std::string text = StrCat(live.count, " of ", cluster.workers.size(), " alive, ",
                            Counted(live.slots_total, "slot"));
  if (least > 0)  // otherwise a worker has not reported yet, or says why it has none
    text += StrCat(", each with at least ", FormatSize(least), " of scratch space");
  Finding all{"workers", Health::kOk, text, ""};
  const auto is_idle = [](const wire::WorkerView& worker) { return !WhyIdle(worker).empty(); };
  if (std::ranges::all_of(cluster.workers, is_idle)) {
    all = {"workers", Health::kFailed,
           StrCat(live.count, " alive, but none takes tasks, so no job can run"),
           "mrsubmit workers"};
  }
  findings.insert(findings.begin(), std::move(all));
  return findings;
}

Finding ProbeDataPorts(const std::vector<wire::WorkerView>& workers) {
  std::vector<std::string> endpoints;
  for (const wire::WorkerView& worker : workers) endpoints.push_back(worker.data_endpoint);
  const std::vector<std::string> problems = net::ProbePorts(endpoints, kPortTimeout);
  std::vector<std::string> unreachable;
  for (size_t i = 0; i < workers.size(); ++i) {
    if (!problems[i].empty())
      unreachable.push_back(StrCat(workers[i].name, " at ",
                                   net::SplitServerKey(endpoints[i]).endpoint, " (", problems[i],
                                   ")"));
  }
  if (unreachable.empty())
    return {"", Health::kOk, StrCat("all ", workers.size(), " can be reached from here"), ""};
  return {"", Health::kWarning,
          StrCat("no connection from here to ", NameSome(unreachable),
                 "; mrsubmit replay cannot fetch the input of reduce tasks there"),
          "mrworker --data-listen and --advertise with an address that this machine reaches"};
}

}  // namespace

std::string WhyIdle(const wire::WorkerView& worker) {
  const std::string_view state = StateName(worker);
  if (state != "alive")
    return StrCat(state, worker.note.empty() ? "" : ": ", Printable(worker.note));
  // Of the notes of such a worker, only that on stuck processes leaves it its other slots.
  return worker.slots > 0 && worker.note.ends_with("survive SIGKILL") ? "" : Printable(worker.note);
}

HealthCheck CoordinatorCheck(const Settings& settings, std::shared_ptr<ClusterState> state) {
  Settings bounded = settings;
  bounded.Replace("connect-timeout", {{StrCat(kAskTimeoutMs, "ms")}, "doctor"});
  return {"coordinator",
          [bounded, state = std::move(state)] { return AskCoordinator(bounded, *state); }};
}

HealthCheck DataPortCheck(const std::vector<wire::WorkerView>& workers) {
  std::vector<wire::WorkerView> alive;
  std::copy_if(workers.begin(), workers.end(), std::back_inserter(alive),
               [](const wire::WorkerView& worker) { return worker.alive; });
  return {"data ports", [alive = std::move(alive)] { return ProbeDataPorts(alive); }};
}

std::vector<Finding> JudgeCluster(const ClusterState& state, const std::string& own_version) {
  std::vector<Finding> findings{JudgeVersion(state, own_version), JudgeClock(state),
                                JudgeKeys(state)};
  for (std::vector<Finding>& more :
       std::array{JudgeMembers(state.cluster), JudgeWorkers(state.cluster, own_version)})
    findings.insert(findings.end(), more.begin(), more.end());
  return findings;
}

}  // namespace mr::submit
