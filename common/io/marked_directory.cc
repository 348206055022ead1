#include "common/io/marked_directory.h"

#include <algorithm>
#include <charconv>

#include "common/base/clock.h"
#include "common/base/strings.h"
#include "common/io/private_files.h"

namespace mr {
namespace {

constexpr size_t kNamesShown = 3;
constexpr std::string_view kLostAndFound = "lost+found";

// A crash while the mark is written leaves its temporary file behind.
bool IsNothing(std::string_view name, const DirectoryMark& mark) {
  return name == kLostAndFound || name.starts_with(StrCat(".", mark.file, ".tmp-"));
}

// Two processes that claim an empty directory at the same time write the same mark.
Status WriteNew(Env& env, const std::string& path, const std::string& text) {
  const auto file = env.CreateNew(path);
  if (!file && file.error().code == ErrorCode::kAlreadyExists) return {};
  if (!file) return Fail(file.error());
  MR_RETURN_IF_ERROR((*file)->Append(text));
  return (*file)->Close();
}

// The "v" of a mark; 0 if a crash has cut the text short. This library has no JSON parser.
uint64_t FormatOfMark(std::string_view text) {
  constexpr std::string_view kKey = "\"v\"";
  const size_t key = text.find(kKey);
  if (key == std::string_view::npos) return 0;
  const size_t digits =
      std::min(text.find_first_not_of(": \t\r\n", key + kKey.size()), text.size());
  uint64_t format = 0;
  const auto parsed = std::from_chars(text.data() + digits, text.data() + text.size(), format);
  return parsed.ec == std::errc::result_out_of_range ? UINT64_MAX : format;
}

}  // namespace

Status SyncParents(Env& env, const std::string& path) {
  for (std::string at = path; ParentPath(at) != at;) {
    at = ParentPath(at);
    const Status synced = env.SyncDirectory(at);
    if (!synced && synced.error().code != ErrorCode::kPermission) return synced;
  }
  return {};
}

std::string NameSome(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kNamesShown); ++i) {
    const bool last = i + 1 == names.size();
    text += StrCat(i == 0 ? "" : last ? " and " : ", ", Printable(names[i]));
  }
  if (names.size() > kNamesShown) text += StrCat(" and ", names.size() - kNamesShown, " more");
  return text;
}

bool CarriesMark(Env& env, const std::string& path, const DirectoryMark& mark) {
  const auto stat = env.Stat(JoinPath(path, mark.file));
  return stat && stat->is_regular;
}

Status CheckMarkVersion(Env& env, const std::string& path, const DirectoryMark& mark) {
  if (!CarriesMark(env, path, mark)) return {};
  MR_ASSIGN_OR_RETURN(const std::string text, ReadWholeFile(env, JoinPath(path, mark.file)));
  const uint64_t format = FormatOfMark(text);
  if (format <= mark.format) return {};
  return Fail(
      ErrorCode::kUnsupported,
      StrCat(path, " is a ", mark.what, " of a newer Millrace: ", mark.file, " has version ",
             format, ", and this ", mark.program, " reads up to version ", mark.format,
             ". Upgrade ", mark.program, ", or use another directory; nothing was changed"));
}

Status ClaimDirectory(Env& env, const std::string& path, const DirectoryMark& mark,
                      std::string_view version, Keep keep) {
  MR_RETURN_IF_ERROR(env.CreateDirectories(path));
  MR_RETURN_IF_ERROR(CheckPrivateDirectory(env, path));
  if (CarriesMark(env, path, mark)) return CheckMarkVersion(env, path, mark);
  MR_ASSIGN_OR_RETURN(std::vector<std::string> names, env.ListDirectory(path));
  std::erase_if(names, [&](const std::string& name) { return IsNothing(name, mark); });
  // Another process may have claimed it since the first check; then the lock inside decides.
  if (!names.empty() && CarriesMark(env, path, mark)) return CheckMarkVersion(env, path, mark);
  if (!names.empty()) {
    return Fail(ErrorCode::kAlreadyExists,
                StrCat(path, " holds ", NameSome(names), " and is not a ", mark.what,
                       " of Millrace; choose an empty directory, or a new one"));
  }
  return MarkDirectory(env, path, mark, version, keep);
}

Status MarkDirectory(Env& env, const std::string& path, const DirectoryMark& mark,
                     std::string_view version, Keep keep) {
  const std::string line =
      StrCat("{\"v\":", mark.format, ",\"program\":\"", mark.program, "\",\"version\":\"", version,
             "\",\"created\":\"", FormatUtc(SystemClock().Read().unix_ms), "\"}\n");
  const std::string file = JoinPath(path, mark.file);
  if (keep == Keep::kWhileRunning) return WriteNew(env, file, line);
  // Write the mark last: if it exists, everything above it has been synced.
  MR_RETURN_IF_ERROR(SyncParents(env, path));
  return WriteFileAtomically(env, file, line);
}

}  // namespace mr
