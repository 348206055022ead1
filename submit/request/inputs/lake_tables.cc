#include "submit/request/inputs/lake_tables.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include "common/base/location.h"
#include "common/base/logging.h"
#include "common/base/mutex.h"
#include "common/base/strings.h"
#include "common/io/sealed_file.h"
#include "common/json/json.h"
#include "common/json/spec.h"
#include "common/output/lake_inputs.h"
#include "common/output/listed_env.h"
#include "common/store/object_store.h"
#include "common/store/s3_address.h"
#include "common/wire/partition_path.h"
#include "common/wire/request_size.h"
#include "submit/errors/error_codes.h"
#include "submit/local/child_process.h"

namespace mr::submit {
namespace {

struct KnownSnapshots {
  Mutex mutex;
  std::map<std::pair<std::string, std::string>, LakeSnapshot> by_name;  // path and snapshot
};

KnownSnapshots& SnapshotsOfProcess() {
  static KnownSnapshots known;
  return known;
}

// Null if the input belongs to no table.
const LakeSnapshot* FindSnapshotOf(const wire::InputFile& file) {
  if (file.table.empty()) return nullptr;
  KnownSnapshots& known = SnapshotsOfProcess();
  const MutexLock lock(known.mutex);
  for (const auto& [name, snapshot] : known.by_name) {
    if (snapshot.table == file.table) return &snapshot;
  }
  return nullptr;
}

std::string LakeRefusalText(const LakeName& name, std::string_view why) {
  return StrCat(name.path, " is a table of ", name.format, ", but ", why);
}

std::string ChooseTablePython(Env& env) {
  const char* const chosen = std::getenv("MR_TABLE_PYTHON");
  if (chosen != nullptr && *chosen != '\0') return chosen;
  // A wheel has this program in ENV/lib/python3.X/site-packages/millrace_engine/bin.
  const std::string prefix = ParentPath(ProgramDirectory().value_or("/"));
  const std::string own = JoinPath(prefix, "../../../../bin/python3");
  return BaseName(prefix) == "millrace_engine" && env.Exists(own) ? own : "python3";
}

// Null for a local path.
Result<Json> S3AccessForLibraries(Env& env, const std::string& path) {
  MR_ASSIGN_OR_RETURN(ObjectStore* const store, env.StoreOf(path));
  if (store == nullptr) return Json();
  MR_ASSIGN_OR_RETURN(const StoreLogin login, store->Login());
  const wire::S3Settings& settings = login.settings;
  MR_ASSIGN_OR_RETURN(const S3Address address,
                      FindS3Address(ParseLocation(path)->authority, settings, settings.region));
  return Json{{"endpoint", settings.endpoint},
              {"origin", address.origin},
              {"is_virtual", address.path.empty()},
              {"region", settings.region},
              {"ca_file", settings.ca_file},
              {"verify_tls", settings.verify_tls},
              {"requester_pays", settings.requester_pays},
              {"key", login.keys.access_key_id},
              {"secret", login.keys.secret_access_key},
              {"token", login.keys.session_token}};
}

Result<Json> AskTableLibrary(Env& env, const LakeName& name) {
  std::vector<std::string> log;
  if (name.format == kIceberg && !IsIcebergMetadata(env, name.path)) {
    MR_ASSIGN_OR_RETURN(log, env.ListDirectory(JoinPath(name.path, "metadata")));
  }
  Json request{{"format", std::string(name.format)}, {"path", name.path}};
  request["snapshot"] = name.snapshot;
  request["log"] = log;
  MR_ASSIGN_OR_RETURN(request["s3"], S3AccessForLibraries(env, name.path));
  // Credentials must not be written to disk or appear on a command line.
  MR_ASSIGN_OR_RETURN(const SealedFile question, SealedFile::Make("request", DumpJson(request)));
  MR_ASSIGN_OR_RETURN(const SealedFile program,
                      SealedFile::Make("lake_tables.py", LakeProgramFiles().front().text));
  const auto shared = [](const SealedFile& file) {
    return StrCat("/proc/", ::getpid(), "/fd/", file.descriptor());
  };
  const std::string python = ChooseTablePython(env);
  std::string printed;
  const Result<CapturedRun> ran = RunStreamed(
      {"/usr/bin/env", python, shared(program), shared(question)}, [&](std::string_view bytes) {
        printed += bytes;
        return true;
      });
  if (!ran) return Fail(ran.error());
  Json answer = ParseJson(printed);
  if (!answer.is_object()) {
    return Fail(ErrorCode::kUnsupported,
                StrCat(python, " ended with exit code ", ran->exit_code, " (",
                       Printable(Trim(ran->err), 1000),
                       "). Set MR_TABLE_PYTHON to a Python that has pyarrow and ",
                       name.format == kIceberg ? "pyiceberg" : "deltalake"));
  }
  if (!answer.contains("refusal")) return answer;
  return Fail(ErrorCode::kUnsupported, Printable(answer["refusal"].get<std::string>(), 4096));
}

// Fills in sizes and ETags from a listing (1,000 objects per request). Table logs have no ETags.
Status FillStatsFromListing(Env& env, const std::string& directory,
                            std::vector<LakeSnapshot::File>& files) {
  MR_ASSIGN_OR_RETURN(ObjectStore* const store, env.StoreOf(directory));
  if (store == nullptr) return {};
  DCHECK(std::ranges::is_sorted(files, {}, &LakeSnapshot::File::path));
  const std::string url = JoinPath(directory, "");
  MR_ASSIGN_OR_RETURN(const Location location, ParseLocation(url));
  ObjectPage page;
  do {
    MR_ASSIGN_OR_RETURN(page, store->List(location.path, "", page.next));
    for (const ObjectInfo& object : page.objects) {
      const std::string path = url + object.key.substr(location.path.size());
      auto file = std::ranges::lower_bound(files, path, {}, &LakeSnapshot::File::path);
      for (; file != files.end() && file->path == path; ++file) {
        file->stat.size_bytes = object.size_bytes;
        file->stat.etag = object.etag;
        file->stat.is_regular = true;
      }
    }
  } while (!page.next.empty());
  return {};
}

// Fills in `stat` for the files that the listing did not cover.
Status StatRemainingFiles(Env& env, const LakeName& name, LakeSnapshot& snapshot) {
  std::vector<LakeSnapshot::File>& files = snapshot.files;
  std::vector<std::string> paths;
  for (const LakeSnapshot::File& file : files) {
    if (!file.stat.is_regular) paths.push_back(file.path);
  }
  const std::vector<Result<FileStat>> stats = StatEach(env, paths);
  auto stat = stats.begin();
  for (LakeSnapshot::File& file : files) {
    if (file.stat.is_regular) continue;
    const Result<FileStat>& found = *stat++;
    if (found) {
      file.stat = *found;
      continue;
    }
    if (found.error().code != ErrorCode::kNotFound) return Fail(found.error());
    file.stat.is_regular = true;  // so that it is listed, and --where can rule it out
    snapshot.refusals[file.path] = LakeRefusalText(
        name, StrCat("its file ", file.path,
                     " is missing. If this snapshot has expired, choose a later one"));
  }
  return {};
}

Result<LakeSnapshot> LoadLakeSnapshot(Env& env, const LakeName& name) {
  MR_ASSIGN_OR_RETURN(const Json answer, AskTableLibrary(env, name));
  LakeSnapshot snapshot{answer.at("table").get<std::string>(), DumpJson(answer.at("columns"))};
  for (const Json& file : answer.at("files")) {
    std::vector<std::string> levels;
    for (const Json& pair : file.at(1)) {
      wire::PartitionValue column{pair.at(0).get<std::string>(), std::nullopt};
      if (!pair.at(1).is_null()) column.value = pair.at(1).get<std::string>();
      levels.push_back(wire::PartitionDirectory(column));
    }
    snapshot.files.push_back({file.at(0).get<std::string>(), Join(levels, "/")});
    snapshot.files.back().deletes = DeletesFromJson(file.at(3));
    if (const auto why = file.at(2).get<std::string>(); !why.empty())
      snapshot.refusals[snapshot.files.back().path] = LakeRefusalText(name, why);
  }
  std::ranges::sort(snapshot.files, {}, &LakeSnapshot::File::path);
  MR_RETURN_IF_ERROR(
      FillStatsFromListing(env, answer.at("directory").get<std::string>(), snapshot.files));
  MR_RETURN_IF_ERROR(StatRemainingFiles(env, name, snapshot));
  snapshot.stand_in.path = answer.at("log_file").get<std::string>();
  const auto has_deletes = [](const LakeSnapshot::File& file) { return !file.deletes.empty(); };
  if (snapshot.files.empty() || !snapshot.refusals.empty() ||
      std::ranges::any_of(snapshot.files, has_deletes)) {
    MR_ASSIGN_OR_RETURN(snapshot.stand_in.stat, env.Stat(snapshot.stand_in.path));
  }
  if (snapshot.files.empty()) snapshot.files.push_back(snapshot.stand_in);
  return snapshot;
}

// Whether the file is named v3.* or 00003-UUID.*.
bool HasIcebergVersion(std::string_view path) {
  constexpr size_t kUuidBytes = 36;
  std::string_view stem = path.substr(path.rfind('/') + 1);
  stem = stem.substr(0, stem.find('.'));
  if (stem.starts_with('v')) return ParseAs<uint64_t>(stem.substr(1)).has_value();
  const size_t dash = stem.find('-');
  return dash != std::string_view::npos && stem.size() == dash + 1 + kUuidBytes &&
         ParseAs<uint64_t>(stem.substr(0, dash)).has_value();
}

// A file must fit into a page of inputs, and the files of a task into one message.
Status CheckRoomForDeletes(std::span<const wire::InputFile> inputs) {
  constexpr uint64_t kFileBytesMax = 512u << 10, kGroupBytesMax = 24u << 20;
  uint64_t group_bytes = 0;
  for (size_t i = 0; i < inputs.size(); ++i) {
    if (i % wire::kMaxInputsPerAnswer == 0) group_bytes = 0;
    const uint64_t bytes = inputs[i].deletes.empty() ? 0 : wire::RoomFor(wire::CostOf(inputs[i]));
    group_bytes += bytes;
    if (bytes <= kFileBytesMax && group_bytes <= kGroupBytesMax) continue;
    return Refuse(kCodeTable, ErrorCode::kUnsupported,
                  StrCat("listing the deletes of ", inputs[i].table, " takes more than ",
                         FormatSize(kFileBytesMax), " for one file or ", FormatSize(kGroupBytesMax),
                         " for ", FormatCount(wire::kMaxInputsPerAnswer),
                         " files. Compact the table, or choose partitions with --where"));
  }
  return {};
}

}  // namespace

bool IsIcebergMetadata(Env& env, const std::string& path) {
  constexpr uint64_t kMetadataBytesMax = 64u << 20;
  if (path.ends_with(".metadata.json.gz")) return HasIcebergVersion(path);
  if (!path.ends_with("metadata.json")) return false;
  if (path.ends_with(".metadata.json") && HasIcebergVersion(path)) return true;
  // Other programs put such a file beside each document. Those must not cost a request each.
  if (!IsLocalPath(path) && BaseName(ParentPath(path)) != "metadata") return false;
  if (!env.Stat(path).value_or(FileStat()).is_regular) return false;
  const std::string text = ReadWholeFile(env, path, kMetadataBytesMax).value_or("");
  if (text.starts_with("\x1f\x8b")) return path.ends_with(".gz.metadata.json");
  if (text.find("last-column-id") == std::string::npos) return false;
  return ParseJson(text).contains("format-version");
}

std::optional<LakeName> FindLakeName(Env& env, LakeTableFinder& lakes, std::string path) {
  if (!CapabilitiesOf(path).has_lake_tables) return std::nullopt;
  if (IsIcebergMetadata(env, path)) return LakeName{kIceberg, std::move(path)};
  if (path.ends_with('/')) path = ParentPath(JoinPath(path, "log"));
  const std::string_view format = lakes.FormatOf(env, path);
  if (format != kDeltaLake && format != kIceberg) return std::nullopt;
  return LakeName{format, std::move(path)};
}

std::optional<LakeName> FindLakeSnapshotName(Env& env, const std::string& path) {
  const size_t at = path.rfind('@');
  if (at == std::string::npos || at + 1 == path.size()) return std::nullopt;
  LakeTableFinder lakes;
  std::optional<LakeName> name = FindLakeName(env, lakes, path.substr(0, at));
  if (name) name->snapshot = path.substr(at + 1);
  return name;
}

Result<const LakeSnapshot*> ReadLakeSnapshot(Env& env, const LakeName& name) {
  KnownSnapshots& known = SnapshotsOfProcess();
  const MutexLock lock(known.mutex);
  const std::pair key(name.path, name.snapshot);
  if (!known.by_name.contains(key)) {
    Result<LakeSnapshot> snapshot = LoadLakeSnapshot(env, name);
    if (!snapshot) {
      return Refuse(kCodeTable, ErrorCode::kUnsupported,
                    LakeRefusalText(name, snapshot.error().text));
    }
    known.by_name.emplace(key, std::move(*snapshot));
  }
  return &known.by_name.at(key);
}

Status CheckLakeFiles(std::span<const wire::InputFile> inputs) {
  for (const wire::InputFile& file : inputs) {
    const LakeSnapshot* const snapshot = FindSnapshotOf(file);
    if (snapshot == nullptr || !snapshot->refusals.contains(file.path)) continue;
    std::string text = snapshot->refusals.at(file.path);
    if (!file.partition.empty())
      text += StrCat(", or leave out the partition ", Printable(file.partition), " with --where");
    return Refuse(kCodeTable, ErrorCode::kUnsupported, text);
  }
  return CheckRoomForDeletes(inputs);
}

void ReplaceUnreadableLakeFile(wire::InputFile& file) {
  const LakeSnapshot* const snapshot = FindSnapshotOf(file);
  if (snapshot == nullptr || (!snapshot->refusals.contains(file.path) && file.deletes.empty()))
    return;
  file.deletes.clear();
  const FileStat& stat = snapshot->stand_in.stat;
  file.path = snapshot->stand_in.path;
  file.size_bytes = stat.size_bytes;
  file.mtime_ns = stat.mtime_ns;
  file.etag = stat.etag;
}

void SetTableSchemas(std::span<const wire::InputFile> inputs, wire::PlanResults& plan) {
  const LakeSnapshot* previous = nullptr;
  for (const wire::InputFile& file : inputs) {
    if (IsLakeStandIn(file) || !file.deletes.empty())
      plan.needs_minor = std::max(plan.needs_minor, 3u);
    const LakeSnapshot* const snapshot = FindSnapshotOf(file);
    if (snapshot == nullptr || std::exchange(previous, snapshot) == snapshot) continue;
    const std::string& schema = plan.table_schemas[file.table] = snapshot->schema;
    // Workers of protocol 1.2 would read null instead of a default, and refuse all other columns
    // along with an unsupported one.
    if (schema.find(R"("default":)") != std::string::npos ||
        schema.find(R"("format":"unsupported:)") != std::string::npos)
      plan.needs_minor = std::max(plan.needs_minor, 3u);
  }
}

}  // namespace mr::submit
