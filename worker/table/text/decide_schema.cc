#include "worker/table/text/decide_schema.h"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <mr/csv_row.hpp>
#include <mr/detail/column_names.hpp>
#include <mr/detail/read_time.hpp>
#include <optional>
#include <set>
#include <utility>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/wire/diagnose.h"
#include "worker/table/column_sources.h"
#include "worker/table/convert.h"
#include "worker/table/recorded_types.h"
#include "worker/table/schema_text.h"
#include "worker/table/text/csv_head.h"
#include "worker/table/text/exact_values.h"
#include "worker/table/text/field_kinds.h"
#include "worker/table/text/totals_row.h"

namespace mr::table {
namespace {

bool HasWildcardFormat(const Column& column) {
  return column.format == ColumnRequest::kInferredFormat ||
         column.format == ColumnRequest::kAnyTimestampFormat ||
         column.format == ColumnRequest::kAnyDecimalFormat ||
         std::ranges::any_of(column.children, HasWildcardFormat);
}

// Resolves the wildcard formats in `declared` from `found`, the files' column, which may be null.
void ResolveWildcardFormats(Column& declared, const Column* found) {
  if (declared.format == ColumnRequest::kAnyTimestampFormat) {
    const bool is_local =
        found != nullptr &&
        (found->kind == Kind::kDate || (found->kind == Kind::kTimestamp && !HasTimeZone(*found)));
    const bool has_nanos = found != nullptr && found->format.starts_with("tsn");
    declared = Column::Of(declared.name, StrCat(has_nanos ? "tsn:" : "tsu:", is_local ? "" : "UTC"),
                          declared.nullable);
  } else if (declared.format == ColumnRequest::kAnyDecimalFormat) {
    const bool is_known =
        found != nullptr && found->kind == Kind::kDecimal && found->scale > 0 && found->scale <= 38;
    declared =
        Column::Of(declared.name, StrCat("d:38,", is_known ? found->scale : 18), declared.nullable);
  }
  for (Column& child : declared.children) {
    const bool is_alike = found != nullptr && found->kind == declared.kind;
    ResolveWildcardFormats(child, !is_alike                      ? nullptr
                                  : declared.kind == Kind::kList ? found->children.data()
                                                                 : found->Find(child.name));
  }
}

// Whether `column` has a type that JSON lacks. `names` selects the children; empty means all.
bool HasTypeBeyondJson(const Column& column, const std::vector<std::string>& names = {}) {
  using enum Kind;
  if (std::ranges::count(std::array{kBool, kInt, kUint, kFloat, kText, kNull}, column.kind) > 0)
    return false;
  return column.children.empty() || std::ranges::any_of(column.children, [&](const Column& child) {
           const auto selects = [&child](const std::string& name) {
             return name == child.name || name.starts_with(child.name + ".");
           };
           return (names.empty() || std::ranges::any_of(names, selects)) &&
                  HasTypeBeyondJson(child);
         });
}

// The quoted path of the first column with values of mixed types, or empty.
std::string PathOfMixedColumn(const Column& column, const std::string& path) {
  if (column.format == "mixed") return StrCat("'", path, "'");
  for (size_t i = 0; i < column.children.size(); ++i) {
    std::string found = PathOfMixedColumn(column.children[i], ChildPath(column, path, i));
    if (!found.empty()) return found;
  }
  return "";
}

// Whether an object in `row` lacks members of its struct in `all`, the type of the whole sample,
// and that struct may be a map: its members are of one kind, and several are optional.
bool LacksKeysOfMap(const Column& all, const Column& row) {
  if (all.kind != row.kind) return false;
  const auto is_like_first = [&all](const Column& member) {
    return member.kind == all.children[0].kind;
  };
  if (row.children.size() < all.children.size() &&
      std::ranges::count(all.children, true, &Column::nullable) > 1 &&
      std::ranges::all_of(all.children, is_like_first))
    return true;
  return std::ranges::any_of(row.children, [&all](const Column& child) {
    const Column* const united = all.Find(child.name);
    return united != nullptr && LacksKeysOfMap(*united, child);
  });
}

// Whether the head names fewer columns than the rows seem to have. One column without a name is the
// index that pandas writes.
bool MayBeTitle(const Column& head, std::span<const mr_bytes> lines) {
  if (head.children.size() != 1) return std::ranges::count(head.children, "", &Column::name) > 1;
  return lines.size() > 1 && std::ranges::any_of(std::string_view(";\t|"), [&](char separator) {
           const auto count = [separator](const mr_bytes& line) {
             return std::ranges::count(mr::detail::ToView(line), separator);
           };
           const auto is_alike = [&](const mr_bytes& line) {
             return count(line) == count(lines[0]);
           };
           return count(lines[0]) > 0 && std::ranges::all_of(lines, is_alike);
         });
}

// Whether a part of another program's output has a number or a date among its column names.
bool MayLackHeader(std::string_view path, const Column& head) {
  return path.substr(path.rfind('/') + 1).starts_with("part-0") &&
         std::ranges::any_of(head.children, [](const Column& column) {
           reading::Moment moment;
           return NumberText::Of(column.name) || reading::ReadMoment(column.name, moment);
         });
}

// What the sample has shown about one column.
struct SeenColumn {
  std::string name;
  const Column* declared = nullptr;
  bool is_named = false;            // by the job
  std::optional<Column> typed;      // the common type in all files except CSV
  std::string typed_path;           // of the first such file
  std::optional<Column> annotated;  // a file's type that WithoutRecordedTypes() would change
  bool is_in_json = false;
  bool varies = false;       // see ColumnGuess
  bool is_recorded = false;  // in JSON lines whose receipt has its type
  std::unique_ptr<CsvColumnSample> fields;
  size_t first_csv = 0;  // the first CSV file with this column
  size_t csv_files = 0;
  size_t files = 0;  // the files with this column, except JSON lines without recorded types
};

class SchemaDecision {
 public:
  SchemaDecision(const ColumnRequest& request, const InputSample& sample, bool uses_recorded)
      : request_(request),
        sample_(sample),
        takes_all_(request.names.empty()),
        uses_recorded_(uses_recorded) {
    is_everything_ =
        sample.has_all_files && std::ranges::all_of(sample.files, &SampledFile::is_whole);
    for (const std::string& name : request.names) AddColumn(name).is_named = true;
    std::map<std::string_view, SeenColumn*> named;
    for (SeenColumn& column : columns_) named[column.name] = &column;
    for (const Column& declared : request.declared.children) {
      const auto found = named.find(declared.name);
      SeenColumn& column = found != named.end() ? *found->second : AddColumn(declared.name);
      column.is_named = true;
      if (declared.format != ColumnRequest::kInferredFormat) column.declared = &declared;
    }
  }

