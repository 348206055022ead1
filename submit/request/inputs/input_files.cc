#include "submit/request/inputs/input_files.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <optional>
#include <set>
#include <utility>

#include "common/base/content.h"
#include "common/base/hash.h"
#include "common/base/limits.h"
#include "common/base/location.h"
#include "common/base/strings.h"
#include "common/io/paths.h"
#include "common/io/shared_fs.h"
#include "common/output/contents.h"
#include "common/output/data_manifest.h"
#include "common/output/listed_env.h"
#include "common/output/names.h"
#include "common/output/request_threads.h"
#include "common/store/listed_input.h"
#include "common/wire/diagnose.h"
#include "common/wire/partition_path.h"
#include "submit/errors/error_codes.h"
#include "submit/request/inputs/consume_each.h"
#include "submit/request/inputs/input_lists.h"
#include "submit/request/inputs/input_objects.h"
#include "submit/request/inputs/input_receipts.h"
#include "submit/request/inputs/lake_tables.h"
#include "submit/request/inputs/name_patterns.h"
#include "submit/request/inputs/repeated_files.h"
#include "submit/request/inputs/shell_markers.h"
#include "submit/request/inputs/table_files.h"
#include "submit/request/inputs/whereabouts.h"

namespace mr::submit {
namespace {

// A directory still to be searched.
struct Place {
  std::string path;  // as the user would spell it
  std::string real;  // links resolved
  // index of the pattern's part to match names against; kEverything: take all files below
  size_t at = 0;
};
constexpr size_t kEverything = ~size_t{0};

// Makes room for `more` items, without the cost that many exact reserves would have.
template <class T>
void ReserveMore(std::vector<T>& items, size_t more) {
  if (items.capacity() - items.size() < more)
    items.reserve(items.size() + std::max(items.size(), more));
}

// Finds the files of one input. It searches the nearest directories first and those behind links
// last. A file therefore keeps the path without a link, and the search ends for any graph of links.
class Search {
 public:
  Search(Env& env, const std::string& output, std::vector<std::string> parts,
         std::set<std::string>& hidden_directories, DirectoryFilter* filter)
      : env_(env),
        output_(output),
        parts_(std::move(parts)),
        hidden_directories_(hidden_directories),
        filter_(filter) {}

  struct Found {
    std::string path;
    FileStat stat;
  };

  Result<std::vector<Found>> From(const std::string& directory, size_t at) {
    MR_ASSIGN_OR_RETURN(std::string real, FollowLinks(directory));
    near_.push_back({directory, std::move(real), at});
    while (!near_.empty() || !linked_.empty()) {
      std::deque<Place>& queue = near_.empty() ? linked_ : near_;
      const Place place = std::move(queue.front());
      queue.pop_front();
      MR_RETURN_IF_ERROR(Enter(place));
    }
    return DropRepeated();
  }
  // Whether the search reached the output directory, which it skips.
  bool met_output() const { return met_output_; }

 private:
  Status Enter(const Place& place) {
    const bool leads_to_work = place.at != kEverything && parts_[place.at] == kWorkDirectory;
    if (place.real == output_ && !leads_to_work) {
      met_output_ = true;
      return {};
    }
    const bool first = entered_.emplace(place.real, place.at).second;
    if (!first) return {};
    if (place.at == kEverything) return EachName(place, "*", kEverything);
    const std::string& part = parts_[place.at];
    if (part != "**") {
      return HasWildcard(part) ? EachName(place, part, place.at + 1)
                               : EachPath(place, {JoinPath(place.path, part)}, place.at + 1);
    }
    if (place.at + 1 == parts_.size()) return Enter({place.path, place.real, kEverything});
    // ** may also match no directory at all
    MR_RETURN_IF_ERROR(Enter({place.path, place.real, place.at + 1}));
    return EachName(place, "*", place.at);
  }

  // Handles the names in the directory that match `pattern`. Part `next` applies to entries below.
  Status EachName(const Place& place, std::string_view pattern, size_t next) {
    const Result<std::vector<std::string>> names = env_.ListDirectory(place.path);
    if (!names && !env_.Exists(place.path)) return {};  // removed since
    if (!names) return Fail(names.error());
    constexpr size_t kBatchPaths = 16'384;  // limits the memory for a huge directory
    ReserveMore(found_, names->size());
    std::vector<std::string> paths;
    for (const std::string& name : *names) {
      if (paths.size() == kBatchPaths)
        MR_RETURN_IF_ERROR(EachPath(place, std::exchange(paths, {}), next));
      if (const std::string work = UnfinishedOutputMarker(name, pattern); !work.empty())
        hidden_directories_.insert(JoinPath(place.path, work));
      if (!MatchName(pattern, name)) continue;
      std::string path = JoinPath(place.path, name);
      if (pattern.front() == name.front() || !IsNoInput(place, name))
        paths.push_back(std::move(path));
      else if (IsHiddenPartition(name) && env_.Stat(path).value_or(FileStat()).is_directory)
        hidden_directories_.insert(std::move(path));
    }
    return EachPath(place, std::move(paths), next);
  }

