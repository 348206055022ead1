#include "test/browser/live_cluster.h"

#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>

#include <cstdlib>

#include "common/base/strings.h"
#include "common/io/env.h"
#include "common/net/rendezvous.h"
#include "test/support/paths.h"

namespace mr::test {
namespace {

constexpr Duration kStartMax = std::chrono::seconds(20);
constexpr Duration kStopMax = std::chrono::seconds(5);
constexpr Duration kCommandMax = std::chrono::seconds(30);

Time Later(Duration limit) { return SystemClock().Read().mono + limit; }

tl::unexpected<Error> NotStarted(const std::string& log) {
  return Fail(ErrorCode::kUnavailable,
              StrCat("a program has not started: ", ReadWholeFile(PosixEnv(), log).value_or("")));
}

void Crash(submit::ChildProcess& child) {
  if (child.pid() <= 0 || child.HasEnded()) return;
  child.Signal(SIGKILL);
  child.WaitUntil(Later(kStopMax));
}

// Returns an address on loopback. While its socket is in `held`, the kernel assigns the port to
// nobody else, but a server can listen on it.
Result<std::string> ReserveAddress(std::vector<Descriptor>& held) {
  const int socket = held.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)).get();
  const int yes = 1;
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  if (::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
      ::bind(socket, generic, size) != 0 || ::getsockname(socket, generic, &size) != 0) {
    return Fail(ErrorCode::kUnavailable, "cannot reserve a port");
  }
  return StrCat("127.0.0.1:", ntohs(address.sin_port));
}

}  // namespace

Result<std::unique_ptr<LiveCluster>> LiveCluster::Start(std::vector<std::string> options,
                                                        int members) {
  MR_ASSIGN_OR_RETURN(std::string directory, CreateTemporaryDirectory("/tmp/mr-live-cluster-"));
  std::unique_ptr<LiveCluster> cluster(new LiveCluster(std::move(directory)));
  cluster->coordinator_options_ = std::move(options);
  MR_RETURN_IF_ERROR(members == 0 ? cluster->StartCoordinator(1) : cluster->StartGroup(members));
  for (const auto& [node, member] : cluster->members_)
    cluster->control_ += StrCat(node == 1 ? "" : ",", member.control);
  MR_RETURN_IF_ERROR(cluster->AddWorker("w1"));
  return cluster;
}

LiveCluster::~LiveCluster() {
  // Killed tasks need no coordinator, and a gated one would never end by itself.
  for (auto& [name, worker] : workers_) Crash(worker);
  for (auto& [node, member] : members_) Crash(member.process);
  // Orphaned tasks die a moment later, and may still write.
  const Time deadline = Later(kStopMax);
  while (!PosixEnv().RemoveTree(directory_) && SystemClock().Read().mono < deadline)
    ::poll(nullptr, 0, 10);
}

// The user's own settings must not reach the programs.
std::vector<std::string> LiveCluster::Command(const std::string& program,
                                              const std::vector<std::string>& arguments) const {
  const char* path = std::getenv("PATH");
  std::vector<std::string> command = {"/usr/bin/env",
                                      "-i",
                                      StrCat("PATH=", path == nullptr ? "/usr/bin:/bin" : path),
                                      StrCat("HOME=", directory_),
                                      "LC_ALL=C.UTF-8",
                                      StrCat(MR_BIN_DIR "/", program)};
  command.insert(command.end(), arguments.begin(), arguments.end());
  return command;
}

Status LiveCluster::StartCoordinator(int node) {
  Member& member = members_[node];
  if (member.control.empty()) {
    MR_ASSIGN_OR_RETURN(const std::string control, ReserveAddress(ports_));
    MR_ASSIGN_OR_RETURN(const std::string http, ReserveAddress(ports_));
    member.control = "tcp://" + control;
    member.url = "http://" + http;
  }
  const std::string state = Path(StrCat("state-", node)), file = state + ".json",
                    log = state + ".log";
  const std::string page = member.url.substr(member.url.find("//") + 2);
  std::vector<std::string> arguments = {"--listen",    member.control, "--http",       page,
                                        "--state-dir", state,          "--rendezvous", file};
  arguments.insert(arguments.end(), member.options.begin(), member.options.end());
  arguments.insert(arguments.end(), coordinator_options_.begin(), coordinator_options_.end());
  MR_ASSIGN_OR_RETURN(member.process,
                      submit::ChildProcess::Start(Command("mrcoordinator", arguments), log));
  const Time deadline = Later(kStartMax);
  while (!member.process.HasEnded() && SystemClock().Read().mono < deadline) {
    // A killed coordinator leaves its file behind.
    const auto found = net::ReadRendezvous(file);
    if (found && found->pid == static_cast<uint64_t>(member.process.pid())) return {};
    ::poll(nullptr, 0, 10);
  }
  return NotStarted(log);
}

