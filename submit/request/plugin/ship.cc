#include "submit/request/plugin/ship.h"

#include <unistd.h>

#include <cerrno>
#include <climits>

#include "common/base/content.h"
#include "common/base/hash.h"
#include "common/base/limits.h"
#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/io/paths.h"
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

// A script as Windows saves it cannot run: the kernel takes the CR for a part of the interpreter's
// name, and shells take it for a part of each line's last word.
void UnifyScript(std::string_view name, std::string& content) {
  const size_t mark = content.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0;
  const bool is_script = content.compare(mark, 2, "#!") == 0 || name.ends_with(".sh") ||
                         name.ends_with(".awk") || name.ends_with(".sed");
  if (!is_script || content.find('\0') != std::string::npos) return;
  content.erase(0, mark);
  const size_t first_end = content.find('\n');
  if (first_end == std::string::npos || first_end == 0 || content[first_end - 1] != '\r') return;
  size_t size = 0;
  for (size_t i = 0; i < content.size(); ++i) {
    if (content.compare(i, 2, "\r\n") != 0) content[size++] = content[i];
  }
  content.resize(size);
}

// unzip ends with 1 after warnings. This one, about archives from PowerShell, is harmless.
bool WarnsOnlyOfBackslashes(const CapturedRun& run) {
  const std::vector<std::string_view> lines = Split(Trim(run.err), '\n');
  return run.exit_code == 1 && Trim(run.out).empty() && lines.size() == 1 &&
         lines.front().ends_with("backslashes as path separators");
}

// Unpacks it into a temporary directory, whose path is returned. tar recognises compression by
// itself. Both programs create links that lead outside only after all files.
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
  if (!run) return Fail(InContext("--ship-archive", run.error()));
  if (run->exit_code == 0 || (zip && WarnsOnlyOfBackslashes(*run))) return directory;
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("--ship-archive: ", program, " cannot unpack ", archive, ": ",
                     run->err.substr(0, run->err.find('\n'))));
}

// Adds files and directories to a shipment, under names that no other file has.
class Packer {
 public:
  Packer(Env& env, std::string plugin)
      : env_(env), bytes_(plugin.size()), out_(std::move(plugin)) {}

  Status Pack(const ShippedPath& shipped) {
    if (!env_.Exists(shipped.path))
      return Refuse(kCodeSideFile, ErrorCode::kNotFound,
                    StrCat("--ship: there is no ", shipped.path, "."));
    archive_ = shipped.is_archive ? shipped.path : "";
    if (!shipped.is_archive) return Add(shipped.path, shipped.name);
    MR_ASSIGN_OR_RETURN(const std::string unpacked, Unpack(env_, shipped.path));
    return Add(unpacked, shipped.name);
  }
  std::string Finish() { return std::move(out_).Finish(); }

 private:
  Status Add(const std::string& path, const std::string& name) {
    const Result<FileStat> stat = env_.Stat(path);
    if (!stat) return Fail(stat.error());
    if (stat->is_directory) return AddDirectory(path, name);
    const std::string shown = archive_.empty() ? path : StrCat(name, " of ", archive_);
    if (!stat->is_regular)
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat("--ship: ", shown, " is a pipe, a socket or a device"));
    if (stat->size_bytes > kAllBytesMax - std::min(bytes_, kAllBytesMax)) return TooLarge(shown);
    MR_ASSIGN_OR_RETURN(std::string content, ReadWholeFile(env_, path, kAllBytesMax));
    bytes_ += content.size();
    if (bytes_ > kAllBytesMax) return TooLarge(shown);
    UnifyScript(name, content);
    // People often forget the permission, and Hadoop gives it to programs that it ships.
    const bool is_script = content.starts_with("#!");
    return Put(name, is_script ? stat->mode | 0111 : stat->mode, content, ShippedKind::kFile);
  }

  Status AddDirectory(const std::string& path, const std::string& name) {
    // The unpacked copy must be readable and removable, whatever mode the archive gives it.
    if (!archive_.empty()) MR_RETURN_IF_ERROR(env_.SetMode(path, 0700));
    MR_ASSIGN_OR_RETURN(const std::vector<std::string> names, env_.ListDirectory(path));
    if (names.empty()) return Put(name, 0755, "", ShippedKind::kDirectory);
    for (const std::string& each : names) {
      const std::string below = JoinPath(path, each);
      MR_RETURN_IF_ERROR(StaysLink(below) ? AddLink(below, JoinPath(name, each))
                                          : Add(below, JoinPath(name, each)));
    }
    return {};
  }

  // Outside archives, a link stands for its target, unless that is missing or contains the link.
  bool StaysLink(const std::string& path) const {
    if (!IsLink(path)) return false;
    if (!archive_.empty()) return true;
    const Result<std::string> target = FollowLinks(path);
    return !target || IsWithin(RealPath(ParentPath(path)), *target);
  }

  Status AddLink(const std::string& path, const std::string& name) {
    char target[PATH_MAX];
    const ssize_t size = ::readlink(path.c_str(), target, sizeof target);
    if (size < 0) return FailErrno(errno, StrCat("cannot read the link ", path));
    return Put(name, 0777, {target, static_cast<size_t>(size)}, ShippedKind::kLink);
  }

  Status Put(const std::string& name, uint32_t mode, std::string_view content, ShippedKind kind) {
    Status added = out_.Add(name, mode, content, kind);
    if (added || added.error().code != ErrorCode::kAlreadyExists) return added;
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("--ship: ", added.error().text, "; write PATH#NAME for one"));
  }

  Env& env_;
  uint64_t bytes_;
  Shipment out_;
  std::string archive_;  // that is being added; empty for other files
};

}  // namespace

Result<std::vector<ShippedPath>> ReadShippedPaths(const Settings& settings) {
  std::vector<ShippedPath> paths;
  for (const std::string option : {"ship", "ship-archive", "ship-unwatched"}) {
    for (const std::string& text : settings.All(option)) {
      const size_t hash = text.rfind('#');
      const Result<std::string> path = AbsolutePath(text.substr(0, hash));
      if (!path) return Fail(InContext(StrCat("--", option), path.error()));
      const std::string name = hash == std::string::npos ? BaseName(*path) : text.substr(hash + 1);
      if (name.empty())
        return Fail(ErrorCode::kInvalidArgument,
                    StrCat("--", option, ": '", text, "' has no name behind the #"));
      paths.push_back({*path, name, option == "ship-archive", option != "ship-unwatched"});
    }
  }
  return paths;
}

Result<PluginCopy> AddFiles(Env& env, const PluginCopy& plugin,
                            const std::vector<ShippedPath>& paths, const ShippedPath** failed) {
  Packer packer(env, plugin.bytes());
  std::string watched_sha256;
  for (const ShippedPath& each : paths) {
    DCHECK(watched_sha256.empty() || !each.is_watched) << "unwatched files come last";
    if (!each.is_watched && watched_sha256.empty())
      watched_sha256 = Sha256Hex(Packer(packer).Finish());
    const Status packed = packer.Pack(each);
    if (packed) continue;
    if (failed != nullptr) *failed = &each;
    return Fail(packed.error());
  }
  PluginCopy copy = PluginCopy::Make(env, plugin.source(), packer.Finish(), plugin.file_unix_ms());
  copy.set_watched_sha256(std::move(watched_sha256));
  return copy;
}

}  // namespace mr::submit