  Status EachPath(const Place& place, std::vector<std::string> paths, size_t next) {
    const std::vector<Result<FileStat>> stats = StatEach(env_, paths);
    for (size_t i = 0; i < paths.size(); ++i)
      MR_RETURN_IF_ERROR(OnePath(place, std::move(paths[i]), stats[i], next));
    return {};
  }

  // Whether to skip this name, unless a pattern begins with the same character.
  bool IsNoInput(const Place& place, const std::string& name) {
    return name == kManifestFile ? IsManifestFile(env_, JoinPath(place.path, name))
                                 : IsHidden(name);
  }

  Status OnePath(const Place& place, std::string path, const Result<FileStat>& stat, size_t next) {
    if (!stat && env_.Exists(path)) return Fail(stat.error());
    if (!stat && !IsLink(path)) return {};  // no match, or removed since
    if (!stat) {
      return Refuse(kCodeInputMissing, ErrorCode::kNotFound,
                    StrCat("input ", path, " is a dangling link; remove or repair it"));
    }
    if (stat->is_directory) return Push(place, path, next == parts_.size() ? kEverything : next);
    if (next != kEverything && next < parts_.size()) return {};  // a file has no entries below it
    found_.push_back({std::move(path), *stat});
    return {};
  }

  Status Push(const Place& parent, const std::string& path, size_t at) {
    if (filter_ != nullptr && filter_->Skips(path)) return {};
    MR_ASSIGN_OR_RETURN(std::string real, FollowLinks(path));
    const bool is_link = real != JoinPath(parent.real, BaseName(path));
    (is_link ? linked_ : near_).push_back({path, std::move(real), at});
    return {};
  }

  // Drops links to files that are already in the set. Of several paths to one file, the one that
  // most resembles the real path is kept.
  std::vector<Found> DropRepeated() {
    if (!std::ranges::is_sorted(found_, {}, &Found::path))
      std::ranges::sort(found_, {}, &Found::path);
    std::vector<uint64_t> inodes;
    inodes.reserve(found_.size());
    for (const Found& one : found_) inodes.push_back(one.stat.inode);
    std::ranges::sort(inodes);
    if (std::ranges::adjacent_find(inodes) == inodes.end()) return std::move(found_);
    const auto path_of = [&](size_t i) -> const std::string& { return found_[i].path; };
    std::vector<bool> is_surplus(found_.size());
    for (const std::vector<size_t>& same : FindSameFiles(found_.size(), path_of)) {
      const std::string real = RealPath(path_of(same.front()));
      const size_t kept = std::ranges::max(same, {}, [&](size_t i) {
        return std::pair(path_of(i) == real, BaseName(path_of(i)) == BaseName(real));
      });
      for (const size_t i : same) is_surplus[i] = i != kept;
    }
    EraseMarked(is_surplus, found_);
    return std::move(found_);
  }

  Env& env_;
  const std::string& output_;  // real path, or empty
  const std::vector<std::string> parts_;
  std::set<std::string>& hidden_directories_;  // gets those that are skipped
  DirectoryFilter* const filter_;
  std::deque<Place> near_;
  std::deque<Place> linked_;
  std::set<std::pair<std::string, size_t>> entered_;
  std::vector<Found> found_;
  bool met_output_ = false;
};

class Expander {
 public:
  Expander(Env& env, const std::string& output_dir, const InputProgress& progress,
           DirectoryFilter* filter, bool keeps_dead_links)
      : env_(env),
        output_dir_(output_dir),
        finder_(env, progress),
        filter_(filter),
        keeps_dead_links_(keeps_dead_links) {
    // A directory that does not exist holds no input.
    if (!output_dir.empty()) output_ = FollowLinks(output_dir).value_or("");
  }

