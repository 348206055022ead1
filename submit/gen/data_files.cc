#include "submit/gen/data_files.h"

#include <algorithm>
#include <atomic>

#include "common/base/parallel.h"
#include "common/base/strings.h"
#include "common/io/marked_directory.h"
#include "common/output/data_manifest.h"

namespace mr::submit {
namespace {

constexpr size_t kWriteBytes = 1u << 20;
constexpr uint64_t kManifestBytesMax = 1u << 20;

// 0 if the member is missing or something else.
uint64_t NumberIn(const Json& object, const char* name) {
  const auto member = object.find(name);
  return member != object.end() && member->is_number_unsigned() ? member->get<uint64_t>() : 0;
}

Status WriteFile(Env& env, const std::string& path, const DataFile& file, const DataTable& table,
                 Counts& counts, const std::function<void(uint64_t bytes)>& on_written) {
  MR_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> out, env.CreateNew(path));
  std::string buffer;
  for (uint64_t unit = file.begin; unit < file.end;) {
    table.append(unit, buffer, counts);
    if (++unit < file.end && buffer.size() < kWriteBytes) continue;
    MR_RETURN_IF_ERROR(out->Append(buffer));
    on_written(buffer.size());
    buffer.clear();
  }
  return out->Close();
}

}  // namespace

Result<Json> WriteData(Env& env, const std::string& directory, const Dataset& data,
                       const std::vector<DataFile>& files,
                       const std::function<void(uint64_t bytes)>& on_written) {
  std::atomic<uint64_t> size_bytes{0};
  const auto count_bytes = [&](uint64_t bytes) {
    size_bytes += bytes;
    on_written(bytes);
  };
  // Each thread has its own counts, because some of them change with every record.
  std::vector<Counts> counts(std::min(ProcessorCount(), files.size()), Counts(data.counts));
  const auto write = [&](size_t i, size_t thread) {
    const DataFile& file = files[i];
    return WriteFile(env, JoinPath(directory, file.name), file, data.tables[file.table],
                     counts[thread], count_bytes);
  };
  MR_RETURN_IF_ERROR(RunInParallel(files.size(), counts.size(), write));
  Counts& sums = counts.front();
  for (const Counts& more : std::span(counts).subspan(1))
    std::transform(more.begin(), more.end(), sums.begin(), sums.begin(), std::plus<>());
  Json result{{"files", files.size()}, {"size_bytes", size_bytes.load()}};
  result.update(data.answers(sums));
  return result;
}

Json MakeManifest(std::string_view kind, uint64_t seed, const Json& content) {
  Json manifest = JsonLine("gen");
  manifest["kind"] = kind;
  manifest["seed"] = seed;
  manifest.update(content);
  return manifest;
}

Result<Json> ReadManifest(Env& env, const std::string& directory) {
  const std::string path = JoinPath(directory, kManifestFile);
  MR_ASSIGN_OR_RETURN(const std::string text, ReadWholeFile(env, path, kManifestBytesMax));
  Json manifest = IsManifest(text.substr(0, kManifestHeadBytes)) ? ParseJson(text) : Json();
  if (manifest.is_object()) return manifest;
  return Fail(ErrorCode::kInvalidArgument, StrCat(path, " was not written by mrsubmit gen"));
}

Status CheckIsOldData(Env& env, const std::string& directory,
                      const std::vector<std::string>& names) {
  std::vector<std::string> others;
  std::copy_if(names.begin(), names.end(), std::back_inserter(others), [](const auto& name) {
    return name != kManifestFile && !name.starts_with("part-");
  });
  const Result<Json> manifest = ReadManifest(env, directory);
  if (!others.empty() || !manifest) {
    return Fail(ErrorCode::kAlreadyExists,
                StrCat(directory, " contains files that mrsubmit gen did not write: ",
                       NameSome(others.empty() ? names : others)));
  }
  MR_ASSIGN_OR_RETURN(const FileStat written, env.Stat(JoinPath(directory, kManifestFile)));
  uint64_t bytes = 0;
  bool changed = names.size() != NumberIn(*manifest, "files") + 1;
  for (const std::string& name : names) {
    MR_ASSIGN_OR_RETURN(const FileStat stat, env.Stat(JoinPath(directory, name)));
    changed = changed || !stat.is_regular || stat.mtime_ns > written.mtime_ns;
    if (name != kManifestFile) bytes += stat.size_bytes;
  }
  if (!changed && bytes == NumberIn(*manifest, "size_bytes")) return {};
  return Fail(ErrorCode::kAlreadyExists,
              StrCat(directory, " has changed since mrsubmit gen wrote it; remove it yourself"));
}

}  // namespace mr::submit
