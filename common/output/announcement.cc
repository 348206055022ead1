#include "common/output/announcement.h"

#include <charconv>

#include "common/base/strings.h"
#include "common/output/names.h"

namespace mr {
namespace {

constexpr size_t kWordsPerLine = 6;

}  // namespace

std::string FormatAnnouncement(const std::vector<AnnouncedFile>& files) {
  std::string text;
  for (const AnnouncedFile& each : files) {
    text += StrCat(each.file.size_bytes, " ", each.file.record_count, " ", each.file.checksum, " ",
                   each.inode, " ", each.mtime_ns, " ", each.file.name, "\n");
  }
  return text;
}

std::vector<AnnouncedFile> ParseAnnouncement(std::string_view text) {
  std::vector<AnnouncedFile> files;
  for (size_t end; (end = text.find('\n')) != std::string_view::npos; text.remove_prefix(end + 1)) {
    const std::vector<std::string_view> words = Split(text.substr(0, end), ' ');
    AnnouncedFile each;
    const bool whole =
        words.size() == kWordsPerLine && ParseWhole(words[0], each.file.size_bytes) &&
        ParseWhole(words[1], each.file.record_count) && ParseWhole(words[2], each.file.checksum) &&
        ParseWhole(words[3], each.inode) && ParseWhole(words[4], each.mtime_ns);
    if (!whole) continue;
    each.file.name = words[5];
    files.push_back(std::move(each));
  }
  return files;
}

Result<std::vector<AnnouncedFile>> ReadAnnouncements(Env& env, const std::string& job_directory) {
  std::vector<AnnouncedFile> all;
  const auto names = env.ListDirectory(job_directory);
  if (!names) {
    if (names.error().code == ErrorCode::kNotFound) return all;
    return Fail(names.error());
  }
  for (const std::string& name : *names) {
    if (name.find('@') == std::string::npos) continue;  // not the directory of an attempt
    const auto text = ReadWholeFile(env, JoinPath(JoinPath(job_directory, name), kAnnouncedFile));
    if (!text) {
      if (text.error().code == ErrorCode::kNotFound) continue;  // the attempt did not get that far
      return Fail(text.error());
    }
    for (AnnouncedFile& file : ParseAnnouncement(*text)) all.push_back(std::move(file));
  }
  return all;
}

}  // namespace mr