  void LookAhead(std::vector<std::string_view> texts) {
    ReserveMore(files_, texts.size());
    std::erase_if(texts, [&](std::string_view text) {
      if (!CapabilitiesOf(text).can_list) return text.find('{') != text.npos;
      // It would list directories without the filter.
      return filter_ != nullptr && (HasWildcard(text) || RowSuffixOf(text).empty());
    });
    finder_.LookAhead(texts);
  }

  // A name with braces that exists is no pattern, except on the web, where any name may exist.
  Status Add(const InputPattern& pattern, wire::Diagnostics* warnings) {
    MR_RETURN_IF_ERROR(CheckNoStrayUrl(env_, pattern.text));
    const bool has_braces = pattern.text.find('{') != std::string::npos;
    Status added;
    if (!has_braces || CapabilitiesOf(pattern.text).can_list) {
      added = has_braces ? AddPattern(pattern) : AddSelected(pattern);
      if (added || !is_absent_) return added;
    }
    MR_ASSIGN_OR_RETURN(const InputAlternatives all, ExpandInputBraces(env_, pattern.text));
    const std::vector<std::string>& texts = all.texts;
    if (texts.front() == pattern.text) return has_braces ? AddSelected(pattern) : added;
    const size_t first = files_.size();
    std::vector<std::string> absent;
    constexpr ptrdiff_t kBatch = 1000;  // a misspelt range must not cost a request for each number
    for (auto text = texts.begin(); text != texts.end(); ++text) {
      if ((text - texts.begin()) % kBatch == 0)
        LookAhead({text, text + std::min(kBatch, texts.end() - text)});
      added = text->empty() ? RefuseNoMatch(*text) : AddSelected({*text, pattern.tag});
      if (!added && (!is_absent_ || all.has_range)) return added;
      if (!added) absent.push_back(*text);
    }
    if (absent.size() == texts.size()) return RefuseNoMatch(pattern.text);
    const auto begin = files_.begin() + static_cast<ptrdiff_t>(first);
    std::sort(begin, files_.end(), [](const auto& a, const auto& b) { return a.path < b.path; });
    const auto is_same = [](const auto& a, const auto& b) { return a.path == b.path; };
    files_.erase(std::unique(begin, files_.end(), is_same), files_.end());
    if (warnings != nullptr && !absent.empty()) {
      // *.{jpg,jpeg,png} lists the suffixes that files may have, and not files that must exist.
      const std::string_view before =
          std::string_view(pattern.text).substr(0, pattern.text.find('{'));
      const std::string_view name = before.substr(before.rfind('/') + 1);
      const bool lists_suffixes =
          name.find("*.") != name.npos && pattern.text.find('}') == pattern.text.size() - 1;
      const std::string list = Printable(Join(absent, ", "), 1000);
      warnings->push_back(lists_suffixes
                              ? wire::Diagnose<"suffix-absent">(list)
                              : wire::Diagnose<"no-match">(Printable(pattern.text, 4096), list));
    }
    return {};
  }

  Result<std::vector<wire::InputFile>> Take(const std::vector<InputPattern>& patterns,
                                            wire::Diagnostics* warnings) {
    wire::Diagnostics ignored;
    wire::Diagnostics& all = warnings != nullptr ? *warnings : ignored;
    MR_RETURN_IF_ERROR(KeepCommittedFiles(env_, patterns, lakes_, files_, all));
    WarnOfUnpublishedOutputs(env_, hidden_directories_, files_, output_dir_, all);
    if (auto hidden = TellHiddenPartitions(hidden_directories_, files_))
      all.push_back(std::move(*hidden));
    return std::move(files_);
  }

 private:
  // An input is not absent just because all its directories are skipped.
  Status AddSelected(const InputPattern& pattern) {
    const size_t first = files_.size();
    // Each round lists one more skipped directory, until the tag has a file that shows the columns.
    for (const uint64_t bytes = bytes_;; bytes_ = bytes) {
      Status added = AddPattern(pattern);
      if (filter_ == nullptr || !filter_->has_skipped_in_input() || (!added && !is_absent_))
        return added;
      if (partitioned_tags_.contains(pattern.tag) || !filter_->AdmitFirstSkipped()) return {};
      files_.resize(first);
    }
  }

