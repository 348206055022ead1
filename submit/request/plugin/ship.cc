#include "submit/request/plugin/ship.h"

#include <set>

#include "common/base/limits.h"
#include "common/base/strings.h"
#include "common/io/shipped_files.h"
#include "submit/errors/error_codes.h"
#include "submit/local/child_process.h"
#include "submit/local/run_directory.h"

namespace mr::submit {
namespace {

constexpr uint64_t kAllBytesMax = 256u << 20;  // as much as a plugin may have
constexpr Duration kUnpackTime = std::chrono::minutes(10);

tl::unexpected<Error> TooLarge(const std::string& path) {
  return Fail(
      ErrorCode::kInvalidArgument,
      StrCat("--ship: with ", path, ", the files for the tasks exceed ", FormatSize(kAllBytesMax),
             ". Put large files where all workers see them, and name them with -f"));
}

// Adds files and directories to a shipment, under names that no other file has.
class Packer {
 public:
  Packer(Env& env, std::string plugin)
      : env_(env), bytes_(plugin.size()), out_(std::move(plugin)) {}

  Status Add(const std::string& path, const std::string& name) {
    const Result<FileStat> stat = env_.Stat(path);
    if (!stat) return Fail(stat.error());
    if (stat->is_directory) return AddDirectory(path, name);
    if (!stat->is_regular)
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat("--ship: ", path, " is a pipe, a socket or a device"));
    if (stat->size_bytes > kAllBytesMax - std::min(bytes_, kAllBytesMax)) return TooLarge(path);
    MR_ASSIGN_OR_RETURN(const std::string content, ReadWholeFile(env_, path, kAllBytesMax));
    bytes_ += content.size();
    if (bytes_ > kAllBytesMax) return TooLarge(path);
    if (!names_.insert(name).second)
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat("--ship: two files are called ", name, "; write PATH#NAME for one"));
    // People often forget the permission, and Hadoop gives it to programs that it ships.
    const bool is_script = content.starts_with("#!");
    return out_.Add(name, is_script ? stat->mode | 0111 : stat->mode, content);
  }
  std::string Finish() { return std::move(out_).Finish(); }

 private:
  Status AddDirectory(const std::string& path, const std::string& name) {
    MR_ASSIGN_OR_RETURN(const std::vector<std::string> names, env_.ListDirectory(path));
    for (const std::string& each : names)
      MR_RETURN_IF_ERROR(Add(JoinPath(path, each), JoinPath(name, each)));
    return {};
  }

  Env& env_;
  uint64_t bytes_;
  Shipment out_;
  std::set<std::string> names_;
};

// Unpacks it into a temporary directory, whose path is returned. tar recognises compression by
// itself.
Result<std::string> Unpack(Env& env, const std::string& archive) {
  MR_ASSIGN_OR_RETURN(const std::string directory, MakeRunDirectory());
  std::string head(4, '\0');
  MR_ASSIGN_OR_RETURN(const auto file, env.OpenForRead(archive));
  MR_ASSIGN_OR_RETURN(const size_t size, file->ReadAt(0, head));
  const bool zip = std::string_view(head).substr(0, size) == "PK\x03\x04";
  MR_ASSIGN_OR_RETURN(const std::string program, InstalledProgram(zip ? "unzip" : "tar"));
  const std::vector<std::string> command =
      zip ? std::vector<std::string>{program, "-q", archive, "-d", directory}
          : std::vector<std::string>{program, "-xf", archive, "-C", directory};
  const Result<CapturedRun> run = RunCaptured(command, kUnpackTime);
  if (!run) return Fail(run.error().code, StrCat("--ship-archive: ", run.error().text));
  if (run->exit_code == 0) return directory;
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("--ship-archive: ", program, " cannot unpack ", archive, ": ",
                     run->err.substr(0, run->err.find('\n'))));
}

}  // namespace

Result<std::vector<ShippedPath>> ReadShippedPaths(const Settings& settings) {
  std::vector<ShippedPath> paths;
  for (const bool is_archive : {false, true}) {
    const std::string option = is_archive ? "ship-archive" : "ship";
    for (const std::string& text : settings.All(option)) {
      const size_t hash = text.rfind('#');
      const Result<std::string> path = AbsolutePath(text.substr(0, hash));
      if (!path) return Fail(path.error().code, StrCat("--", option, ": ", path.error().text));
      const std::string name = hash == std::string::npos ? BaseName(*path) : text.substr(hash + 1);
      if (name.empty())
        return Fail(ErrorCode::kInvalidArgument,
                    StrCat("--", option, ": '", text, "' has no name behind the #"));
      paths.push_back({*path, name, is_archive});
    }
  }
  return paths;
}

Result<PluginCopy> AddFiles(Env& env, const PluginCopy& plugin,
                            const std::vector<ShippedPath>& paths) {
  Packer packer(env, plugin.bytes());
  for (const ShippedPath& each : paths) {
    if (!env.Exists(each.path))
      return Refuse(kCodeSideFile, ErrorCode::kNotFound,
                    StrCat("--ship: there is no ", each.path, "."));
    std::string path = each.path;
    if (each.is_archive) {
      MR_ASSIGN_OR_RETURN(path, Unpack(env, each.path));
    }
    MR_RETURN_IF_ERROR(packer.Add(path, each.name));
  }
  return PluginCopy::Make(env, plugin.source(), packer.Finish(), plugin.file_unix_ms());
}

}  // namespace mr::submit
