#include "submit/local/local_cluster.h"

#include <csignal>
#include <utility>

#include "common/base/log_text.h"
#include "common/base/strings.h"
#include "common/io/control_group.h"
#include "submit/local/run_directory.h"

namespace mr::submit {
namespace {

constexpr size_t kTailLines = 5;
constexpr uint64_t kLocalFreeBytesMin = 1u << 20;
constexpr Duration kStopTimeout = std::chrono::seconds(5);
// The --config of the daemons: this machine's settings are for those that serve others.
constexpr const char* kNoSettings = "/dev/null";

// The last lines of a log, for an error message.
std::string Tail(Env& env, const std::string& path) {
  const Result<std::string> text = ReadWholeFile(env, path, 64u << 20);
  if (!text || Trim(*text).empty()) return "";
  return StrCat(":\n", LastLines(Trim(*text), kTailLines));
}

// `directory`: from MakeRunDirectory(), two levels below $TMPDIR.
std::string FullDiskText(const std::string& directory, uint64_t free_bytes) {
  return StrCat("the disk of ", ParentPath(ParentPath(directory)), " is full (",
                FormatSize(free_bytes), " free), and --local starts no task without space there: ",
                "free some, or set TMPDIR to a directory on another disk");
}

}  // namespace

uint32_t LocalSlots(uint32_t asked) { return asked > 0 ? asked : DefaultSlots(); }

void LocalCluster::KeepLogs() {
  keep_logs_ = true;
  KeepRunDirectory();
}

Result<std::unique_ptr<LocalCluster>> LocalCluster::Start(Env& env, uint32_t slots, JobId first_job,
                                                          const std::string& kept_plugins) {
  MR_ASSIGN_OR_RETURN(const std::string coordinator, SiblingProgram("mrcoordinator"));
  MR_ASSIGN_OR_RETURN(const std::string worker, SiblingProgram("mrworker"));
  MR_ASSIGN_OR_RETURN(std::string directory, MakeRunDirectory());
  if (const auto space = env.Space(directory); space && space->free_bytes < kLocalFreeBytesMin)
    return Fail(ErrorCode::kNoSpace, FullDiskText(directory, space->free_bytes));
  slots = LocalSlots(slots);
  std::unique_ptr<LocalCluster> cluster(new LocalCluster(env, std::move(directory), slots));
  const std::string& base = cluster->directory_;
  MR_ASSIGN_OR_RETURN(cluster->sockets_, SocketDirectoryFor(base));
  MR_ASSIGN_OR_RETURN(
      cluster->coordinator_,
      ChildProcess::Start({coordinator, "--listen", cluster->endpoint(), "--http", "off",
                           "--state-dir", JoinPath(base, "state"), "--volatile", "--first-job",
                           ToString(first_job), "--die-with-parent", "--auth", "none", "--log-file",
                           cluster->LogPath("coordinator"), "--config", kNoSettings},
                          JoinPath(base, "coordinator.out")));
  // A scratch reserve sends tasks to other workers. This one has to use all space that there is.
  std::vector<std::string> command(
      {worker, "--name", "local", "--slots", StrCat(slots), "--data-listen",
       StrCat("ipc://", JoinPath(cluster->sockets_, "d.sock")), "--scratch",
       JoinPath(base, "scratch"), "--scratch-reserve=0", "-c", cluster->endpoint(), "--auth",
       "none", "--die-with-parent", "--log-file", cluster->LogPath("worker"), "--config",
       kNoSettings});
  if (!kept_plugins.empty()) command.insert(command.end(), {"--kept-plugins", kept_plugins});
  MR_ASSIGN_OR_RETURN(cluster->worker_, ChildProcess::Start(command, JoinPath(base, "worker.out")));
  return cluster;
}

LocalCluster::~LocalCluster() {
  // Stop the worker first: it reports its last outcomes to the coordinator, and would wait for one
  // that is gone.
  const Time deadline = std::chrono::steady_clock::now() + kStopTimeout;
  worker_.Signal(SIGTERM);
  worker_.WaitUntil(deadline);
  // All that the coordinator would tidy up lies in the directory that is removed below.
  coordinator_.Signal(keep_logs_ ? SIGTERM : SIGKILL);
  coordinator_.WaitUntil(deadline);
  for (ChildProcess* child : {&worker_, &coordinator_}) {
    child->Signal(SIGKILL);
    child->WaitUntil(deadline + kStopTimeout);
  }
  if (keep_logs_) {
    for (const char* name : {"state", "scratch", "out", "input"}) {
      if (!env_.RemoveTree(JoinPath(directory_, name))) continue;
    }
    return;
  }
  // A failure is harmless: the directory is temporary.
  if (!env_.RemoveTree(directory_)) return;
}

std::string LocalCluster::endpoint() const {
  return StrCat("ipc://", JoinPath(sockets_, "c.sock"));
}

std::string LocalCluster::LogPath(const std::string& name) const {
  return JoinPath(directory_, name + ".log");
}

std::vector<int> LocalCluster::ChildDescriptors() const {
  return {coordinator_.pid_descriptor(), worker_.pid_descriptor()};
}

std::string LocalCluster::TellFullDisk() {
  const Result<SpaceInfo> space = env_.Space(directory_);
  const bool is_full = space && space->free_bytes == 0;
  const bool was_full = std::exchange(disk_was_full_, is_full);
  return is_full && !was_full ? FullDiskText(directory_, 0) : "";
}

std::string LocalCluster::DeathText() {
  for (auto [child, name] :
       {std::pair(&coordinator_, "coordinator"), std::pair(&worker_, "worker")}) {
    if (!child->HasEnded()) continue;
    std::string tail = Tail(env_, LogPath(name));
    if (tail.empty()) tail = Tail(env_, JoinPath(directory_, StrCat(name, ".out")));
    return StrCat("the private ", name, " ended with ", child->EndText(), tail);
  }
  return "";
}

}  // namespace mr::submit
