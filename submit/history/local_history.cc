#include "submit/history/local_history.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <thread>

#include "common/base/clock.h"
#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/io/marked_directory.h"
#include "common/options/version.h"

namespace mr::submit {
namespace {

constexpr DirectoryMark kHistoryMark{"MR-HISTORY", "history of local runs", "mrsubmit"};
constexpr std::string_view kNextFile = "next";
constexpr std::string_view kLastFile = "last";
constexpr std::string_view kLockFile = "lock";
constexpr std::string_view kPlugins = "plugins";
constexpr std::string_view kPluginEnding = ".so";
constexpr char kUnfinished = '.';

constexpr uint32_t kPrivate = 0700;  // a job's options and logs may hold secrets
constexpr Duration kLockPause = std::chrono::milliseconds(5);
constexpr int kLockTries = 1000;

std::optional<JobId> ParseRunName(std::string_view name) {
  const Result<JobId> id = ParseJobId(name);
  const bool is_run = id && id->local() && !id->not_kept() && ToString(*id) == name;
  return is_run ? std::optional(*id) : std::nullopt;
}

// Newest first. `names`: what the history's directory contains.
std::vector<JobId> RunsAmong(const std::vector<std::string>& names) {
  std::vector<JobId> runs;
  for (const std::string& name : names) {
    if (const std::optional<JobId> job = ParseRunName(name)) runs.push_back(*job);
  }
  std::sort(runs.rbegin(), runs.rend());
  return runs;
}

// ReplaceFile first writes "next" as ".next.tmp-17". Returns "next"; empty for all other names.
std::string_view TargetOf(std::string_view temporary) {
  const size_t end = temporary.find(".tmp-");
  return temporary.starts_with(kUnfinished) && end != std::string_view::npos
             ? temporary.substr(1, end - 1)
             : std::string_view();
}

bool IsPluginName(std::string_view name) {
  return name.ends_with(kPluginEnding) &&
         IsSha256(name.substr(0, name.size() - kPluginEnding.size()));
}

// Names that only a killed process leaves in the history's directory.
bool IsUnfinished(std::string_view name) {
  const std::string_view target = TargetOf(name);
  return target == kNextFile || target == kLastFile ||
         (name.starts_with(kUnfinished) && ParseRunName(name.substr(1)));
}

}  // namespace

// ---- numbers ------------------------------------------------------------------------------------

// Other processes hold the lock for a moment only.
Result<std::unique_ptr<FileLock>> LocalHistory::Lock() const {
  for (int tries = 1;; ++tries) {
    auto lock = env_.Lock(PathOf(kLockFile));
    if (lock || lock.error().code != ErrorCode::kUnavailable || tries == kLockTries) return lock;
    std::this_thread::sleep_for(kLockPause);
  }
}

// A power loss may have damaged the file, so the runs count as well.
Result<uint64_t> LocalHistory::ReadNext() const {
  const auto text = ReadWholeFile(env_, PathOf(kNextFile), 4096);
  if (!text && text.error().code != ErrorCode::kNotFound) return Fail(text.error());
  uint64_t next = 1;
  if (text) std::from_chars(text->data(), text->data() + text->size(), next);
  if (next >= JobId::kNotKept - JobId::kLocal) next = 1;
  MR_ASSIGN_OR_RETURN(const std::vector<std::string> names, env_.ListDirectory(directory_));
  const std::vector<JobId> runs = RunsAmong(names);
  return runs.empty() ? next : std::max(next, runs.front().value - JobId::kLocal + 1);
}

Status LocalHistory::CheckVersion() const {
  return CheckMarkVersion(env_, directory_, kHistoryMark);
}

Result<JobId> LocalHistory::TakeIds(uint32_t count) const {
  MR_RETURN_IF_ERROR(
      ClaimDirectory(env_, directory_, kHistoryMark, ProgramVersion(), Keep::kWhileRunning));
  MR_ASSIGN_OR_RETURN(const FileStat stat, env_.Stat(directory_));
  if (stat.mode != kPrivate) MR_RETURN_IF_ERROR(env_.SetMode(directory_, kPrivate));
  MR_ASSIGN_OR_RETURN(const auto lock, Lock());
  MR_ASSIGN_OR_RETURN(const uint64_t next, ReadNext());
  MR_RETURN_IF_ERROR(ReplaceFile(env_, PathOf(kNextFile), StrCat(next + count, "\n")));
  return JobId{JobId::kLocal + next, 0};
}

Status LocalHistory::MoveEndOfIds(JobId end, JobId new_end) const {
  MR_ASSIGN_OR_RETURN(const auto lock, Lock());
  MR_ASSIGN_OR_RETURN(const uint64_t next, ReadNext());
  if (JobId::kLocal + next != end.value) {
    return Fail(ErrorCode::kAlreadyExists,
                StrCat("another local run has taken the number ", ToString(end)));
  }
  return ReplaceFile(env_, PathOf(kNextFile), StrCat(new_end.value - JobId::kLocal, "\n"));
}

// ---- runs ---------------------------------------------------------------------------------------

std::string LocalHistory::plugin_directory() const { return PathOf(kPlugins); }

std::string LocalHistory::PluginPath(const std::string& sha256) const {
  return JoinPath(PathOf(kPlugins), sha256 + std::string(kPluginEnding));
}

Status LocalHistory::StorePlugin(const std::string& sha256, std::string_view bytes) const {
  const std::string path = PluginPath(sha256);
  const auto stat = env_.Stat(path);
  if (stat && stat->size_bytes == bytes.size()) return {};
  MR_RETURN_IF_ERROR(env_.CreateDirectories(PathOf(kPlugins)));
  return ReplaceFile(env_, path, bytes);
}

Status LocalHistory::AddPlugin(const std::string& sha256, std::string_view bytes) const {
  MR_ASSIGN_OR_RETURN(const auto lock, Lock());
  return StorePlugin(sha256, bytes);
}

Result<std::string> LocalHistory::ReadPlugin(const std::string& sha256) const {
  if (!IsSha256(sha256)) return Fail(ErrorCode::kInvalidArgument, "this is not a plugin's hash");
  const std::string path = PluginPath(sha256);
  MR_ASSIGN_OR_RETURN(std::string bytes, ReadWholeFile(env_, path));
  if (Sha256Hex(bytes) == sha256) return bytes;
  // StorePlugin compares only sizes, so the damaged file would stay.
  [[maybe_unused]] const Status removed = env_.RemoveFile(path);
  return Fail(ErrorCode::kDataLoss, StrCat("the kept plugin ", path,
                                           " was damaged; run the job again with the same plugin"));
}

Status LocalHistory::WriteSpec(const KeptRun& run, wire::JobSpec spec,
                               std::string_view plugin) const {
  const std::string& sha256 = spec.config.code.plugin_sha256;
  MR_RETURN_IF_ERROR(StorePlugin(sha256, plugin));
  MR_RETURN_IF_ERROR(run.WriteOrigin({MarkOfThisProcess(env_), sha256}));
  return run.WriteAnswer(wire::GetSpecResponse{std::move(spec)});
}

Status LocalHistory::Begin(const wire::JobView& job, wire::JobSpec spec, std::string_view plugin,
                           JobId pipeline) const {
  const std::string name = ToString(job.id);
  const std::string unfinished = PathOf(StrCat(std::string(1, kUnfinished), name));
  MR_ASSIGN_OR_RETURN(const auto lock, Lock());
  const auto write = [&]() -> Status {
    MR_RETURN_IF_ERROR(env_.CreateDirectories(unfinished));
    const KeptRun run(env_, unfinished);
    MR_RETURN_IF_ERROR(WriteSpec(run, std::move(spec), plugin));
    if (pipeline.value != 0) MR_RETURN_IF_ERROR(run.WritePipeline(pipeline));
    MR_RETURN_IF_ERROR(run.WriteAnswer(wire::JobResponse{job}));
    return env_.Rename(unfinished, PathOf(name));
  };
  Status written = write();
  if (!written) [[maybe_unused]]
    const Status removed = env_.RemoveTree(unfinished);
  return written;
}

Status LocalHistory::ReplacePlugin(JobId job, const wire::JobSpec& spec,
                                   std::string_view plugin) const {
  MR_ASSIGN_OR_RETURN(const auto lock, Lock());
  return WriteSpec(Run(job), spec, plugin);
}

Status LocalHistory::SetLast(JobId job) const {
  if (job.local()) {
    MR_ASSIGN_OR_RETURN(const auto lock, Lock());
    return ReplaceFile(env_, PathOf(kLastFile), ToString(job) + "\n");
  }
  if (!CarriesMark(env_, directory_, kHistoryMark)) return {};  // nothing was ever kept
  const Status removed = env_.RemoveFile(PathOf(kLastFile));
  return removed || removed.error().code == ErrorCode::kNotFound ? Status() : removed;
}

std::optional<JobId> LocalHistory::last() const {
  const auto text = ReadWholeFile(env_, PathOf(kLastFile), 4096);
  return text ? ParseRunName(Trim(*text)) : std::nullopt;
}

std::vector<JobId> LocalHistory::List() const {
  return RunsAmong(env_.ListDirectory(directory_).value_or(std::vector<std::string>()));
}

KeptRun LocalHistory::Run(JobId job) const { return {env_, PathOf(ToString(job))}; }

// ---- removal ------------------------------------------------------------------------------------

// A rename comes first, so that no reader finds half of a run.
Status LocalHistory::RemoveRun(JobId job) const {
  const std::string name = ToString(job);
  const std::string doomed = PathOf(StrCat(std::string(1, kUnfinished), name));
  MR_RETURN_IF_ERROR(env_.RemoveTree(doomed));
  MR_RETURN_IF_ERROR(env_.Rename(PathOf(name), doomed));
  return env_.RemoveTree(doomed);
}

void LocalHistory::Forget(JobId job) const {
  const auto lock = Lock();
  // What is left counts as killed, and is removed with the oldest runs.
  [[maybe_unused]] const Status removed = RemoveRun(job);
}

// Removes plugins that no run needs, and what killed processes have left unfinished. What cannot be
// removed now is removed later.
void LocalHistory::RemoveUnneeded() const {
  const auto names = env_.ListDirectory(directory_);
  if (!names) return;
  for (const std::string& name : *names) {
    if (IsUnfinished(name)) [[maybe_unused]]
      const Status removed = env_.RemoveTree(PathOf(name));
  }
  std::set<std::string> needed;
  for (const JobId job : RunsAmong(*names)) {
    const Result<RunOrigin> origin = Run(job).ReadOrigin();
    if (origin)
      needed.insert(origin->plugin_sha256 + std::string(kPluginEnding));
    else if (origin.error().code != ErrorCode::kDataLoss)
      return;  // unreadable for now: it may need any of them
  }
  const std::string plugins = PathOf(kPlugins);
  for (const std::string& name : env_.ListDirectory(plugins).value_or(std::vector<std::string>())) {
    const bool ours = IsPluginName(name) || IsPluginName(TargetOf(name));
    if (ours && !needed.contains(name)) [[maybe_unused]]
      const Status removed = env_.RemoveFile(JoinPath(plugins, name));
  }
}

Result<std::vector<std::pair<JobId, uint64_t>>> LocalHistory::Remove(Clean what,
                                                                     bool dry_run) const {
  std::vector<std::pair<JobId, uint64_t>> removed;
  // Without the mark, the directory belongs to something else.
  if (!CarriesMark(env_, directory_, kHistoryMark)) return removed;
  MR_ASSIGN_OR_RETURN(const auto lock, Lock());
  uint64_t runs = 0, bytes = 0;  // up to this one, from the newest
  std::string pipeline;          // of the previous one; the ids of a pipeline are consecutive
  for (const JobId id : List()) {
    const KeptRun run = Run(id);
    const std::string previous = std::exchange(pipeline, run.ReadPipeline());
    if (pipeline.empty() || pipeline != previous) ++runs;
    const uint64_t size = BytesBelow(env_, run.directory());
    bytes += size;
    const bool excess = runs > limits_.runs || (runs > 1 && bytes > limits_.bytes);
    if (!excess && what == Clean::kExcess) continue;
    const Result<wire::JobView> job = run.ReadJob();
    const bool damaged = !job && job.error().code == ErrorCode::kDataLoss;
    const bool ended = job && wire::IsEnded(job->state);
    if (!damaged && !(ended && (excess || what == Clean::kAll))) continue;
    const auto unused = run.Hold();
    if (!unused) continue;
    removed.emplace_back(id, size);
    if (!dry_run) MR_RETURN_IF_ERROR(RemoveRun(id));
  }
  if (!dry_run) RemoveUnneeded();
  return removed;
}

}  // namespace mr::submit