  Result<DecidedSchema> Decide() {
    std::vector<mr_bytes> json_lines;
    for (size_t i = 0; i < sample_.files.size(); ++i) {
      const SampledFile& file = sample_.files[i];
      if (file.format == FileFormat::kJsonLines) {
        json_lines.insert(json_lines.end(), file.lines.begin(), file.lines.end());
        if (!uses_recorded_) {
          if (json_path_.empty()) json_path_ = file.path;
          continue;
        }
      }
      ++other_files_;
      MR_RETURN_IF_ERROR(file.format == FileFormat::kCsv ? AddCsv(i) : AddTyped(file));
    }
    if (!json_lines.empty() && !uses_recorded_) MR_RETURN_IF_ERROR(AddJson(json_lines));
    MR_RETURN_IF_ERROR(AddPartitions());
    const bool has_wildcard_format = std::ranges::any_of(columns_, [](const SeenColumn& seen) {
      return seen.declared != nullptr && HasWildcardFormat(*seen.declared);
    });
    if (has_wildcard_format)
      json_times_ = InferJsonColumns(json_lines, names_, false, TimeStrings::kMakeTimes);
    for (const size_t index : Order()) MR_RETURN_IF_ERROR(DecideColumn(columns_[index]));
    if (takes_all_) SpellKeyLikeJob();
    result_.schema.takes_all = takes_all_;
    result_.schema.reads_json_text = request_.reads_json_text;
    return std::move(result_);
  }

