#include "worker/input/archive/member_walker.h"

#include <fnmatch.h>

#include <algorithm>
#include <utility>

#include "apps/corpus/decomposer.hpp"
#include "common/base/hash.h"
#include "common/base/logging.h"
#include "common/codec/file_head.h"
#include "common/options/input_format.h"
#include "common/options/option.h"
#include "common/output/archive_kind.h"
#include "common/output/directory_kinds.h"
#include "common/wire/check_job.h"
#include "common/wire/diagnose.h"

namespace mr::worker {
namespace {

constexpr std::string_view kLeftOut = "is left out ";

constexpr uint64_t kBufferedMemberBytes = 4u << 20;  // a larger member is streamed

using NameParts = std::span<const std::string_view>;

std::string NormalMemberName(std::string_view name) {
  std::string normal;
  normal.reserve(name.size());
  for (const std::string_view part : Split(name, '/')) {
    if (!part.empty() && part != ".") normal.append(normal.empty() ? "" : "/").append(part);
  }
  return normal;
}

bool IsHiddenPart(std::string_view part) {
  return (part.starts_with('.') && part != "..") || part == "__MACOSX" || part == "_SUCCESS";
}

bool IsSpelledOut(const std::vector<std::string>& patterns, std::string_view part) {
  return std::ranges::any_of(patterns,
                             [&](const std::string& text) { return text.find(part) != text.npos; });
}

// Directories skip all names with a leading '_'. Patterns skip only the work files of other jobs.
bool HasSkippedUnderscore(const std::vector<std::string>& patterns, std::string_view name) {
  if (!name.starts_with('_') && name.find("/_") == name.npos) return false;
  return patterns.empty() || std::ranges::any_of(Split(name, '/'), [&](std::string_view part) {
           return !IsSpelledOut(patterns, part) &&
                  (part.starts_with("_committed_") || part.starts_with("_started_") ||
                   IsChoice("_bad|_common_metadata|_delta_log|_metadata|_temporary|_work", part));
         });
}

// macOS stores names in decomposed Unicode, whereas keyboards produce the composed form.
bool MatchPart(std::string_view pattern, std::string_view name) {
  const auto matches = [&](std::string_view text) {
    return ::fnmatch(std::string(text).c_str(), std::string(name).c_str(), 0) == 0;
  };
  if (matches(pattern)) return true;
  corpus::Decomposer of_pattern, of_name;
  const std::string_view decomposed = of_pattern.Decompose(pattern);
  // Within brackets, a letter would match without its accent.
  return decomposed.data() != pattern.data() && pattern.find('[') == pattern.npos &&
         (matches(decomposed) || decomposed == of_name.Decompose(name));
}

// A pattern that matches a directory also matches the visible files below it.
bool MatchMember(NameParts pattern, NameParts name) {
  if (pattern.empty()) return std::ranges::none_of(name, IsHiddenPart);
  if (name.empty()) return false;
  if (pattern[0] == "**") {
    return MatchMember(pattern.subspan(1), name) ||
           (!IsHiddenPart(name[0]) && MatchMember(pattern, name.subspan(1)));
  }
  return (!IsHiddenPart(name[0]) || pattern[0].starts_with(name[0][0])) &&
         MatchPart(pattern[0], name[0]) && MatchMember(pattern.subspan(1), name.subspan(1));
}

bool IsSelectedMember(const std::vector<std::string>& patterns, NameParts name) {
  if (patterns.empty()) return MatchMember({}, name);
  return std::ranges::any_of(patterns, [&](const std::string& text) {
    const std::string pattern = NormalMemberName(text.find('/') == text.npos ? "**/" + text : text);
    return MatchMember(Split(pattern, '/'), name);
  });
}

tl::unexpected<Error> RefuseMember(std::string_view path, std::string_view why) {
  return Fail(ErrorCode::kUnsupported, StrCat(path, " ", why, ". Unpack the archive first"));
}

Result<std::string> ReadWholeEntry(ArchiveReader& reader, const std::string& path) {
  // The extra byte makes the reader reach the end, where it verifies the checksum.
  std::string content(reader.entry().size_bytes + 1, '\0');
  size_t size = 0;
  for (size_t got = 1; got > 0 && size < content.size(); size += got) {
    MR_ASSIGN_OR_RETURN(got, reader.Read(std::span(content).subspan(size)));
  }
  content.pop_back();
  if (size != content.size()) return DamagedArchive(path, "its size is wrong");
  return content;
}

class EntryStream final : public ByteStream {
 public:
  // Without a `reader`, or if that has begun to read the entry, the stream opens the archive again.
  static Result<std::unique_ptr<ByteStream>> Open(const std::shared_ptr<ArchiveInput>& input,
                                                  std::shared_ptr<ArchiveReader> reader,
                                                  uint64_t number) {
    if (reader == nullptr || (reader->number() == number && !reader->is_unread())) {
      MR_ASSIGN_OR_RETURN(reader, ArchiveReader::Open(input));
    }
    while (reader->number() < number) MR_RETURN_IF_ERROR(reader->Next());
    return std::make_unique<EntryStream>(std::move(reader), number);
  }
  EntryStream(std::shared_ptr<ArchiveReader> reader, uint64_t number)
      : reader_(std::move(reader)), number_(number) {}