  Status AddPattern(const InputPattern& pattern) {
    is_absent_ = false;
    Result<InputPlace> place = PlaceOfInput(pattern.text);
    if (!place)
      return Refuse(kCodeInputMissing, place.error().code,
                    StrCat("input ", pattern.text, ": ", place.error().text));
    if (CapabilitiesOf(place->path).has_revisions) {
      MR_ASSIGN_OR_RETURN(place->path, env_.PinRevision(place->path));
      MR_ASSIGN_OR_RETURN(place->base, env_.PinRevision(place->base));
    }
    base_ = std::move(place->base);
    if (filter_ != nullptr) filter_->BeginInput(base_);
    const std::string& path = place->path;
    if (!CapabilitiesOf(path).can_list) return AddUnlisted(pattern, path);
    std::optional<LakeName> table;
    if (!HasWildcard(pattern.text) && IsIcebergMetadata(env_, path))
      table = FindLakeName(env_, lakes_, path);
    if (table) return AddTable(pattern, *table);
    Status added = AddPath(pattern, path);
    if (!added && is_absent_) table = FindLakeSnapshotName(env_, path);
    return table ? AddTable(pattern, *table) : added;
  }

  Status AddTable(const InputPattern& pattern, const LakeName& name) {
    is_absent_ = false;
    if (IsInOutput(RealPath(name.path))) return RefuseOutput(name.path);
    if (filter_ != nullptr) filter_->ForgetInput();
    MR_ASSIGN_OR_RETURN(const LakeSnapshot* const snapshot, ReadLakeSnapshot(env_, name));
    const uint64_t schema_hash = Hash64(snapshot->schema);
    for (const LakeSnapshot::File& each : snapshot->files) {
      base_ = ParentPath(each.path);  // so that no directory gives a column
      MR_RETURN_IF_ERROR(AddFile(pattern, each.path, each.stat));
      wire::InputFile& file = files_.back();
      file.partition = each.partition;
      file.table = snapshot->table;
      file.table_schema_hash = schema_hash;
      file.deletes = each.deletes;
    }
    return {};
  }

  Status AddUnlisted(const InputPattern& pattern, const std::string& path) {
    const Result<FileStat> stat = finder_.Stat(path);
    if (stat) return AddFile(pattern, path, *stat);
    Error error = WithPrefix("input ", stat.error());
    const bool is_pattern = path.find('*') != path.npos || path.ends_with('/');
    if (is_pattern)
      error.text +=
          ". A web server lists no files: name them, as in part-{000..127}.gz, or use --input-list";
    if (error.code != ErrorCode::kNotFound) return Fail(error);
    if (is_pattern || !keeps_dead_links_) return RefuseAbsent(error.text);
    return AddFile(pattern, path, {.is_regular = true, .etag = std::string(kDeadLinkVersion)});
  }

  Status AddPath(const InputPattern& pattern, const std::string& path) {
    MR_ASSIGN_OR_RETURN(ObjectStore* const store, env_.StoreOf(path));
    if (store != nullptr) return AddObjects(pattern, path);
    const Result<FileStat> stat = finder_.Stat(path);
    if (stat) return AddExisting(pattern, path, *stat);
    if (env_.Exists(path)) return Fail(stat.error());
    if (!HasWildcard(pattern.text))
      return RefuseAbsent(StrCat("input ", Shown(pattern.text), " does not exist"));
    // "/", or the root of a store: "hdfs://host:9870/"
    const size_t root = IsLocalPath(path) ? 1 : path.size() - ParseLocation(path)->path.size();
    const std::vector<std::string_view> parts = Split(std::string_view(path).substr(root), '/');
    Search search(env_, output_, std::vector<std::string>(parts.begin(), parts.end()),
                  hidden_directories_, filter_);
    MR_ASSIGN_OR_RETURN(auto found, search.From(path.substr(0, root), 0));
    if (!found.empty()) return AddFiles(pattern, std::move(found));
    if (search.met_output()) return RefuseOutput(pattern.text);
    return RefuseNoMatch(pattern.text);
  }

  Status AddExisting(const InputPattern& pattern, const std::string& path, const FileStat& stat) {
    // The usual case: a file is in the output if its directory is.
    if (stat.is_regular && !stat.is_link) {
      MR_ASSIGN_OR_RETURN(const Whereabouts::Place* directory, whereabouts_.FindDirectoryOf(path));
      MR_RETURN_IF_ERROR(CheckPlace(pattern, path, *directory));
      return AddFile(pattern, path, stat);
    }
    MR_ASSIGN_OR_RETURN(const Whereabouts::Place place, whereabouts_.Find(path, stat.is_link));
    MR_RETURN_IF_ERROR(CheckPlace(pattern, path, place));
    if (!stat.is_directory) return AddFile(pattern, path, stat);
    if (const auto table = FindLakeName(env_, lakes_, path)) return AddTable(pattern, *table);
    MR_ASSIGN_OR_RETURN(
        auto found,
        Search(env_, output_, {}, hidden_directories_, filter_).From(path, kEverything));
    if (!found.empty()) return AddFiles(pattern, std::move(found));
    const bool is_empty_table =
        hidden_directories_.empty() && env_.Exists(JoinPath(path, "_SUCCESS"));
    return RefuseAbsent(StrCat("input directory ", path,
                               " contains no files (names that begin with '_' or '.' are skipped)",
                               is_empty_table ? ". If it is a table without rows, leave it out, or "
                                                "put an empty file such as empty.jsonl into it"
                                              : ""));
  }