 private:
  SeenColumn& AddColumn(const std::string& name) {
    names_.push_back(name);
    columns_.emplace_back().name = name;
    return columns_.back();
  }

  // If the job takes all columns, the declared ones keep their positions in the files.
  std::vector<size_t> Order() const {
    std::vector<size_t> order = takes_all_ ? order_in_files_ : std::vector<size_t>();
    const std::set<size_t> placed(order.begin(), order.end());
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (!placed.contains(i) && !request_.prints_others) order.push_back(i);
    }
    return order;
  }

  // The key of a join or lookup gets the job's spelling, like any other column that the job names.
  void SpellKeyLikeJob() {
    std::vector<Column>& decided = result_.schema.table.children;
    for (const std::string& name : request_.key) {
      const auto is_key = [&](const Column& each) { return names::AreSimilar(each.name, name); };
      if (!name.empty() && std::ranges::count_if(decided, is_key) == 1 &&
          std::ranges::none_of(request_.declared.children, is_key))
        std::ranges::find_if(decided, is_key)->name = name;
    }
  }

  bool MustBeInFiles(const SeenColumn& seen) const {
    return seen.declared == nullptr &&
           std::ranges::none_of(sample_.partitions.children, [&](const Column& given) {
             return names::AreSimilar(given.name, seen.name);
           });
  }

  // Adds the partition columns. If a file also has such a column, the file's type is used.
  Status AddPartitions() {
    MR_ASSIGN_OR_RETURN(const auto paths, Locate(sample_.partitions, FirstPath(), false));
    for (size_t i = 0; i < paths.size(); ++i) {
      SeenColumn& seen = columns_[i];
      if (paths[i].empty() || seen.fields || (seen.typed && seen.typed->kind != Kind::kNull))
        continue;
      seen.typed = sample_.partitions.children[paths[i].front()];
      seen.typed->name = seen.name;
    }
    return {};
  }

  tl::unexpected<Error> RefuseMissing(const Column& found, const std::string& name,
                                      std::string_view path) const {
    if (sample_.files.size() <= 1) return RefuseMissingColumn(found, name, path);
    return RefuseMissingColumn(
        found, name, path,
        StrCat("If only some files have it, ", HowToDeclare(name, "TYPE | None")));
  }

  // Returns the path in `found` for each of columns_, which may grow. `is_strict`: the file must
  // have the columns that the job has named.
  Result<std::vector<ColumnPath>> Locate(const Column& found, const std::string& path,
                                         bool is_strict) {
    MR_ASSIGN_OR_RETURN(std::vector<ColumnPath> paths, LocateColumns(found, names_, path));
    DCHECK_EQ(paths.size(), columns_.size());
    std::vector<size_t> owners(found.children.size(), SIZE_MAX);
    for (size_t i = 0; i < paths.size(); ++i) {
      if (paths[i].size() == 1) owners[paths[i][0]] = i;
      if (paths[i].empty() && is_strict && columns_[i].is_named && MustBeInFiles(columns_[i]))
        return RefuseMissing(found, names_[i], path);
    }
    std::map<std::string_view, size_t> counts;
    for (const Column& column : found.children) ++counts[column.name];
    for (size_t i = 0; i < found.children.size(); ++i) {
      const std::string& name = found.children[i].name;
      if (owners[i] == SIZE_MAX && !takes_all_) continue;
      if (counts[name] > 1) {
        return Fail(ErrorCode::kInvalidArgument,
                    StrCat(path, " has ", counts[name], " columns named '", Printable(name, 100),
                           "'; give them different names, or do not read them"));
      }
      if (owners[i] == SIZE_MAX) {
        owners[i] = columns_.size();
        AddColumn(name);
        paths.push_back({i});
      }
      if (placed_.insert(owners[i]).second) order_in_files_.push_back(owners[i]);
    }
    return paths;
  }