  Result<size_t> Read(std::span<char> buffer) override {
    CHECK_EQ(reader_->number(), number_) << "the reader has left the member";
    return reader_->Read(buffer);
  }

 private:
  const std::shared_ptr<ArchiveReader> reader_;
  const uint64_t number_;
};

}  // namespace

MemberWalker::MemberWalker(Env& env, const wire::Split& split, const wire::JobConfig& config,
                           const IterationOptions& options)
    : env_(env),
      config_(config),
      options_(options),
      reads_rows_(options.reads_rows.value_or(
          (wire::ReadsTables(config.reading) && !config.reading.files_as_rows) ||
          config.reading.input_format == wire::InputFormat::kCsv)),
      patterns_(MemberPatterns(config.reading, split.file.tag)) {
  const uint32_t factor = config.reading.max_expansion;
  input_ = std::unique_ptr<ArchiveInput>(new ArchiveInput{env, split, factor, options.on_read});
  member_.file.tag = split.file.tag;
  member_.file.partition = split.file.partition;
  for (const std::string& text : patterns_) {
    if (text.starts_with('/')) missing_.push_back(text);
  }
}

Result<bool> MemberWalker::Next(uint64_t bytes_max) {
  if (reader_ == nullptr) {
    MR_ASSIGN_OR_RETURN(reader_, ArchiveReader::Open(input_));
  }
  while (unpacked_ < bytes_max) {
    // A sample may have kept the member.
    if (reopen_) env_.members.begin()->second->content = std::exchange(reopen_, nullptr)();
    env_.members.clear();
    MR_ASSIGN_OR_RETURN(const bool more, reader_->Next());
    const std::string& archive = input_->split.file.path;
    if (!reader_->warning.empty()) options_.warn(archive, std::exchange(reader_->warning, {}));
    const std::string name = NameOfEntry();
    // One task gets neighbours such as 7.jpg and 7.json, which are one sample of a WebDataset.
    const auto stem = std::string_view(name).substr(0, name.find('.', name.rfind('/') + 1));
    if (stem != stem_) position_ = std::max(position_, reader_->entry().offset);
    stem_ = stem;
    has_ended_ = !more || position_ >= input_->split.end;
    for (size_t i = 0; !more && i < missing_.size(); ++i)
      options_.warn(StrCat(archive, "!", missing_[i]), "is missing from its archive");
    if (has_ended_) return reader_->CheckUnchanged().map([] { return false; });
    MR_ASSIGN_OR_RETURN(const Place place, RecordEntry(name));
    if (reader_->entry().kind == ArchiveEntry::Kind::kDirectory) continue;
    member_.file.path =
        StrCat(archive, "!", place.copies > 1 ? StrCat(place.copies) : "", "/", name);
    const bool is_selected = sought_.empty() ? IsSelectedMember(patterns_, Split(name, '/'))
                                             : member_.file.path == sought_;
    std::erase_if(missing_, [&](const std::string& text) {
      return is_selected && IsSelectedMember({text}, Split(name, '/'));
    });
    if (place.copies == 1) MR_RETURN_IF_ERROR(CheckTableMember(name, is_selected));
    if (position_ < input_->split.begin) continue;
    MR_ASSIGN_OR_RETURN(const bool is_taken,
                        is_selected ? TakeEntry(name, place) : Result<bool>(false));
    if (is_taken) return true;
    ++skipped_;
  }
  return false;
}

bool MemberWalker::Find(const std::string& path) {
  sought_ = path;
  return Next(uint64_t{1} << 30).value_or(false);
}

uint64_t MemberWalker::Progress() const {
  const wire::Split& whole = input_->split;
  return std::clamp(input_->offset.load(), whole.begin, whole.end) - whole.begin;
}

// pandas names the only member of a.csv.tar.gz like the archive, although it is plain CSV.
std::string MemberWalker::NameOfEntry() const {
  std::string name = NormalMemberName(reader_->entry().name);
  const size_t suffix = name.rfind('.') - std::string_view(".tar").size();
  const bool is_text = IsText(config_.reading.input_format) && !config_.reading.files_as_rows;
  if (is_text && reader_->number() == 1 && name.size() > suffix &&
      name.substr(suffix).starts_with(".tar.") && ArchiveByName(name) == wire::Archive::kTar &&
      reader_->BeginsAsText())
    name.resize(suffix);
  return name;
}

Result<MemberWalker::Place> MemberWalker::RecordEntry(const std::string& name) {
  const ArchiveEntry& entry = reader_->entry();
  const std::string& archive = input_->split.file.path;
  if (name.size() > 4096) return RefuseMember(archive, "has a name of more than 4,096 bytes");
  MR_RETURN_IF_ERROR(input_->AddExpansion(entry.size_bytes));
  if (!reader_->has_index()) unpacked_ += 512 + entry.size_bytes;
  const bool has_data = entry.kind == ArchiveEntry::Kind::kFile;
  Place place{has_data ? reader_->number() : 0, entry.size_bytes, unpacked_};
  if (entry.kind == ArchiveEntry::Kind::kHardLink) {
    // GNU tar stores a file that its command names twice as a link to itself.
    const std::string target = NormalMemberName(entry.link_target);
    if (target == name) return place;
    place = places_[Hash64(target)];
  }
  Place& known = places_[Hash64(name)];
  place.copies = known.copies + 1;
  return known = place;
}

// Finds rows that would count twice, or despite their deletion. A log may follow its data files.
Status MemberWalker::CheckTableMember(const std::string& name, bool is_selected) {
  if (!wire::ReadsTables(config_.reading) || config_.reading.files_as_rows) return {};
  std::string path = "/" + name;
  if (IsInTableLog(path)) {
    lakes_.insert(JoinPath(ParentPath(ParentPath(path)), ""));
  } else if (is_selected) {
    if (ExpectedContent(path).kind != ContentKind::kPlain) path.resize(path.rfind('.'));
    if (!tables_.insert(path).second && position_ >= input_->split.begin)
      options_.warn(member_.file.path,
                    "is read twice, with different compression; --members chooses one");
  }
  for (const std::string& lake : lakes_) {
    if (const auto first = tables_.lower_bound(lake);
        first != tables_.end() && first->starts_with(lake))
      return RefuseMember(input_->split.file.path + "!" + lake,
                          "is a table whose log decides what rows count");
  }
  return {};
}

// Returns false if the job does not read the entry.
Result<bool> MemberWalker::TakeEntry(const std::string& name, const Place& place) {
  const wire::ReadingConfig& reading = config_.reading;
  wire::InputFile& file = member_.file;
  const bool is_table = wire::ReadsTables(reading) && !reading.files_as_rows;
  const auto skip = [&](std::string_view cause) {
    options_.warn(file.path, StrCat(kLeftOut, cause));
    return false;
  };
  if (sought_.empty() && HasSkippedUnderscore(patterns_, name))
    return skip("for a leading '_'; --members can name it");
  if (place.number == 0) return skip("as a link or a device");
  const bool may_be_stray = reads_rows_ && !IsSpelledOut(patterns_, BaseName(name));
  if (may_be_stray && wire::FormatByName(OriginalOfLeftover(name)))
    return skip("as a backup or an unfinished download");
  if (is_table && !wire::ParsePartitionPath(ParentPath(name)).empty())
    return RefuseMember(file.path, "has a partition column, which archives cannot provide");
  if (place.copies > 1) options_.warn(file.path, "repeats a name; each copy is read");
  member_.end = file.size_bytes = place.size_bytes;
  const bool is_raw = reading.files_as_rows || IsReadByPlugin(reading.input_format);
  file.compression = is_raw                         ? wire::Compression::kNone
                     : IsText(reading.input_format) ? wire::Compression::kAuto
                                                    : CompressionFor(ExpectedContent(name).kind);
  const auto& member = env_.members[file.path] = std::make_shared<ArchiveMember>();
  member->archive = input_;
  MR_ASSIGN_OR_RETURN(member->content, OpenContent(place));
  if (may_be_stray && IsDatasetCompanion(env_, file.path))
    return skip("because it only describes a data set");
  return true;
}

// A second reader follows the targets of hard links, which mostly ascend.
Result<std::shared_ptr<ArchiveReader>> MemberWalker::ChooseReader(const Place& place) {
  if (place.number == reader_->number() || place.size_bytes == 0) return reader_;
  if (place.end <= link_end_) {
    MR_ASSIGN_OR_RETURN(link_reader_, ArchiveReader::Open(input_));
    link_end_ = 0;
  }
  if (input_->AddExpansion(place.end - std::exchange(link_end_, place.end))) return link_reader_;
  return RefuseMember(
      member_.file.path,
      "is one of so many hard links that rereading their targets exceeds --max-expansion");
}

Result<std::unique_ptr<ReadableFile>> MemberWalker::OpenContent(const Place& place) {
  const std::string& path = member_.file.path;
  const wire::InputFile& archive = input_->split.file;
  const uint64_t size = place.size_bytes;
  const FileStat stat{
      .size_bytes = size, .mtime_ns = archive.mtime_ns, .is_regular = true, .etag = archive.etag};
  MR_ASSIGN_OR_RETURN(const auto reader, ChooseReader(place));
  if (size > 0 && size <= kBufferedMemberBytes && reader == reader_) {
    if (reader->has_index()) unpacked_ += size;
    MR_ASSIGN_OR_RETURN(std::string content, ReadWholeEntry(*reader, path));
    return std::make_unique<FetchedFile>(path, stat, std::move(content));
  }
  const auto stream = [path, stat, input = input_,
                       number = place.number](const std::shared_ptr<ArchiveReader>& from) {
    return MakeStreamedFile(path, stat, [=] { return EntryStream::Open(input, from, number); });
  };
  auto file = stream(reader);
  bool is_buffered = size <= kBufferedMemberBytes;
  if (!is_buffered && !config_.reading.files_as_rows) {
    // Parquet and a plugin's own reader need random access.
    MR_ASSIGN_OR_RETURN(const std::string head, ReadStoredHead(*file));
    const bool is_parquet = JudgeContent(head).name == "Parquet";
    const bool fits = size <= config_.limits.task_memory_bytes / 4;
    if (is_parquet && !fits && (reads_rows_ || wire::IsCheckJob(config_))) {
      return Fail(
          ErrorCode::kUnsupported,
          StrCat(path, " has ", FormatSize(size),
                 ", but Parquet in an archive must fit "
                 "into a quarter of --task-memory. Raise that option, or unpack the archive"));
    }
    is_buffered = fits && (is_parquet || IsReadByPlugin(config_.reading.input_format));
  }
  if (reader->has_index()) unpacked_ += is_buffered ? size : kBufferedMemberBytes;
  if (!is_buffered) {
    reopen_ = [stream] { return stream(nullptr); };
    return file;
  }
  MR_ASSIGN_OR_RETURN(std::string content, ReadStoredHead(*file, size));
  return std::make_unique<FetchedFile>(path, stat, std::move(content));
}

wire::Diagnostic DiagnoseMember(std::string_view cause) {
  return cause.starts_with(kLeftOut) ? wire::Diagnose<"members-skipped">(cause)
                                     : wire::Diagnose<"doubtful-members">(cause);
}

}  // namespace mr::worker
