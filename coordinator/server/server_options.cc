#include "coordinator/server/server_options.h"

#include <utility>

#include "common/base/ids.h"
#include "common/base/strings.h"
#include "coordinator/replica/group.h"
#include "coordinator/server/endpoints.h"

namespace mr::coordinator {
namespace {

constexpr uint32_t kMaxHistory = 100'000;
constexpr uint32_t kMaxWeight = 1000;

std::vector<DaemonOption> NetworkRows(ServerOptions& o) {
  using enum OptionKind;
  return {
      {{"listen", 0, kList, "ENDPOINT",
        "where workers and clients connect: tcp://ADDRESS:PORT (port 0: any), ipc:///PATH; "
        "repeatable",
        "tcp://127.0.0.1:4610"},
       &o.listen},
      {{"advertise", 0, kValue, "HOST", "host name for others to reach this machine"},
       &o.advertise},
      {{"rendezvous", 0, kValue, "FILE", "write the address to this file, for -c file:PATH"},
       &o.rendezvous},
      {{"cluster", 0, kValue, "NAME", "name of this cluster, which clients and workers can check"},
       &o.cluster},
      {{"auth", 0, kValue, "HOW",
        "who may connect: curve (the keys in --key-file), auto (the same, or without a file the "
        "programs of this account), or none (everybody who can reach the address)",
        "auto", "auto|curve|none"},
       &o.auth},
      {{"key-file", 0, kValue, "FILE",
        "authenticate and encrypt with the keys in this file, made by 'mrsubmit config keygen'"},
       &o.key_file,
       "MR_KEY_FILE"},
      {{"insecure", 0, kFlag, "",
        "allow --auth none at a TCP address, and the status page on other machines without "
        "--http-token-file"},
       &o.insecure},
      {{"view-logs", 0, kFlag, "",
        "let everybody who may see jobs read their logs and settings, not only their owners"},
       &o.view_logs,
       {},
       /*live=*/true},
      {{"peers", 0, kValue, "MEMBERS",
        "all 3 or 5 members of a replicated coordinator: 1=tcp://HOST:PORT,2=tcp://HOST:PORT,…; "
        "run 'mrcoordinator bootstrap' first"},
       &o.peers},
      {{"node", 0, kValue, "N", "this member's number in --peers", "", "", {Unit::kCount}},
       &o.node},
  };
}

std::vector<DaemonOption> JobRows(ServerOptions& o) {
  using enum OptionKind;
  const Range duration{Unit::kMilliseconds};
  return {
      {{"heartbeat", 0, kValue, "D", "how often workers send a heartbeat", "500ms", "", duration},
       &o.heartbeat_ms},
      {{"worker-timeout", 0, kValue, "D", "declare a worker dead after this much silence", "10s",
        "", duration},
       &o.worker_timeout_ms},
      {{"forget-workers", 0, kValue, "D",
        "remove a dead worker from lists and metrics after this long, unless it was drained", "1h",
        "", duration},
       &o.forget_workers_ms,
       {},
       /*live=*/true},
      {{"max-jobs",
        0,
        kValue,
        "N",
        "maximum number of active jobs",
        "50",
        "",
        {Unit::kCount, 1, 10'000}},
       &o.max_jobs,
       {},
       /*live=*/true},
      {{"history", 0, kValue, "N|D", "how many ended jobs to remember, or for how long (30d)",
        "200"},
       &o.history,
       {},
       /*live=*/true},
      {{"state-memory",
        0,
        kValue,
        "SIZE",
        "memory for the tasks of ended jobs; the oldest jobs lose theirs first",
        "256Mi",
        "",
        {Unit::kBytes}},
       &o.state_memory,
       {},
       /*live=*/true},
      {{"active-memory",
        0,
        kValue,
        "SIZE",
        "memory that active jobs may need together; more jobs are refused",
        "4Gi",
        "",
        {Unit::kBytes}},
       &o.active_memory,
       {},
       /*live=*/true},
      {{"keep-failed", 0, kValue, "D",
        "how long workers keep a failed job's map outputs, for run --resume; 0s: not at all", "1h",
        "", duration},
       &o.keep_failed_ms},
      {{"exit-when-idle", 0, kValue, "D",
        "stop, and stop the workers, after this long without a job", "", "", duration},
       &o.exit_when_idle_ms},
  };
}

std::vector<DaemonOption> ShareRows(ServerOptions& o) {
  using enum OptionKind;
  return {
      {{"scheduling", 0, kValue, "HOW",
        "who gets free slots: fair (users take turns, and so do the jobs of each) or fifo (the "
        "oldest job)",
        "fair", "fair|fifo"},
       &o.scheduling,
       {},
       /*live=*/true},
      {{"user-weights", 0, kPairs, "NAME=N,…",
        "give some users a larger share of the slots; others have weight 1. In the configuration "
        "file: [scheduling.users]"},
       &o.user_weights,
       {},
       /*live=*/true},
      {{"max-jobs-per-user",
        0,
        kValue,
        "N",
        "maximum active jobs of one user; 0 = no limit",
        "0",
        "",
        {Unit::kCount, 0, 10'000}},
       &o.max_jobs_per_user,
       {},
       /*live=*/true},
      {{"max-slots-per-user",
        0,
        kValue,
        "N",
        "slots that the tasks of one user may occupy; 0 = no limit",
        "0",
        "",
        {Unit::kCount, 0, 1'000'000}},
       &o.max_slots_per_user,
       {},
       /*live=*/true},
  };
}

std::vector<DaemonOption> ProcessRows(ServerOptions& o) {
  using enum OptionKind;
  return {
      {{"state-dir", 0, kValue, "DIR",
        "keep jobs and plugins here across restarts (default: a temporary directory, removed at "
        "exit)"},
       &o.state_dir},
      {{"volatile", 0, kFlag, "",
        "keep jobs in memory only, even with --state-dir; a restart loses them"},
       &o.keep_nothing},
      {{"first-job", 0, kValue, "ID", "with --volatile: the id of the first job (default: j1)"},
       &o.first_job},
      {{"dev", 0, kFlag, "", "start workers on this machine too"}, &o.dev},
      {{"dev-workers", 0, kValue, "N", "number of --dev workers", "1", "", {Unit::kCount, 1, 64}},
       &o.dev_workers},
      {{"allow-core", 0, kFlag, "",
        "allow core files of this program, and let debuggers of the same account attach to it"},
       &o.allow_core,
       "MR_ALLOW_CORE"},
      {{"pid-file", 0, kValue, "FILE", "write the process id here"}, &o.pid_file},
      {{"die-with-parent", 0, kFlag, "", "end when the parent process ends"}, &o.die_with_parent},
  };
}

// Members need a durable state directory and run until stopped, which rules out some options.
Status CheckGroupOptions(const ServerOptions& options) {
  const auto wrong = [](std::string text) {
    return Fail(ErrorCode::kInvalidArgument, std::move(text));
  };
  if (options.peers.empty()) {
    if (options.node != 0) return wrong(StrCat("--node ", options.node, " needs --peers"));
    return {};
  }
  MR_ASSIGN_OR_RETURN(const Group group, ParseGroup(options.peers));
  const GroupMember* self = group.Find({options.node});
  if (self == nullptr)
    return wrong(StrCat("--node ", options.node, " is not in --peers ", options.peers,
                        "; give this member's number"));
  const bool on_one_machine =
      std::all_of(group.members.begin(), group.members.end(),
                  [](const GroupMember& each) { return IsLocalEndpoint(each.endpoint); });
  if (options.auth == "auto" && !UsesKeyFile(options) && !on_one_machine)
    return wrong(
        "--peers on other machines needs --key-file: all members must have the same keys. Make "
        "some with 'mrsubmit config keygen'");
  if (options.state_dir.empty())
    return wrong("--peers needs --state-dir: a member's log must survive restarts");
  for (const auto& [given, name] :
       {std::pair(options.keep_nothing, "--volatile"), std::pair(options.dev, "--dev"),
        std::pair(options.exit_when_idle_ms >= 0, "--exit-when-idle")}) {
    if (given) return wrong(StrCat(name, " cannot be combined with --peers"));
  }
  return CheckExposure({self->endpoint.substr(0, self->endpoint.find('#'))}, options.auth != "none",
                       options.insecure);
}

}  // namespace

DaemonInfo AboutServer() {
  return {
      .name = "mrcoordinator",
      .table = "coordinator",
      .summary = "manages a cluster's jobs: assigns tasks to workers, picks the winning attempts",
      .examples = {"mrcoordinator --dev",
                   "mrcoordinator --listen tcp://0.0.0.0:4610 --auth curve --key-file cluster.key"},
      .footer =
          "'mrcoordinator bootstrap|inspect|export|restore --help': manage the state\ndirectory "
          "of a stopped coordinator, to set up replication or replace a lost disk.",
      .libzmq = ""};
}

std::vector<DaemonOption> OptionsOf(ServerOptions& options) {
  std::vector<DaemonOption> all = NetworkRows(options);
  constexpr std::string_view kHttpHelp =
      "where to serve the status page, JSON and metrics: HOST:PORT, unix:/PATH, or off";
  for (const auto& rows : {HttpOptionRows(options.http, kHttpHelp, "127.0.0.1:4611"),
                           JobRows(options), ShareRows(options), ProcessRows(options),
                           LogOptionRows(options.log), AuditOptionRows(options.audit)})
    all.insert(all.end(), rows.begin(), rows.end());
  return all;
}

bool UsesKeyFile(const ServerOptions& options) {
  return options.auth == "curve" || (options.auth == "auto" && !options.key_file.empty());
}

Result<HistoryBounds> ParseHistory(const std::string& text) {
  if (const auto count = ParseNumber({Unit::kCount, 1, kMaxHistory}, text))
    return HistoryBounds{static_cast<uint32_t>(*count), 0};
  if (const auto age_ms = ParseNumber({Unit::kMilliseconds, 1}, text))
    return HistoryBounds{kMaxHistory, static_cast<int64_t>(*age_ms)};
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("--history: '", text, "' is neither a number of jobs from 1 to ", kMaxHistory,
                     " nor a duration; for example, 200 or 30d"));
}

Result<std::map<std::string, uint32_t>> ParseWeights(
    const std::map<std::string, std::string>& weights) {
  std::map<std::string, uint32_t> numbers;
  for (const auto& [user, text] : weights) {
    const Result<uint64_t> number = ParseNumber({Unit::kCount, 1, kMaxWeight}, text);
    if (!number)
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat("--user-weights: ", user, ": ", number.error().text));
    numbers[user] = static_cast<uint32_t>(*number);
  }
  return numbers;
}

Status CheckServerOptions(const ServerOptions& options) {
  MR_RETURN_IF_ERROR(CheckGroupOptions(options));
  MR_RETURN_IF_ERROR(ParseHistory(options.history));
  MR_RETURN_IF_ERROR(ParseWeights(options.user_weights));
  if (!options.first_job.empty()) {
    MR_RETURN_IF_ERROR(OfOption("--first-job", ParseJobId(options.first_job)));
    if (!options.keep_nothing)
      return Fail(ErrorCode::kInvalidArgument,
                  "--first-job needs --volatile: saved jobs already have numbers");
  }
  if (options.auth == "curve" && options.key_file.empty()) {
    return Fail(ErrorCode::kInvalidArgument,
                "--auth curve needs --key-file; make one with 'mrsubmit config keygen'");
  }
  if (options.heartbeat_ms < 10 || options.worker_timeout_ms < 2 * options.heartbeat_ms) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("--worker-timeout (", options.worker_timeout_ms,
                       " ms) must be at least twice --heartbeat (", options.heartbeat_ms,
                       " ms), and --heartbeat at least 10 ms"));
  }
  MR_RETURN_IF_ERROR(CheckHttpOptions(options.http, options.insecure));
  return CheckExposure(options.listen, options.auth != "none", options.insecure);
}

}  // namespace mr::coordinator
