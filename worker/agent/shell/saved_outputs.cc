#include "worker/agent/shell/saved_outputs.h"

#include <optional>
#include <utility>
#include <variant>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/io/paths.h"
#include "common/wire/codec.h"
#include "worker/agent/core/results.h"
#include "worker/shuffle/run_files.h"

namespace mr::worker {
namespace {

// Follows the name of the run file. The file has a checksum, and then the task's AttemptEnded.
constexpr const char* kOutcomeSuffix = ".outcome";
constexpr size_t kOutcomeChecksumDigits = 16;

std::string RunPathIn(const ScratchPaths& paths, const AttemptId& map) {
  return RunFilePath(JoinPath(paths.map_outputs, JobFileName(map.task.job)), map);
}

// The inverse of RunFilePath, for the folder of `job`.
std::optional<AttemptId> ParseRunFileName(JobId job, const std::string& name) {
  const size_t task = JobFileName(job).size(), at = name.find('@', task);
  if (at == std::string::npos) return std::nullopt;
  Result<AttemptId> map = ParseAttemptId(StrCat("j1", name.substr(task, at - task)));
  if (!map) return std::nullopt;
  map->task.job = job;
  map->epoch = ParseAs<uint64_t>(name.substr(at + 1, name.find('.', at) - at - 1)).value_or(0);
  if (name != AttemptFileName(*map) + ".run") return std::nullopt;
  return *map;
}

// Tasks can write to the folder, and the file was never synced, so it may hold anything.
std::optional<wire::AttemptOutcome> ReadOutcome(Env& env, const ScratchPaths& first,
                                                const AttemptId& map) {
  const std::string path = RunPathIn(first, map) + kOutcomeSuffix;
  const Result<FileStat> stat = env.Stat(path);
  if (!stat || !stat->is_regular || stat->is_link) return std::nullopt;
  const std::string bytes = ReadWholeFile(env, path, kMaxOutcomeBytes).value_or("");
  if (bytes.size() < kOutcomeChecksumDigits) return std::nullopt;
  const std::string_view body = std::string_view(bytes).substr(kOutcomeChecksumDigits);
  if (!bytes.starts_with(ToHex64(Hash64(body)))) return std::nullopt;
  auto message = wire::Decode<wire::FromTaskMessage>(body);
  auto* ended = message ? std::get_if<wire::AttemptEnded>(&message->body) : nullptr;
  if (ended == nullptr || ended->outcome.attempt != map ||
      wire::RoomFor(ended->outcome) > kMaxOutcomeBytes)
    return std::nullopt;
  return std::move(ended->outcome);
}

}  // namespace

Status SaveOutcome(Env& env, const ScratchPaths& first, const wire::AttemptOutcome& outcome) {
  const std::string path = RunPathIn(first, outcome.attempt) + kOutcomeSuffix;
  MR_RETURN_IF_ERROR(env.CreateDirectories(ParentPath(path)));
  const std::string body = wire::Encode(wire::FromTaskMessage{wire::AttemptEnded{outcome}});
  MR_ASSIGN_OR_RETURN(const auto file, env.CreateNew(path));
  MR_RETURN_IF_ERROR(file->Append(ToHex64(Hash64(body)) + body));
  return file->Close();
}

std::vector<FoundOutput> FindOutputs(Env& env, const std::vector<ScratchPaths>& scratch) {
  const auto names_in = [&env](const std::string& directory) {
    return env.ListDirectory(directory).value_or(std::vector<std::string>());
  };
  std::vector<FoundOutput> found;
  for (const ScratchPaths& paths : scratch) {
    for (const std::string& folder : names_in(paths.map_outputs)) {
      const std::optional<JobId> job = ParseJobFileName(folder);
      if (!job) continue;
      for (const std::string& name : names_in(JoinPath(paths.map_outputs, folder))) {
        if (const std::optional<AttemptId> map = ParseRunFileName(*job, name))
          found.push_back({*map, ReadOutcome(env, scratch.front(), *map)});
      }
    }
  }
  return found;
}

Status ClearScratch(Env& env, const ScratchPaths& paths, const std::set<AttemptId>& kept) {
  std::set<std::string> staying;
  for (const AttemptId& map : kept) {
    const std::string run = RunPathIn(paths, map);
    staying.insert({ParentPath(run), run, run + kOutcomeSuffix});
  }
  for (const std::string& directory : {paths.map_outputs, paths.attempts}) {
    MR_RETURN_IF_ERROR(env.CreateDirectories(directory));
    MR_ASSIGN_OR_RETURN(std::vector<std::string> jobs, env.ListDirectory(directory));
    for (const std::string& job : OwnJobNames(std::move(jobs))) {
      const std::string folder = JoinPath(directory, job);
      if (!staying.contains(folder) || IsLink(folder)) {
        MR_RETURN_IF_ERROR(env.RemoveTree(folder));
        continue;
      }
      MR_ASSIGN_OR_RETURN(const std::vector<std::string> names, env.ListDirectory(folder));
      for (const std::string& name : names) {
        const std::string path = JoinPath(folder, name);
        if (!staying.contains(path)) MR_RETURN_IF_ERROR(env.RemoveTree(path));
      }
    }
  }
  return {};
}

}  // namespace mr::worker