  Status AddTypes(const Column& found, const std::vector<ColumnPath>& paths,
                  const std::string& path, bool is_json) {
    for (size_t i = 0; i < paths.size(); ++i) {
      if (paths[i].empty()) continue;
      SeenColumn& seen = columns_[i];
      Column column = ExtractColumn(found, paths[i], seen.name);
      if (is_json && !TakesJsonType(seen, column)) continue;
      if (!is_json && seen.typed) SpellMembersLike(*seen.typed, column);
      if (!seen.annotated && WithoutRecordedTypes(column) != column) seen.annotated = column;
      seen.files += is_json ? 0 : 1;
      seen.is_in_json |= is_json;
      if (!seen.typed || seen.typed->kind == Kind::kNull) seen.typed_path = path;
      // A declared datetime does not say whether it has a zone.
      const bool may_differ =
          seen.declared != nullptr &&
          !(seen.declared->format == ColumnRequest::kAnyTimestampFormat && seen.typed &&
            seen.typed->kind == Kind::kTimestamp && column.kind == Kind::kTimestamp);
      Result<Column> united = Unite(seen, std::move(column), path);
      if (united) {
        seen.typed = std::move(*united);
      } else if (!may_differ && !seen.varies) {
        MR_RETURN_IF_ERROR(AllowVaryingTypes(seen, united.error()));
      }
    }
    return {};
  }

  // A Python job can convert the values itself, but a join or a lookup would miss keys.
  Status AllowVaryingTypes(SeenColumn& seen, const Error& conflict) {
    const bool is_all_parquet = std::ranges::all_of(
        sample_.files, [](const SampledFile& file) { return file.format == FileFormat::kParquet; });
    const bool has_key = !std::ranges::all_of(request_.key, &std::string::empty);
    if (!is_all_parquet || !request_.takes_mixed_text || has_key || seen.declared != nullptr)
      return Fail(WithOneTypeAdvice(conflict));
    seen.varies = true;
    result_.warnings.push_back(wire::Diagnose<"types-differ">(conflict.text));
    return {};
  }

  // A job that parses JSON itself needs its types only for the columns that other files have too.
  bool TakesJsonType(const SeenColumn& seen, const Column& column) const {
    return !request_.reads_json_text || (seen.files > 0 && PathOfMixedColumn(column, "").empty());
  }

  static Result<Column> Unite(const SeenColumn& seen, Column column, std::string_view path) {
    if (!seen.typed || *seen.typed == column) return column;
    Result<Column> united =
        UniteSchemas(Column::Of("", "+s", false, {*seen.typed}), seen.typed_path,
                     Column::Of("", "+s", false, {column}), path);
    if (united) return std::move(united->children[0]);
    return united;
  }

  static Error WithOneTypeAdvice(Error conflict) {
    conflict.code = ErrorCode::kInvalidArgument;
    conflict.text +=
        ". This job needs one type for each column: write the files alike, read them in "
        "separate jobs, or leave the column out";
    return conflict;
  }

  Status AddTyped(const SampledFile& file) {
    const Column& found = file.recorded != nullptr ? *file.recorded : file.columns;
    MR_ASSIGN_OR_RETURN(const auto paths, Locate(found, file.path, true));
    for (size_t i = 0; i < paths.size(); ++i)
      columns_[i].is_recorded |= file.recorded != nullptr && !paths[i].empty();
    return AddTypes(found, paths, file.path, false);
  }

