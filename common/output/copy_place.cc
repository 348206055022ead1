#include "common/output/copy_place.h"

#include <vector>

#include "common/base/strings.h"
#include "common/output/names.h"
#include "common/output/store_output.h"

namespace mr {
namespace {

constexpr std::string_view kCopiesInOutput = "copies";
constexpr std::string_view kCopyFolderPrefix = ".millrace-copies-";

Status RemoveCopiedFiles(Env& env, const CopyPlace& place) {
  if (!env.Exists(place.folder)) return {};
  MR_RETURN_IF_ERROR(env.RemoveTree(place.folder));
  if (!place.is_in_output()) return {};
  // A late copier may have recreated these directories. The calls fail if they are still in use.
  const std::string job_directory = ParentPath(place.folder);
  [[maybe_unused]] Status ignored = env.RemoveDirectory(job_directory);
  ignored = env.RemoveDirectory(ParentPath(job_directory));
  return {};
}

Status DeleteWholeCopies(Env& env, ObjectStore& store, const CopyPlace& place) {
  Result<std::vector<std::string>> keys = env.ListDirectory(place.folder);
  if (!keys) return keys.error().code == ErrorCode::kNotFound ? Status() : Fail(keys.error());
  for (std::string& key : *keys) key = JoinPath(KeyOf(place.folder), key);
  return DeleteObjects(store, *keys);
}

Status RemoveCopiedObjects(Env& env, ObjectStore& store, const CopyPlace& place) {
  const std::string prefix = StrCat(KeyOf(place.folder), "/");
  // A copier of release 0.2.0 writes no intent record, and may have died before recording its
  // upload. Listing is best effort: not every store or account can list uploads by prefix.
  for (const UploadId& upload : store.ListUploads(prefix).value_or(std::vector<UploadId>()))
    MR_RETURN_IF_ERROR(store.Abort(upload));
  MR_RETURN_IF_ERROR(StoreOutput(env, store, place.root, place.job).RemoveTemporaries());
  if (place.is_in_output()) return {};  // RemoveTemporaries() has removed the copies too
  // No upload can be completed any more, so no copy appears after this.
  return DeleteWholeCopies(env, store, place);
}

}  // namespace

CopyPlace CopyPlace::Of(JobId job, const wire::JobConfig& config) {
  if (!config.shuffle.copy_dir.empty()) {
    const std::string folder =
        JoinPath(config.shuffle.copy_dir, StrCat(kCopyFolderPrefix, JobFileName(job)));
    return {job, folder, folder};
  }
  const std::string hidden = JoinPath(config.writing.output_dir, kHiddenDirectory);
  return {job, JoinPath(JoinPath(hidden, JobFileName(job)), kCopiesInOutput),
          config.writing.output_dir};
}

std::optional<CopyPlace> CopyPlace::At(const std::string& path) {
  const std::string name = BaseName(path);
  if (!name.starts_with(kCopyFolderPrefix)) return std::nullopt;
  const std::optional<JobId> job = ParseJobFileName(name.substr(kCopyFolderPrefix.size()));
  if (!job) return std::nullopt;
  return CopyPlace{*job, path, path};
}

Result<std::string> CopyPlace::PathOf(std::string_view name) const {
  constexpr std::string_view kForbidden("/\0", 2);
  // A leading dot is reserved for unfinished copies.
  if (!name.empty() && name.front() != '.' && name.find_first_of(kForbidden) == name.npos)
    return JoinPath(folder, name);
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("'", Printable(name), "' is not the name of a copy of map outputs"));
}

Status RemoveCopies(Env& env, const CopyPlace& place) {
  MR_ASSIGN_OR_RETURN(ObjectStore* const store, env.StoreOf(place.folder));
  return store != nullptr ? RemoveCopiedObjects(env, *store, place) : RemoveCopiedFiles(env, place);
}

Status RemoveCopiesOf(Env& env, JobId job, const wire::JobConfig& config) {
  if (config.shuffle.copy_maps == wire::CopyPolicy::kOff || config.shuffle.reducers == 0) return {};
  if (config.writing.output_dir.empty()) return {};  // a copier needs the claim on that directory
  const Status removed = RemoveCopies(env, CopyPlace::Of(job, config));
  if (removed) return {};
  return Fail(removed.error().code,
              StrCat("copies of map outputs may be left: ", removed.error().text,
                     "; remove them with: mrsubmit gc ",
                     config.shuffle.copy_dir.empty() ? config.writing.output_dir
                                                     : config.shuffle.copy_dir));
}

Result<bool> EvictCopies(Env& env, JobId job, const wire::JobConfig& config) {
  const CopyPlace place = CopyPlace::Of(job, config);
  if (!place.is_in_output()) return false;
  if (const auto names = env.ListDirectory(place.folder); !names || names->empty()) return false;
  MR_ASSIGN_OR_RETURN(ObjectStore* const store, env.StoreOf(place.folder));
  MR_RETURN_IF_ERROR(store != nullptr ? DeleteWholeCopies(env, *store, place)
                                      : env.RemoveTree(place.folder));
  return true;
}

}  // namespace mr
