#include "worker/output/kept_results.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "common/base/hash.h"
#include "common/base/parallel.h"
#include "common/base/strings.h"
#include "common/output/checksum.h"
#include "common/output/kept_work.h"
#include "common/output/request_threads.h"
#include "common/output/store_output.h"
#include "common/wire/codec.h"
#include "common/wire/output_name.h"
#include "worker/output/output_layout.h"

namespace mr::worker {
namespace {

constexpr int kKeptResultVersion = 1;
constexpr size_t kKeptSealDigits = 64;

// A digest that precedes the encoded result in its file. It covers all that the task depends on, so
// it does not match a damaged result, or one for other splits or of another version.
std::string SealOfKeptResult(const wire::Assignment& assignment, std::string_view encoded) {
  const wire::JobConfig& config = assignment.config;
  std::string text =
      StrCat(kKeptResultVersion, " ", config.plan.kept_name, " ", assignment.attempt.task.index,
             " ", assignment.map_count, " ", Hash64(config.plan.input_schema), " ",
             config.plan.row_step, " ", config.plan.divided_group_bytes, "\n");
  for (const wire::Split& split : std::get<wire::MapWork>(assignment.work).splits) {
    const wire::InputFile& file = split.file;
    text += StrCat(Hash64(file.path), " ", file.size_bytes, " ", file.mtime_ns, " ", file.etag, " ",
                   split.begin, " ", split.end, "\n");
  }
  return Sha256Hex(text.append(encoded));
}

std::string KeptResultPathOf(const wire::Assignment& assignment) {
  const wire::JobConfig& config = assignment.config;
  return KeptResultPath(config.writing.output_dir, config.plan.kept_name,
                        assignment.attempt.task.index);
}

// A lifecycle rule of the bucket may have aborted the upload.
bool IsKeptUploadOpen(StoreOutput& kept, const wire::OutputFile& file) {
  const Result<AnnouncedUpload> announced = kept.FindAnnounced(file.attempt, file.name);
  if (!announced) return false;
  const auto open = kept.store().ListUploads(announced->upload.key);
  return open && std::ranges::find(*open, announced->upload.id, &UploadId::id) != open->end();
}

bool IsKeptFileIntact(Env& env, const wire::JobConfig& config, const wire::OutputFile& file,
                      const std::function<void()>& on_progress) {
  const std::string directory =
      JoinPath(KeptDirectory(config.writing.output_dir, config.plan.kept_name), file.attempt);
  const auto found = SumOf(env, JoinPath(directory, WaitingName(file.attempt, file.name)),
                           [&](uint64_t) { on_progress(); });
  return found && found->size_bytes == file.size_bytes && found->checksum == file.checksum &&
         env.Stat(JoinPath(directory, kAnnouncedFile)).has_value();
}

}  // namespace

// These directories also stop a failed attempt from removing the job's directory as an empty one.
Status PrepareForKeptFiles(Env& env, const wire::Assignment& assignment) {
  const OutputLayout layout(assignment.attempt.task.job, assignment.config);
  MR_ASSIGN_OR_RETURN(const ObjectStore* const store, env.StoreOf(layout.out));
  if (store != nullptr) return {};
  for (const char* const name : {kOldDirectory, kNewDirectory}) {
    const std::string path = JoinPath(layout.job, name);
    MR_ASSIGN_OR_RETURN(const bool is_there, IsThere(env, path));
    if (is_there) continue;
    MR_RETURN_IF_ERROR(MakeJobDirectory(env, path));
    MR_RETURN_IF_ERROR(env.SyncDirectory(layout.job));
    MR_RETURN_IF_ERROR(env.SyncDirectory(layout.hidden));
  }
  return {};
}

Status KeepFiles(Env& env, const wire::Assignment& assignment, wire::MapResult& result) {
  const OutputLayout layout(assignment.attempt.task.job, assignment.config);
  MR_ASSIGN_OR_RETURN(const ObjectStore* const store, env.StoreOf(layout.out));
  if (store != nullptr) return {};  // uploads are recorded as kept from the start
  MR_RETURN_IF_ERROR(PrepareForKeptFiles(env, assignment));
  const std::string place = KeptDirectory(layout.out, assignment.config.plan.kept_name);
  MR_ASSIGN_OR_RETURN(const bool is_there, IsThere(env, place));
  if (!is_there) {
    MR_RETURN_IF_ERROR(MakeJobDirectory(env, place));
    MR_RETURN_IF_ERROR(env.SyncDirectory(ParentPath(place)));
    MR_RETURN_IF_ERROR(env.SyncDirectory(layout.hidden));
  }
  const std::string author = KeptAuthor(assignment.attempt);
  MR_RETURN_IF_ERROR(
      env.Rename(layout.AttemptDirectory(assignment.attempt), JoinPath(place, author)));
  for (wire::OutputFile& file : result.files) file.attempt = author;
  return env.SyncDirectory(place);
}

// The file needs no sync: if a power loss damages it, the task runs again.
Status KeepResult(Env& env, const wire::Assignment& assignment, const wire::EarlierOutput& kept) {
  const std::string path = KeptResultPathOf(assignment), encoded = wire::Encode(kept);
  const std::string text = SealOfKeptResult(assignment, encoded) + encoded;
  MR_ASSIGN_OR_RETURN(ObjectStore* const store, env.StoreOf(path));
  if (store == nullptr) return ReplaceFile(env, path, text);
  return store->Put(KeyOf(path), text, IfExists::kReplace, {}).map([](const auto&) {});
}

std::optional<wire::EarlierOutput> FindKeptResult(Env& env, const wire::Assignment& assignment,
                                                  const std::function<void()>& on_progress) {
  const wire::JobConfig& config = assignment.config;
  const JobId job = assignment.attempt.task.job;
  const std::string path = KeptResultPathOf(assignment);
  ObjectStore* const store = env.StoreOf(path).value_or(nullptr);
  const auto text = store != nullptr ? ReadObject(*store, KeyOf(path)) : ReadWholeFile(env, path);
  if (!text || text->size() < kKeptSealDigits) return std::nullopt;
  const std::string_view encoded = std::string_view(*text).substr(kKeptSealDigits);
  if (!text->starts_with(SealOfKeptResult(assignment, encoded))) return std::nullopt;
  Result<wire::EarlierOutput> kept = wire::Decode<wire::EarlierOutput>(encoded);
  // If this job's coordinator asks for a task again, it has not accepted the result.
  if (!kept || kept->attempt.task.job.nonce == job.nonce) return std::nullopt;
  // The earlier attempt may have guessed its first CSV row wrongly.
  const std::vector<wire::Split>& splits = std::get<wire::MapWork>(assignment.work).splits;
  const uint64_t first_row = splits.empty() ? 0 : splits.front().first_row;
  if (first_row != 0 && first_row != kept->result.rows.first) return std::nullopt;
  for (const wire::OutputFile& file : kept->result.files) {
    on_progress();
    if (store != nullptr) {
      StoreOutput uploads =
          StoreOutput(env, *store, config.writing.output_dir, job).Kept(config.plan.kept_name);
      if (!IsKeptUploadOpen(uploads, file)) return std::nullopt;
    } else if (!IsKeptFileIntact(env, config, file, on_progress)) {
      return std::nullopt;
    }
  }
  return std::move(*kept);
}

Status TakeKeptFiles(Env& env, JobId job, const wire::JobConfig& config,
                     const std::vector<wire::OutputFile>& files) {
  std::set<std::string> distinct;
  for (const wire::OutputFile& file : files) {
    if (IsKeptAuthor(file.attempt)) distinct.insert(file.attempt);
  }
  if (distinct.empty()) return {};
  const std::vector<std::string> authors(distinct.begin(), distinct.end());
  const OutputLayout layout(job, config);
  const std::string place = KeptDirectory(layout.out, config.plan.kept_name);
  const auto take = [&](size_t i, size_t) {
    return IgnoreNotFound(
        env.Rename(JoinPath(place, authors[i]), JoinPath(layout.job, authors[i])));
  };
  MR_RETURN_IF_ERROR(
      RunInParallel(authors.size(), RequestThreads(env, place, authors.size()), take));
  // A cleanup needs the announcements of the files that are published next.
  return IgnoreNotFound(env.SyncDirectory(layout.job));
}

}  // namespace mr::worker
