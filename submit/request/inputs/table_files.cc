#include "submit/request/inputs/table_files.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <string_view>
#include <utility>

#include "common/base/content.h"
#include "common/base/location.h"
#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/codec/file_head.h"
#include "common/io/marked_directory.h"
#include "common/io/shared_fs.h"
#include "common/output/archive_kind.h"
#include "common/output/listed_env.h"
#include "common/output/names.h"
#include "common/output/request_threads.h"
#include "common/output/side_table.h"
#include "common/output/store_output.h"
#include "common/store/listed_input.h"
#include "common/store/revisions.h"
#include "common/wire/diagnose.h"
#include "common/wire/tables.h"
#include "submit/errors/error_codes.h"
#include "submit/request/inputs/input_receipts.h"
#include "submit/request/inputs/lake_tables.h"
#include "submit/request/inputs/spark_outputs.h"
#include "submit/request/inputs/stray_files.h"

namespace mr::submit {
namespace {

constexpr size_t kInspectedFilesMax = 20;  // each costs round trips in a store
constexpr size_t kOddHeadBytes = 64u << 10;

// Why the file does not seem to be a table; empty if it may be one.
std::string WhyNoTable(Env& env, const wire::InputFile& file) {
  const auto opened = OpenAsListed(env, file);
  const std::string head = opened ? ReadStoredHead(**opened, kOddHeadBytes).value_or("") : "";
  if (BeginsAsParquet(head) || wire::StreamFormatOf(head)) return "";
  const ContentKind kind = JudgeContent(head).kind;
  if (kind != ContentKind::kPlain && kind != ContentKind::kOther) return "";
  const std::string_view text =
      Trim(std::string_view(head).substr(head.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0));
  if (text.empty()) return "";
  if (!text.starts_with('{'))
    return "is neither " + ListTableFormats("nor", wire::FileFormat::kCsv) + ", nor named as CSV";
  const size_t line_end = text.find_first_of("\r\n");
  const bool has_rows = line_end != text.npos && Trim(text.substr(0, line_end)).ends_with('}');
  const bool is_document = file.path.ends_with(".json") && head.size() < kOddHeadBytes && !has_rows;
  return is_document ? "is a single JSON document" : "";
}

std::string NameSomeFiles(const std::vector<std::string>& paths) {
  DCHECK(!paths.empty());
  std::vector<std::string> names;
  names.reserve(paths.size());
  for (const std::string& path : paths) names.push_back(BaseName(path));
  return StrCat(NameSome(names), " in ", Printable(ParentPath(paths.front()), 4096));
}

wire::Diagnostic CompanionsWarning(const std::vector<std::string>& paths) {
  return wire::Diagnose<"companions-skipped">(NameSomeFiles(paths));
}

// `table` has a table suffix, and `odd` has none. `why` comes from WhyNoTable(). `how_to_read` is
// the sentence that tells the user how to read `odd` as CSV.
wire::Diagnostic OddFileWarning(const std::vector<InputPattern>& patterns,
                                const wire::InputFile& odd, std::string_view why,
                                const wire::InputFile& table, std::string_view how_to_read) {
  const auto names_it = [&](const InputPattern& each) { return DataPath(each.text) == odd.path; };
  if (std::ranges::any_of(patterns, names_it)) {
    // The name may come from a shell glob, so it still deserves a warning.
    return wire::Diagnose<"named-odd-file">(Printable(odd.path, 4096), why);
  }
  std::string directory = ParentPath(odd.path);
  while (!table.path.starts_with(JoinPath(directory, "")) && directory != ParentPath(directory))
    directory = ParentPath(directory);
  const std::string pattern = JoinPath(directory, StrCat("**/*", RowSuffixOf(table.path)));
  return wire::Diagnose<"odd-file">(Printable(odd.path, 4096), why, ShellWord(pattern),
                                    how_to_read);
}

tl::unexpected<Error> RefuseLakeTable(const LakeTable& table) {
  const bool is_readable = (table.format == kDeltaLake || table.format == kIceberg) &&
                           CapabilitiesOf(table.directory).has_lake_tables;
  return Refuse(
      kCodeTable, ErrorCode::kUnsupported,
      StrCat(table.directory, " is a table of ", table.format,
             ", so its files also hold deleted and replaced rows. ",
             is_readable ? "Give exactly that directory, and select rows with --where"
                         : "Export the table as plain Parquet, for instance with Spark or DuckDB",
             ". If you know which files have only current rows, give them to a job "
             "with --input-list FILE"));
}

// Classifies the input files of a row-reading job by their names.
struct ClassifiedFiles {
  ClassifiedFiles(Env& env, const std::vector<wire::InputFile>& files) {
    for (const wire::InputFile& file : files) {
      const bool is_parquet = !file.table.empty() || file.path.ends_with(".parquet");
      if (!is_parquet && IsDatasetCompanion(env, file.path)) {
        companions.push_back(file.path);
      } else if (!RowSuffixOf(OriginalOfLeftover(file.path)).empty()) {
        leftovers.push_back(&file);
      } else if (is_parquet || !RowSuffixOf(file.path).empty()) {
        tables.push_back(&file);
        first_tables.try_emplace(file.tag, &file);
      } else if (wire::CsvSuffixOf(file.path).empty() &&
                 ArchiveByName(file.path) == wire::Archive::kNone) {
        odd.push_back(&file);
      }
    }
    // If the input has nothing else, the user means these files to be read.
    if (companions.size() == files.size()) companions.clear();
    const auto is_alone = [&](const auto* file) { return !first_tables.contains(file->tag); };
    std::erase_if(leftovers, is_alone);
    std::erase_if(odd, is_alone);
  }