Status LiveCluster::StartGroup(int members) {
  std::string peers;
  for (int node = 1; node <= members; ++node)
    peers += StrCat(node == 1 ? "" : ",", node, "=ipc://", Path(StrCat("peer-", node)));
  for (int node = 1; node <= members; ++node) {
    members_[node].options = {"--node", StrCat(node), "--peers", peers};
    const std::vector<std::string> bootstrap =
        Command("mrcoordinator", {"bootstrap", "--state-dir", Path(StrCat("state-", node)),
                                  "--node", StrCat(node), "--peers", peers});
    MR_ASSIGN_OR_RETURN(const submit::CapturedRun run, submit::RunCaptured(bootstrap, kCommandMax));
    if (run.exit_code != 0) return Fail(ErrorCode::kInternal, run.err);
    MR_RETURN_IF_ERROR(StartCoordinator(node));
  }
  return {};
}

Status LiveCluster::AddWorker(const std::string& name, int slots,
                              const std::vector<std::string>& options) {
  submit::ChildProcess& worker = workers_[name];
  // The name may be no name for a file.
  const std::string scratch = Path(StrCat("scratch-", workers_.size())), log = scratch + ".log";
  std::vector<std::string> arguments = {"-c",      control_,      "--name",    name,
                                        "--slots", StrCat(slots), "--scratch", scratch};
  arguments.insert(arguments.end(), options.begin(), options.end());
  MR_ASSIGN_OR_RETURN(worker, submit::ChildProcess::Start(Command("mrworker", arguments), log));
  const Time deadline = Later(kStartMax);
  while (!worker.HasEnded() && SystemClock().Read().mono < deadline) {
    MR_ASSIGN_OR_RETURN(const Json answer, Submit({"workers"}));
    for (const Json& each : answer["workers"]) {
      if (each["name"] == name && each["state"] != "lost") return {};
    }
    ::poll(nullptr, 0, 10);
  }
  return NotStarted(log);
}

void LiveCluster::CrashWorker(const std::string& name) { Crash(workers_.at(name)); }

Status LiveCluster::Write(const std::string& name, const std::string& text) const {
  return ReplaceFile(PosixEnv(), Path(name), text);
}

Result<Json> LiveCluster::Submit(std::vector<std::string> arguments, int exit_code) const {
  arguments.insert(arguments.begin(), {"--json", "-c", control_});
  MR_ASSIGN_OR_RETURN(const submit::CapturedRun run,
                      submit::RunCaptured(Command("mrsubmit", arguments), kCommandMax));
  if (run.exit_code != exit_code)
    return Fail(ErrorCode::kInternal, StrCat("mrsubmit ", Join(arguments, " "), " ended with ",
                                             run.exit_code, ": ", run.err, run.out));
  const std::string_view text = Trim(run.out);
  const size_t before = text.rfind('\n');
  const Json last = Json::parse(before == std::string_view::npos ? text : text.substr(before + 1),
                                nullptr, false);
  if (last.is_discarded()) return Fail(ErrorCode::kInternal, StrCat("no JSON: ", run.out));
  return last;
}

Result<submit::ChildProcess> LiveCluster::SubmitInBackground(
    std::vector<std::string> arguments) const {
  arguments.insert(arguments.begin(), {"-c", control_});
  return submit::ChildProcess::Start(Command("mrsubmit", arguments), Path("background.log"));
}

void LiveCluster::CrashCoordinator() { CrashMember(1); }

void LiveCluster::CrashMember(int node) { Crash(members_.at(node).process); }

Status LiveCluster::ReviveCoordinator() { return StartCoordinator(1); }

}  // namespace mr::test