  Status AddObjects(const InputPattern& pattern, const std::string& path) {
    const std::string key = ParseLocation(path)->path;
    const std::string bucket = path.substr(0, path.size() - key.size());
    MR_ASSIGN_OR_RETURN(const std::vector<ObjectInfo> found,
                        finder_.Find(path, lakes_, hidden_directories_, filter_));
    // Only after the listing does this cost no request.
    if (!HasWildcard(key) && (found.size() != 1 || found.front().key != key)) {
      if (const auto table = FindLakeName(env_, lakes_, path)) return AddTable(pattern, *table);
    }
    const size_t before = files_.size();
    bool met_output = false;
    for (const ObjectInfo& object : found) {
      const std::string name = StrCat(bucket, object.key);
      const bool is_output = IsInOutput(name);
      met_output = met_output || is_output;
      if (is_output) continue;
      if (name.ends_with(kManifestFile) && !key.ends_with(kManifestFile) &&
          IsManifestFile(env_, name))
        continue;
      FileStat stat;
      stat.size_bytes = object.size_bytes;
      stat.is_regular = true;
      MR_RETURN_IF_ERROR(AddFile(pattern, name, stat));
      files_.back().etag = object.etag;
    }
    if (files_.size() > before) return {};
    if (met_output) return RefuseOutput(pattern.text);
    if (HasWildcard(pattern.text)) return RefuseNoMatch(pattern.text);
    return RefuseAbsent(
        StrCat("input ", Shown(pattern.text), " does not exist, and nothing is below it"));
  }

  Status CheckPlace(const InputPattern& pattern, const std::string& path,
                    const Whereabouts::Place& place) const {
    if (place.depends_on_process) {
      return Refuse(kCodeInputMissing, ErrorCode::kInvalidArgument,
                    StrCat("input ", pattern.text,
                           " is a different file in every process; use - to read standard input"));
    }
    if (IsInOutput(place.real)) return RefuseOutput(path);
    return {};
  }

  bool IsInOutput(const std::string& real) const {
    return !output_.empty() && IsWithin(real, output_) && !IsInWorkOf(output_, real);
  }

  tl::unexpected<Error> RefuseOutput(const std::string& input) const {
    return Refuse(kCodeOutputExists, ErrorCode::kAlreadyExists,
                  StrCat("input ", input, " is in the output directory ", output_dir_,
                         ", which the job replaces. Choose another -o."));
  }

  // Quotes make spaces at the ends visible.
  static std::string Shown(const std::string& input) {
    return Trim(input).size() == input.size() ? input : StrCat("'", input, "'");
  }

  tl::unexpected<Error> RefuseAbsent(const std::string& text) {
    is_absent_ = true;
    const auto hidden = TellHiddenPartitions(hidden_directories_, files_);
    return Refuse(kCodeInputMissing, ErrorCode::kNotFound,
                  hidden ? StrCat(text, "; ", hidden->text) : text);
  }

  tl::unexpected<Error> RefuseNoMatch(const std::string& input) {
    is_absent_ = true;
    return Refuse(kCodeNoMatch, ErrorCode::kNotFound,
                  StrCat("input '", input, "' matches no file"));
  }

  Status AddFiles(const InputPattern& pattern, std::vector<Search::Found> found) {
    ReserveMore(files_, found.size());
    Status added;
    ConsumeEach(std::move(found), [&](Search::Found&& file) {
      if (added) added = AddFile(pattern, std::move(file.path), file.stat);
    });
    return added;
  }