  std::vector<std::string> companions;         // that describe a data set, such as README.md
  std::vector<const wire::InputFile*> tables;  // files with a table suffix
  // `leftovers` and `odd` hold only files whose tag also has tables.
  std::vector<const wire::InputFile*> leftovers;                    // see OriginalOfLeftover()
  std::vector<const wire::InputFile*> odd;                          // without a known suffix
  std::map<std::string_view, const wire::InputFile*> first_tables;  // by tag
};

Status CheckOddFiles(Env& env, const std::vector<InputPattern>& patterns, RowReading reading,
                     const ClassifiedFiles& sorted, std::string_view how_to_read,
                     wire::Diagnostics& warnings) {
  if (sorted.odd.empty()) return {};
  std::vector<std::string> whys(std::min(sorted.odd.size(), kInspectedFilesMax));
  const auto look = [&](size_t i, size_t) {
    const wire::InputFile& file = *sorted.odd[i];
    if (reading != RowReading::kAnyText || file.path.ends_with(".json"))
      whys[i] = WhyNoTable(env, file);
    return Status();
  };
  MR_RETURN_IF_ERROR(
      RunOverFiles(whys.size(), RequestThreads(env, sorted.odd.front()->path, whys.size()), look));
  for (size_t i = 0; i < whys.size(); ++i) {
    const wire::InputFile& file = *sorted.odd[i];
    if (whys[i].empty()) continue;
    warnings.push_back(
        OddFileWarning(patterns, file, whys[i], *sorted.first_tables.at(file.tag), how_to_read));
  }
  return {};
}

// Warns of files that may be read by mistake. `leftovers`: the backups and partial files kept.
void WarnOfTables(Env& env, const ClassifiedFiles& sorted,
                  const std::vector<std::string>& leftovers, wire::Diagnostics& warnings) {
  const auto add = [&](std::optional<wire::Diagnostic> warning) {
    if (warning) warnings.push_back(std::move(*warning));
  };
  if (!leftovers.empty()) {
    add(wire::Diagnose<"backups-read">(NameSomeFiles(leftovers)));
  }
  add(CompressedCopyWarning(sorted.tables));
  size_t cards = 0;
  for (const std::string& path : sorted.companions) {
    if (path.ends_with("/README.md") && cards++ < kInspectedFilesMax)
      add(UnselectedTableWarning(env, path, sorted.tables));
  }
}

// An empty file of unknown format would be read as JSON lines, so a filter would write a JSON lines
// part among its Parquet parts.
bool IsEmptyAmongParquet(const wire::InputFile& odd, const ClassifiedFiles& sorted) {
  const std::string& table = sorted.first_tables.at(odd.tag)->path;
  return odd.size_bytes == 0 && !wire::IsStream(wire::FormatByName(odd.path)) &&
         (HasParquetSuffix(table) || wire::IsStream(wire::FormatByName(table)));
}

// The names in `directory` that begin with '_'; in a store, those of one page.
std::vector<std::string> NamesWithUnderscore(Env& env, const std::string& directory) {
  std::vector<std::string> names;
  if (ObjectStore* const store = env.StoreOf(directory).value_or(nullptr)) {
    const auto page = store->List(KeyOf(JoinPath(directory, "_")), "/", "");
    for (size_t i = 0; page && i < page->objects.size(); ++i)
      names.push_back(BaseName(page->objects[i].key));
    return names;
  }
  names = env.ListDirectory(directory).value_or(names);
  std::erase_if(names, [](const std::string& name) { return !name.starts_with('_'); });
  return names;
}

// Names that begin with _ are skipped as hidden, but cameras write names such as _DSC0001.JPG.
void WarnOfHiddenFiles(Env& env, const std::vector<wire::InputFile>& files,
                       wire::Diagnostics& warnings) {
  const auto suffix_of = [](const std::string& name) {
    return Lowercase(name.substr(std::min(name.rfind('.'), name.size())));
  };
  std::set<std::string> read, suffixes, distinct;
  for (const wire::InputFile& file : files) {
    const std::string name = BaseName(file.path);
    if (name.starts_with('_')) read.insert(file.path);
    suffixes.insert(suffix_of(name));
    distinct.insert(ParentPath(file.path));
  }
  suffixes.erase("");
  if (suffixes.empty()) return;
  const std::vector<std::string> directories(distinct.begin(), distinct.end());
  std::vector<std::vector<std::string>> names(directories.size());
  const auto list = [&](size_t i, size_t) {
    names[i] = NamesWithUnderscore(env, directories[i]);
    return Status();
  };
  [[maybe_unused]] const Status listed =
      RunOverFiles(names.size(), RequestThreads(env, directories[0], names.size()), list);
  std::vector<std::string> hidden;
  for (size_t i = 0; i < names.size(); ++i) {
    for (const std::string& name : names[i]) {
      std::string path = JoinPath(directories[i], name);
      if (suffixes.contains(suffix_of(name)) && !read.contains(path))
        hidden.push_back(std::move(path));
    }
  }
  if (hidden.empty()) return;
  warnings.push_back(wire::Diagnose<"hidden-files">(
      Printable(hidden[0], 4096),
      hidden.size() > 1 ? StrCat(" and ", FormatCount(hidden.size() - 1), " more") : "",
      ShellWord(JoinPath(ParentPath(hidden[0]), "_*.*"))));
}

// The README.md and the like at the root of a repository are no data, even for a job on text.
void LeaveOutDatasetCards(Env& env, const std::vector<InputPattern>& patterns,
                          std::vector<wire::InputFile>& files, wire::Diagnostics& warnings) {
  std::vector<std::string> cards;
  for (const wire::InputFile& file : files) {
    const std::string& path = file.path;
    if (!CapabilitiesOf(path).has_revisions || !IsRepositoryRoot(ParentPath(path))) continue;
    const bool is_loader = BaseName(path) == BaseName(WithoutCommit(ParentPath(path))) + ".py";
    if (path.ends_with(".md") ? path.ends_with("/README.md")
                              : is_loader || IsDatasetCompanion(env, path))
      cards.push_back(path);
  }
  for (size_t i = 0; i < patterns.size() && !cards.empty(); ++i)
    std::erase(cards, PinnedPathOf(env, patterns[i]));
  if (cards.empty() || cards.size() == files.size()) return;
  std::erase_if(files, [&](const auto& file) { return std::ranges::count(cards, file.path) > 0; });
  warnings.push_back(wire::Diagnose<"cards-skipped">(NameSomeFiles(cards)));
  for (const std::string& path : cards) {
    if (!path.ends_with(".md")) continue;
    if (auto warning = UnselectedTableWarning(env, path, ClassifiedFiles(env, files).tables))
      warnings.push_back(std::move(*warning));
  }
}

}  // namespace

std::string_view RowSuffixOf(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  for (const wire::Format& format : wire::kTableFormats) {
    for (const std::string_view suffix : format.suffixes) {
      if (const size_t at = name.rfind(suffix); at < name.size()) return name.substr(at);
    }
  }
  return {};
}

std::string PinnedPathOf(Env& env, const InputPattern& pattern) {
  const std::string path = DataPath(pattern.text).value_or("");
  return CapabilitiesOf(path).has_revisions ? env.PinRevision(path).value_or("") : path;
}

Status KeepCommittedFiles(Env& env, const std::vector<InputPattern>& patterns,
                          LakeTableFinder& lakes, std::vector<wire::InputFile>& files,
                          wire::Diagnostics& warnings) {
  LeaveOutDatasetCards(env, patterns, files, warnings);
  // Files of lake tables need no check, because the table's library has selected them.
  const auto is_plain = [](const wire::InputFile& file) { return file.table.empty(); };
  std::vector<wire::InputFile> copied;
  const bool has_tables = !std::ranges::all_of(files, is_plain);
  if (has_tables) std::ranges::copy_if(files, std::back_inserter(copied), is_plain);
  const std::vector<wire::InputFile>& plain = has_tables ? copied : files;
  const auto are_chosen = [&] {
    std::set<std::string> chosen;
    for (const InputPattern& pattern : patterns) {
      if (pattern.is_listed || patterns.size() == 1) chosen.insert(PinnedPathOf(env, pattern));
    }
    return std::ranges::all_of(plain, [&](const auto& file) { return chosen.contains(file.path); });
  };
  for (const wire::InputFile& file : plain) lakes.AddFile(file.path);
  if (const std::optional<LakeTable> table = lakes.Find(env)) {
    if (!are_chosen()) return RefuseLakeTable(*table);
    warnings.push_back(wire::Diagnose<"lake-without-log">(table->format, table->directory));
    return {};
  }
  const Result<SparkCommits> commits = ReadSparkCommits(env, plain, lakes);
  if (!commits) return are_chosen() ? Status() : Fail(commits.error());
  warnings.insert(warnings.end(), commits->warnings.begin(), commits->warnings.end());
  if (commits->uncommitted.empty()) return {};
  if (are_chosen()) {
    warnings.push_back(wire::Diagnose<"uncommitted-read">(DescribeUncommitted(*commits)));
    return {};
  }
  std::erase_if(files, [&](const auto& file) { return commits->uncommitted.contains(file.path); });
  if (files.empty()) {
    return Refuse(kCodeTable, ErrorCode::kUnsupported,
                  StrCat("the input has only ", DescribeUncommitted(*commits),
                         ". Let Spark's job finish, or choose files with --input-list FILE"));
  }
  warnings.push_back(wire::Diagnose<"uncommitted-skipped">(DescribeUncommitted(*commits)));
  return {};
}

std::optional<wire::Diagnostic> TellHiddenPartitions(std::set<std::string> skipped,
                                                     const std::vector<wire::InputFile>& files) {
  std::erase_if(skipped, [](const auto& path) { return BaseName(path) == kHiddenDirectory; });
  if (skipped.empty()) return std::nullopt;
  for (const wire::InputFile& file : files) {
    const std::string& path = file.path;
    for (size_t at = path.find("/_"); at != path.npos; at = path.find("/_", at + 1))
      skipped.erase(path.substr(0, path.find('/', at + 1)));
  }
  if (skipped.empty()) return std::nullopt;
  const std::string& first = *skipped.begin();
  return wire::Diagnose<"hidden-input-partition">(
      Printable(first, 4096),
      skipped.size() > 1 ? StrCat(" and ", FormatCount(skipped.size() - 1), " more") : "",

      ShellWord(JoinPath(ParentPath(first), "_*=*")));
}

Result<std::set<std::string>> FindFilesWithoutRows(Env& env,
                                                   const std::vector<InputPattern>& patterns,
                                                   RowReading reading,
                                                   const std::vector<wire::InputFile>& files,
                                                   wire::Diagnostics& warnings) {
  if (reading == RowReading::kFiles) WarnOfHiddenFiles(env, files, warnings);
  if (reading == RowReading::kNone || reading == RowReading::kFiles) return std::set<std::string>();
  const ClassifiedFiles sorted(env, files);
  std::set<std::string> left_out(sorted.companions.begin(), sorted.companions.end());
  if (!left_out.empty()) warnings.push_back(CompanionsWarning(sorted.companions));
  constexpr std::string_view kHowToRead = "If it is CSV, add --input-format csv";
  MR_RETURN_IF_ERROR(CheckOddFiles(env, patterns, reading, sorted, kHowToRead, warnings));
  std::vector<const wire::InputFile*> strays = sorted.leftovers;
  for (const wire::InputFile* const file : sorted.odd) {
    if (IsEmptyAmongParquet(*file, sorted)) strays.push_back(file);
  }
  std::set<std::string> named;
  if (!strays.empty()) {
    for (const InputPattern& pattern : patterns) named.insert(PinnedPathOf(env, pattern));
  }
  std::vector<std::string> dropped, kept;
  for (const wire::InputFile* const file : strays) {
    if (!named.contains(file->path))
      dropped.push_back(file->path);
    else if (file->size_bytes > 0)
      kept.push_back(file->path);
  }
  if (!dropped.empty()) {
    warnings.push_back(wire::Diagnose<"backups-skipped">(NameSomeFiles(dropped)));
    left_out.insert(dropped.begin(), dropped.end());
  }
  WarnOfTables(env, sorted, kept, warnings);
  return left_out;
}

Result<wire::Diagnostics> CheckSideDirectory(Env& env, const std::string& path) {
  std::vector<std::string> skipped;
  std::vector<wire::InputFile> files;
  LakeTableFinder lakes;
  bool has_receipt = false;
  ListedEnv listed(env);
  for (SidePart& part : ListSideParts(listed, path, &skipped).value_or(std::vector<SidePart>())) {
    has_receipt |= part.written_bytes.has_value();
    if (part.path == path || part.written_bytes) continue;
    lakes.AddFile(part.path);
    files.emplace_back().path = std::move(part.path);
  }
  if (const std::optional<LakeTable> table = lakes.Find(env)) {
    if (FindLakeName(env, lakes, path)) return wire::Diagnostics();
    return RefuseLakeTable(*table);
  }
  // Tasks list a side table themselves, so no file can be left out here.
  MR_ASSIGN_OR_RETURN(SparkCommits commits, ReadSparkCommits(env, files, lakes));
  if (!commits.uncommitted.empty()) {
    return Refuse(kCodeTable, ErrorCode::kUnsupported,
                  StrCat(path, " has ", DescribeUncommitted(commits),
                         ". Remove such files, or let a job copy the table and use its output"));
  }
  wire::Diagnostics warnings = std::move(commits.warnings);
  std::vector<std::string> leftovers;
  if (has_receipt) {
    const auto receipt = ReadReceipt(env, JoinPath(path, kSuccessFile)).value_or(std::nullopt);
    if (auto partial = DescribePartialOutput(path, receipt))
      warnings.push_back(std::move(*partial));
    if (auto added = receipt ? DescribeAddedTables(listed, path, *receipt, true) : std::nullopt)
      warnings.push_back(std::move(*added));
  }
  ClassifiedFiles sorted(env, files);
  std::set<std::string> partitions;
  for (std::string& each : skipped) {
    if (IsHiddenPartition(BaseName(each)))
      partitions.insert(std::move(each));
    else
      sorted.companions.push_back(std::move(each));
  }
  if (!partitions.empty()) {
    warnings.push_back(wire::Diagnose<"hidden-partition">(Printable(*partitions.begin(), 4096)));
  }
  if (!sorted.companions.empty()) warnings.push_back(CompanionsWarning(sorted.companions));
  constexpr std::string_view kHowToRead =
      "If it is CSV, give it a name that ends with .csv or .tsv";
  MR_RETURN_IF_ERROR(CheckOddFiles(env, {}, RowReading::kTables, sorted, kHowToRead, warnings));
  leftovers.reserve(sorted.leftovers.size());
  for (const wire::InputFile* const file : sorted.leftovers) leftovers.push_back(file->path);
  WarnOfTables(env, sorted, leftovers, warnings);
  return warnings;
}

}  // namespace mr::submit