  Status AddJson(std::span<const mr_bytes> lines) {
    const bool adds_columns = takes_all_ && !request_.reads_json_text;
    const Column found = InferJsonColumns(lines, names_, adds_columns, TimeStrings::kAreText);
    MR_ASSIGN_OR_RETURN(const auto paths, Locate(found, json_path_, false));
    MR_RETURN_IF_ERROR(AddTypes(found, paths, json_path_, true));
    if (request_.takes_mixed_text && !request_.reads_json_text) WarnOfAddedKeys(lines);
    if (request_.reads_json_text || !is_everything_) return {};
    for (size_t i = 0; i < paths.size(); ++i) {
      if (!paths[i].empty() || columns_[i].files > 0 || !MustBeInFiles(columns_[i])) continue;
      const Column all = InferColumns(lines, nullptr);
      if (all.children.empty()) break;  // a task says why the lines are not valid rows
      MR_RETURN_IF_ERROR(PickNamedColumns(all, {&names_[i], 1}, json_path_));
    }
    return {};
  }

  void WarnOfAddedKeys(std::span<const mr_bytes> lines) {
    constexpr size_t kLinesMax = 100;
    std::set<std::string> warned;
    for (size_t i = 0; i < lines.size(); i += lines.size() / kLinesMax + 1) {
      const Column row = InferJsonColumns(lines.subspan(i, 1), {}, true, TimeStrings::kAreText);
      for (const SeenColumn& seen : columns_) {
        if (seen.declared != nullptr || !seen.typed || seen.typed->children.empty()) continue;
        const Column* const own = row.Find(seen.name);
        if (own != nullptr && LacksKeysOfMap(*seen.typed, *own)) warned.insert(seen.name);
      }
    }
    for (const std::string& name : warned) {
      result_.warnings.push_back(wire::Diagnose<"json-keys-added">(json_path_, Printable(name)));
    }
  }

  Status AddCsv(size_t index) {
    const SampledFile& file = sample_.files[index];
    MR_ASSIGN_OR_RETURN(const Column head, ColumnsOfCsvHead(file.layout, file.path));
    const bool may_be_title = MayBeTitle(head, file.lines);
    constexpr std::string_view kRemedy =
        "; if the first row is a title, --skip-header N leaves out the rows above the names";
    Result<std::vector<ColumnPath>> located = Locate(head, file.path, true);
    if (!located && may_be_title) located.error().text += kRemedy;
    MR_ASSIGN_OR_RETURN(const auto paths, std::move(located));
    if (may_be_title && takes_all_)
      result_.warnings.push_back(wire::Diagnose<"title-row">(file.path, kRemedy));
    if (takes_all_) WarnOfUnnamedData(index, head.children.size());
    if (index == 0 && takes_all_ && MayLackHeader(file.path, head) && !IsRepeated(head)) {
      result_.warnings.push_back(wire::Diagnose<"header-is-data">(file.path));
    }
    std::vector<CsvColumnSample*> fields(head.children.size());
    for (size_t i = 0; i < paths.size(); ++i) {
      if (paths[i].empty()) continue;
      SeenColumn& seen = columns_[i];
      ++seen.files;
      if (seen.csv_files++ == 0) {
        seen.fields = std::make_unique<CsvColumnSample>();
        seen.first_csv = index;
      }
      fields[paths[i][0]] = seen.fields.get();
    }
    SampleCsvFields(file.lines, file.layout, index, fields);
    if (file.is_whole && !file.lines.empty()) WarnOfTotals(index, head, fields);
    return {};
  }

  // A first row that the second file also begins with is a header, as in a pivot table of years.
  bool IsRepeated(const Column& head) const {
    if (sample_.files.size() < 2 || sample_.files[1].format != FileFormat::kCsv) return false;
    return ColumnsOfCsvHead(sample_.files[1].layout, "").value_or(Column()) == head;
  }

  // The columns after the first `named` have no names, and are left out as padding.
  void WarnOfUnnamedData(size_t index, size_t named) {
    const SampledFile& file = sample_.files[index];
    CsvRow row;
    if (!ReadCsvHead(file.layout, file.path, row) || row.size() <= named) return;
    for (size_t line = 0; line < file.lines.size(); ++line) {
      if (!TryParseRow(mr::detail::ToView(file.lines[line]), row)) continue;
      for (size_t i = named; i < row.size(); ++i) {
        if (Trim(row[i]).empty()) continue;
        result_.warnings.push_back(
            wire::Diagnose<"unnamed-column">(sample_.place({index, line}), Printable(row[i], 80)));
        return;
      }
    }
  }