  Status AddFile(const InputPattern& pattern, std::string path, const FileStat& stat) {
    if (!stat.is_regular) {
      return Refuse(kCodeInputMissing, ErrorCode::kInvalidArgument,
                    StrCat("input ", path,
                           " is a pipe, a socket or a device. Save its data to a file, or leave it "
                           "out"));
    }
    if (stat.size_bytes > kMaxInputBytes - bytes_) {
      return Refuse(kCodeInputMissing, ErrorCode::kInvalidArgument,
                    StrCat("with ", path, ", the input is larger than ", FormatSize(kMaxInputBytes),
                           ". Does it include a sparse file (du and ls -l differ)?"));
    }
    bytes_ += stat.size_bytes;
    files_.push_back(
        {std::move(path), pattern.tag, stat.size_bytes, stat.mtime_ns, wire::Compression::kAuto});
    wire::InputFile& file = files_.back();
    file.etag = stat.etag;
    file.is_sequential = stat.is_sequential;
    file.partition = wire::PartitionOf(base_, file.path);
    if (!file.partition.empty()) partitioned_tags_.insert(file.tag);
    return {};
  }

  Env& env_;
  const std::string& output_dir_;
  RemoteFinder finder_;
  DirectoryFilter* const filter_;
  const bool keeps_dead_links_;
  std::string base_;  // of the current input
  std::set<std::string> partitioned_tags_;
  std::string output_;  // its real path, or empty
  Whereabouts whereabouts_;
  LakeTableFinder lakes_;
  std::set<std::string> hidden_directories_;
  uint64_t bytes_ = 0;
  bool is_absent_ = false;  // the last pattern was refused only because it has no files
  std::vector<wire::InputFile> files_;
};

}  // namespace

Status LookAtInputs(Env& env, std::span<const wire::InputFile> files,
                    std::span<const size_t> indexes, const std::function<Status(size_t)>& look,
                    const InputProgress& progress) {
  if (indexes.empty()) return {};
  const auto remote =
      std::ranges::find_if(indexes, [&](size_t index) { return !IsLocalPath(files[index].path); });
  const std::string& path = files[remote != indexes.end() ? *remote : indexes.front()].path;
  // A look at Parquet takes two requests in a row, so a few files already repay more connections.
  constexpr size_t kParquetWeight = 4, kWeightedFilesMax = 256;
  const size_t weighted =
      HasParquetSuffix(path) ? std::min(kParquetWeight * indexes.size(), kWeightedFilesMax) : 0;
  const size_t threads = RequestThreads(env, path, std::max(indexes.size(), weighted));
  std::atomic<uint64_t> done = 0;
  return RunOverFiles(indexes.size(), threads, [&](size_t i, size_t) {
    Status looked = look(indexes[i]);
    if (progress) progress(++done, indexes.size());
    return looked;
  });
}

bool IsUnchanged(const wire::InputFile& then, const FileStat& now) {
  if (!then.etag.empty()) return then.etag == now.etag;
  return then.size_bytes == now.size_bytes && then.mtime_ns == now.mtime_ns;
}

bool IsHidden(std::string_view name) { return name.starts_with('_') || name.starts_with('.'); }

Result<InputPlace> PlaceOfInput(std::string_view text) {
  const size_t mark = text.rfind(wire::kPartitionMark);
  if (mark == std::string_view::npos || text.find('=', mark) == std::string_view::npos) {
    MR_ASSIGN_OR_RETURN(const std::string path, DataPath(text));
    return InputPlace{path, path};
  }
  const std::string_view base = text.substr(0, mark + 1);
  InputPlace place;
  MR_ASSIGN_OR_RETURN(place.base, DataPath(base));
  MR_ASSIGN_OR_RETURN(place.path,
                      DataPath(StrCat(base, text.substr(mark + wire::kPartitionMark.size()))));
  return place;
}

Result<std::vector<wire::InputFile>> ExpandInputs(Env& env,
                                                  const std::vector<InputPattern>& patterns,
                                                  const std::string& output_dir,
                                                  wire::Diagnostics* warnings,
                                                  const InputProgress& progress,
                                                  DirectoryFilter* filter, bool keeps_dead_links) {
  const RevalidateOnce once;
  Expander expander(env, output_dir, progress, filter, keeps_dead_links);
  std::vector<std::string_view> texts;
  texts.reserve(patterns.size());
  for (const InputPattern& pattern : patterns) texts.push_back(pattern.text);
  expander.LookAhead(std::move(texts));
  const ShellMarkers markers(patterns);
  for (const InputPattern& pattern : patterns) {
    if (!markers.Contains(env, pattern)) MR_RETURN_IF_ERROR(expander.Add(pattern, warnings));
  }
  return expander.Take(patterns, warnings);
}

}  // namespace mr::submit