  // Tasks also find such rows. If the job reads the label, --strict 0.4 denies only this warning.
  void WarnOfTotals(size_t index, const Column& head, const std::vector<CsvColumnSample*>& fields) {
    const SampledFile& file = sample_.files[index];
    TotalsRow totals(mr::detail::ToView(file.lines.back()), file.layout);
    const Column* const label = totals.label_column() ? head.Find(*totals.label_column()) : nullptr;
    if (label == nullptr || fields[label - head.children.data()] == nullptr) return;
    totals.Add(file.lines);
    if (!totals.HasSums()) return;
    result_.warnings.push_back(wire::Diagnose<"sampled-totals-row">(
        sample_.place({index, file.lines.size() - 1}), Printable(totals.label())));
  }

  CsvVerdict JudgeFields(const SeenColumn& seen) const {
    DCHECK(seen.fields != nullptr && seen.csv_files > 0);
    return seen.fields->Judge({seen.name, sample_.files[seen.first_csv].layout, seen.csv_files,
                               is_everything_, sample_.place});
  }

  void AddDeclared(const SeenColumn& seen) {
    Column column = *seen.declared;
    std::optional<Column> found = seen.typed;
    const bool has_strings = seen.files == 0 || (found && found->kind == Kind::kText);
    if (const Column* times = json_times_.Find(seen.name); times != nullptr && has_strings)
      found = *times;
    if (!found && seen.fields) found = Column::Of("", seen.fields->TimestampFormat(), true);
    ResolveWildcardFormats(column, found ? &*found : nullptr);
    result_.declared.children.push_back(column);
    result_.schema.table.children.push_back(std::move(column));
    result_.schema.guesses.emplace_back();
  }

  // CSV has no types, so its fields are text if another file says so.
  Status UniteWithFields(const SeenColumn& seen, Column& column, ColumnGuess& guess) {
    using enum CsvVerdict::Doubt;
    if (column.kind == Kind::kText) return {};
    CsvVerdict verdict = JudgeFields(seen);
    const bool is_only_printed = request_.prints_others && !seen.is_named;
    if (is_only_printed) {
      if (verdict.doubt != kNone) verdict.format = "u";
    } else if (verdict.doubt == kAmbiguous && request_.takes_mixed_text) {
      result_.warnings.push_back(wire::MakeDiagnostic(*verdict.warning, {verdict.why}));
      // Tasks do not repeat the warning, but may find evidence for a suspicion.
      verdict.guess.decimals = verdict.warning->kind == wire::DiagnosticClass::kSuspicion ? -1 : 0;
    } else if (verdict.doubt == kChanging || verdict.doubt == kAmbiguous ||
               (verdict.doubt == kStrong && seen.is_named && !request_.takes_mixed_text)) {
      return Fail(ErrorCode::kInvalidArgument, std::move(verdict.why));
    } else if (verdict.doubt != kNone) {
      // The job gets the fields as they are, and may not even look at this column.
      result_.warnings.push_back(wire::Diagnose<"column-as-text">(verdict.why));
    }
    guess = verdict.guess;
    MR_ASSIGN_OR_RETURN(column, Unite(seen, Column::Of(seen.name, verdict.format, true),
                                      sample_.files[seen.first_csv].path)
                                    .map_error(WithOneTypeAdvice));
    return {};
  }

  Status DecideColumn(SeenColumn& seen) {
    // Every Python job sets takes_mixed_text.
    if (request_.takes_mixed_text && seen.typed) seen.typed = WithoutRecordedTypes(*seen.typed);
    if (seen.declared != nullptr) {
      AddDeclared(seen);
      return {};
    }
    Column column = seen.typed.value_or(Column::Of(seen.name, "n", true));
    ColumnGuess guess;
    if (seen.fields) MR_RETURN_IF_ERROR(UniteWithFields(seen, column, guess));
    if (const std::string mixed = PathOfMixedColumn(column, Printable(seen.name)); !mixed.empty()) {
      return Fail(
          ErrorCode::kInvalidArgument,
          StrCat(json_path_, ": column ", mixed,
                 " has values of several types in the JSON lines, which a batch cannot "
                 "hold; declare its type, leave it out of the job's columns, or use map()"));
    }
    const bool is_from_text = seen.fields || (seen.is_in_json && !request_.reads_json_text);
    if (is_from_text || seen.is_recorded) column = NearestForText(column);
    guess.varies = seen.varies;
    guess.is_lenient = request_.takes_mixed_text;
    guess.is_unseen = column.kind == Kind::kNull;
    result_.has_unseen |= guess.is_unseen && !seen.is_recorded &&
                          !std::ranges::all_of(sample_.files, &SampledFile::is_whole);
    result_.has_guesses |= is_from_text;
    // Only a footer can show that a column never has nulls.
    if (seen.fields || seen.is_in_json || !sample_.has_all_files) AllowNulls(column);
    column.nullable |= seen.files < other_files_ || !json_path_.empty();
    MR_ASSIGN_OR_RETURN(Column table,
                        DeclarableFor(Column::Of("", "+s", false, {std::move(column)}),
                                      seen.typed ? seen.typed_path : FirstPath()));
    if (seen.annotated) {
      const auto lost = ConversionWarnings(table, Column::Of("", "+s", false, {*seen.annotated}));
      result_.warnings.insert(result_.warnings.end(), lost.begin(), lost.end());
    }
    result_.schema.table.children.push_back(std::move(table.children[0]));
    result_.schema.guesses.emplace_back(guess);
    return {};
  }

  std::string FirstPath() const { return sample_.files.empty() ? "" : sample_.files[0].path; }

  const ColumnRequest& request_;
  const InputSample& sample_;
  const bool takes_all_;
  const bool uses_recorded_;  // all JSON lines files have column types in a receipt
  bool is_everything_ = false;
  std::deque<SeenColumn> columns_;
  std::vector<std::string> names_;      // of columns_
  std::vector<size_t> order_in_files_;  // indexes of columns_
  std::set<size_t> placed_;             // in order_in_files_
  size_t other_files_ = 0;              // files, except JSON lines without recorded types
  std::string json_path_;               // of the first file of JSON lines
  Column json_times_;                   // the columns of JSON lines, if their strings are times
  DecidedSchema result_;
};

}  // namespace

bool NeedsSample(const ColumnRequest& request) {
  return request.names.empty() || request.declared.children.size() < request.names.size() ||
         HasWildcardFormat(request.declared);
}

Result<DecidedSchema> DecideInputSchema(const ColumnRequest& request, const InputSample& sample) {
  const auto typed = std::ranges::find_if(sample.files, &SampledFile::recorded);
  if (typed == sample.files.end()) return SchemaDecision(request, sample, false).Decide();
  const auto untyped = std::ranges::find_if(sample.files, [](const SampledFile& file) {
    return file.format == FileFormat::kJsonLines && file.recorded == nullptr;
  });
  std::string why;
  if (request.reads_json_text) {
    // Such a job may parse the text of a date itself.
    if (!HasTypeBeyondJson(*typed->recorded, request.names))
      return SchemaDecision(request, sample, false).Decide();
    why = "it declares no type in its columns";
  } else if (untyped != sample.files.end()) {
    why = StrCat("no receipt has the types of ", untyped->path);
  } else if (auto decided = SchemaDecision(request, sample, true).Decide()) {
    return decided;
  } else {
    why = decided.error().text;
  }
  MR_ASSIGN_OR_RETURN(DecidedSchema decided, SchemaDecision(request, sample, false).Decide());
  decided.warnings.push_back(wire::Diagnose<"plain-json">(typed->path, why));
  return decided;
}

}  // namespace mr::table
