#include "worker/input/table_reader.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/location.h"
#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/codec/file_head.h"
#include "common/options/condition_types.h"
#include "common/output/lake_inputs.h"
#include "common/wire/diagnose.h"
#include "common/wire/tables.h"
#include "worker/input/byte_source.h"
#include "worker/input/formats.h"
#include "worker/input/input_buffer.h"
#include "worker/input/optional_columns.h"
#include "worker/table/recorded_types.h"
#include "worker/table/text/text_columns.h"

namespace mr::worker {
namespace {

bool BeginsAsJsonObject(std::string_view head) {
  if (head.starts_with(kUtf8Mark)) head.remove_prefix(kUtf8Mark.size());
  return Trim(head).starts_with('{');
}

// The error for a file that has a Parquet suffix but other content.
tl::unexpected<Error> MisnamedParquetError(Env& env, const std::string& path) {
  const Result<std::string> head = ReadStoredHead(env, path);
  if (!head) return Fail(head.error());
  if (std::string_view("PAR1").starts_with(*head)) {
    return Fail(ErrorCode::kDataLoss,
                StrCat(path, " is a truncated Parquet file: it has only ",
                       FormatCounted(head->size(), "byte"), ". Write or copy it again"));
  }
  const Content content = JudgeContent(*head);
  const bool is_compressed =
      content.kind != ContentKind::kPlain && content.kind != ContentKind::kOther;
  const std::string found =
      content.kind == ContentKind::kPlain
          ? StrCat("it begins with '", Printable(*head, 20), "' instead of 'PAR1'")
          : StrCat("it looks like ", content.name);
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(path, " is not Parquet, though its name says so: ", found,
                     is_compressed ? ". Decompress it" : ". Write it again, or rename it"));
}

// The format of a file that is neither CSV nor Parquet. `named`: the format of its suffix.
Result<table::FileFormat> RecogniseContent(Env& env, const wire::InputFile& file,
                                           table::FileFormat named) {
  if (HasParquetSuffix(file.path)) return MisnamedParquetError(env, file.path);
  MR_ASSIGN_OR_RETURN(const auto stream, FindStreamFormat(env, file.path, file.compression));
  if (stream || !wire::IsStream(named)) return stream.value_or(table::FileFormat::kJsonLines);
  MR_ASSIGN_OR_RETURN(const std::string head, ReadContentHead(env, file));
  if (head.empty()) return named;
  if (BeginsAsJsonObject(head)) return table::FileFormat::kJsonLines;
  // As JSON lines, all of it would be bad records.
  const wire::Format& row = wire::FormatRow(named);
  return Fail(
      ErrorCode::kDataLoss,
      StrCat(file.path, " is not ", row.title, ", though its name says so: it begins with '",
             Printable(head, 20), "' instead of '", row.magic, "'. Copy it again, or rename it"));
}

// `input` has the expected format, which the content may override.
Result<std::unique_ptr<TableReader>> OpenByFormat(TableInput input) {
  if (IsLakeStandIn(input.split.file)) {
    input.format = table::FileFormat::kParquet;
    return OpenFormat(input.format, input);
  }
  const table::FileFormat expected = input.format;
  if (expected == table::FileFormat::kRange) return OpenFormat(expected, input);
  if (expected != table::FileFormat::kCsv && expected != table::FileFormat::kWholeFile) {
    if (MayBeUncompressed(input.split.file)) {
      input.format = table::FileFormat::kParquet;
      MR_ASSIGN_OR_RETURN(auto reader, OpenReader(FormatTag<wire::FileFormat::kParquet>(), input));
      if (reader != nullptr) return reader;
    }
    MR_ASSIGN_OR_RETURN(input.format, RecogniseContent(input.env, input.split.file, expected));
  }
  return OpenFormat(input.format, input);
}

}  // namespace

Result<std::string> ReadContentHead(Env& env, const wire::InputFile& file) {
  MR_ASSIGN_OR_RETURN(const auto source, OpenByteSource(env, file, 0, CheckInput::kNo));
  std::string head(kContentHeadBytes + kSlackBytes, '\0');
  size_t size = 0;
  while (size < kContentHeadBytes) {
    MR_ASSIGN_OR_RETURN(const size_t got, source->Read({&head[size], kContentHeadBytes - size}));
    if (got == 0) break;
    size += got;
  }
  head.resize(size);
  return head;
}

Result<std::unique_ptr<TableReader>> TableReader::Open(Env& env, const wire::Split& split,
                                                       const wire::JobConfig& config,
                                                       std::optional<uint64_t> task_bytes) {
  const wire::ReadRequest request = wire::ReadRequestOf(config.code.params);
  const auto format =
      wire::ExpectedFormat(config.reading, split.file.path).value_or(table::FileFormat::kJsonLines);
  const auto memory = ParquetReaderShare(task_bytes.value_or(config.limits.task_memory_bytes));
  MR_ASSIGN_OR_RETURN(auto reader, OpenByFormat({env, split, config, request, format, memory}));
  if (split.file.tag.empty() || split.file.tag != request.unfiltered_tag) {
    MR_ASSIGN_OR_RETURN(reader->conditions_, where::ConditionsOf(config, split.file.tag));
  }
  if (!split.file.partition.empty()) {
    reader->partition_ = wire::ParsePartitionPath(split.file.partition);
    MR_ASSIGN_OR_RETURN(reader->partition_types_,
                        table::PartitionTypesFromText(config.plan.partition_types));
  }
  constexpr size_t kNamingRows = 32;  // every file pays for these
  if (split.begin == 0 && config.plan.sampled_names.contains(split.file.tag))
    reader->NoteNames(kNamingRows);
  reader->job_schema_text_ = table::SchemaTextOfInput(config.plan.input_schema, split.file.tag);
  if (config.plan.input_schema.empty()) {
    MR_ASSIGN_OR_RETURN(reader->request_, table::ColumnRequest::Of(request));
  }
  return reader;
}

Result<std::optional<table::Column>> TableReader::FindNames() {
  MR_ASSIGN_OR_RETURN(table::Column found, FindColumns());
  return found;
}

std::vector<std::string> TableReader::Names() {
  const std::optional<table::Column> found = FindNames().value_or(std::nullopt);
  return table::NamesOfChildren(WithPartitionColumns(found.value_or(json_names_)));
}

std::vector<RecordReader::Doubt> TableReader::CheckData(Env& env, const wire::Split& split,
                                                        const wire::JobConfig& config) {
  const auto sampled = config.plan.sampled_names.find(split.file.tag);
  if (split.begin > 0 || sampled == config.plan.sampled_names.end()) return {};
  std::vector<Doubt> doubts;
  for (const Substitute& each : FindSubstitutes(named_ ? *named_ : columns_, Names(),
                                                sampled->second, {env, split.file, config})) {
    doubts.push_back(
        {wire::Diagnose<"optional-column-replaced">(each.optional),
         StrCat("has '", Printable(each.other), "' instead of '", each.optional, "'")});
  }
  return doubts;
}

table::Column TableReader::WithPartitionColumns(table::Column found) const {
  return table::WithPartitionColumns(std::move(found),
                                     table::ColumnsOfPartition(partition_, partition_types_));
}

Result<std::vector<const wire::PartitionValue*>> TableReader::FindGiven(
    const table::Column& declared) {
  std::vector<const wire::PartitionValue*> given(declared.children.size());
  if (partition_.empty()) return given;
  const std::vector<std::string> names = table::NamesOfChildren(declared);
  MR_ASSIGN_OR_RETURN(const std::optional<table::Column> found, FindNames());
  MR_ASSIGN_OR_RETURN(const std::vector<table::ColumnPath> paths,
                      table::LocateColumns(found.value_or(table::Column()), names, path_));
  for (size_t i = 0; i < given.size(); ++i) {
    if (paths[i].empty())
      given[i] = where::FindPartitionValue(partition_, table::SoughtName(names[i]));
  }
  return given;
}

// Moves the partition columns from columns_ and job_schema_ to given_.
Status TableReader::TakeGivenColumns() {
  partition_json_ =
      table::PartitionAsJson(partition_, table::WithPartitionColumns(columns_, partition_types_));
  MR_ASSIGN_OR_RETURN(const auto values, FindGiven(columns_));
  for (size_t i = 0; i < values.size(); ++i) {
    if (values[i] == nullptr) continue;
    MR_ASSIGN_OR_RETURN(auto column,
                        table::PartitionColumn::Create(columns_.children[i], *values[i], path_));
    given_.push_back({i, std::move(column)});
  }
  if (format() == table::FileFormat::kJsonLines) return {};
  for (size_t i = given_.size(); i-- > 0;) {
    const auto index = static_cast<ptrdiff_t>(given_[i].index);
    columns_.children.erase(columns_.children.begin() + index);
    if (job_schema_) job_schema_->guesses.erase(job_schema_->guesses.begin() + index);
  }
  if (job_schema_) job_schema_->table = columns_;
  return {};
}

void TableReader::AddGivenColumns() {
  ArrowArray& rows = whole_.rows;
  table::InsertGivenColumns(given_, rows, with_given_);
  for (const table::GivenColumn& given : given_) {
    if (given.values->why_bad().empty()) continue;
    bad_.clear();
    for (uint32_t row = 0; row < rows.length; ++row) bad_.push_back({row, given.values->why_bad()});
  }
}

const std::vector<mr_bytes>* TableReader::PlacesOfRows(size_t count) {
  static constexpr std::array<char, table::kLongBatchRowsMax + kSlackBytes> kBytes{};
  CHECK_LE(count, static_cast<size_t>(table::kLongBatchRowsMax));
  places_.resize(std::min(count, places_.size()));
  while (places_.size() < count) places_.push_back({&kBytes[places_.size()], 1});
  return &places_;
}

tl::unexpected<Error> TableReader::ExplainReadError(const Error& error) const {
  const Status same = CheckUnchanged(split_.file);
  const bool has_changed = !same && same.error().code == ErrorCode::kInvalidArgument;
  return Fail(has_changed ? same.error() : error);
}

void TableReader::KeepRecords(std::span<const uint32_t> indexes, Batch& batch) {
  DCHECK_LE(indexes.size(), batch.records->size());
  if (indexes.size() == batch.records->size()) return;
  unselected_.rows += batch.records->size() - indexes.size();
  kept_.resize(indexes.size(), {nullptr, 1});
  mr_bytes* kept = kept_.data();
  if (batch.records == &places_) {  // computing a place is faster than copying it
    const char* const first = places_.front().data;
#pragma GCC unroll 4
    for (const uint32_t index : indexes) (kept++)->data = first + index;
  } else {
    for (const uint32_t index : indexes) *kept++ = (*batch.records)[index];
  }
  if (!indexes.empty()) {
    batch.first_offset = batch.OffsetOf(indexes.front());
    batch.first_row = batch.RowOf(indexes.front());
    if (batch.first_row > 0) batch.row_places = indexes.data();
  }
  batch.records = &kept_;
}

Status TableReader::BindConditions(const table::Column& all) {
  MR_ASSIGN_OR_RETURN(selection_, table::RowSelection::Create(conditions_, partition_, all, path_));
  if (!selection_ && !split_.file.deletes.empty())
    selection_ = std::make_unique<table::RowSelection>();
  return {};
}

Status TableReader::BeginConversion(const table::Column& stored) {
  MR_ASSIGN_OR_RETURN(converter_, table::BatchConverter::Create(columns_, stored, path_));
  if (selection_) selection_->Begin(stored);
  return {};
}

void TableReader::Convert(Batch& batch, std::vector<table::BadRow>& unreadable,
                          std::vector<table::BadRow>& bad, std::span<const uint32_t> deleted) {
  if (selection_) {
    const ArrowArray selected = selection_->Apply(batch.stored, unreadable, deleted);
    batch.stored = selected;
    KeepRecords(selection_->rows(), batch);
    unselected_.rows -= deleted.size();
    dropped_.deleted_rows += deleted.size();
  }
  if (!batch.records->empty()) batch.rows = converter_->Convert(batch.stored, bad);
}

Result<table::Column> TableReader::ColumnsOfJob() {
  const bool is_json = format() == table::FileFormat::kJsonLines;
  const table::Column none = table::Column::Of("", "+s", false);
  if (!job_schema_text_.empty()) {
    MR_ASSIGN_OR_RETURN(table::InputSchema schema, table::InputSchema::FromText(job_schema_text_));
    named_ = NamedColumns(schema);
    if (is_json && schema.reads_json_text) {
      // The job adds partition_json() to each row, a waste unless it reads a partition column.
      const auto is_given = [this](const table::Column& column) {
        return where::FindPartitionValue(partition_, column.name) != nullptr;
      };
      reads_partition_ = std::ranges::any_of(schema.table.children, is_given);
      return none;
    }
    if (parquet() != nullptr)
      MR_RETURN_IF_ERROR(table::TakeVaryingTypes(parquet()->columns(), path_, schema));
    return job_schema_.emplace(std::move(schema)).table;
  }
  // An earlier release has submitted the job.
  if (is_json && request_.reads_json_text) return none;
  MR_ASSIGN_OR_RETURN(table::Column found, FindColumns());
  const bool has_columns =
      parquet() != nullptr ? !parquet()->is_placeholder() : !found.children.empty();
  if (has_columns && !request_.names.empty()) {
    MR_ASSIGN_OR_RETURN(found, table::PickNamedColumns(found, request_.names, path_));
  }
  for (table::Column& column : found.children) {
    if (table::HasTextRows(format())) table::AllowNulls(column);
  }
  return table::DeclarableFor(table::WithoutRecordedTypes(found), path_);
}

// Rewrites columns_, `required` and job_schema_ with the file's column names and nesting.
Status TableReader::FindSources(const table::Column& found, table::Column& required) {
  MR_ASSIGN_OR_RETURN(table::ColumnSources sources, table::FindSources(columns_, found, path_));
  DCHECK_EQ(sources.paths.size(), required.children.size());
  columns_ = std::move(sources.read);
  table::Column needed = columns_;
  for (size_t i = 0; i < sources.paths.size(); ++i) {
    table::Column* column = &needed;
    for (const size_t index : sources.paths[i]) {
      column = &column->children[index];
      column->nullable &= required.children[i].nullable;
    }
  }
  required = std::move(needed);
  if (job_schema_) {
    std::vector<std::optional<table::ColumnGuess>> guesses(columns_.children.size());
    for (size_t i = 0; i < sources.paths.size(); ++i) {
      if (sources.paths[i].size() == 1) guesses[sources.paths[i][0]] = job_schema_->guesses[i];
    }
    job_schema_->guesses = std::move(guesses);
    job_schema_->table = columns_;
    MR_RETURN_IF_ERROR(table::CheckFitsJob(*job_schema_, required, found, format(), path_));
  }
  projection_.emplace(std::move(sources.paths));
  if (projection_->ChangesNothing(columns_.children.size())) projection_.reset();
  return {};
}

// A name with commas is no list if the file has a column of that name.
Status TableReader::ExpandColumnList() {
  column_list_ = table::ColumnList::Expand(columns_);
  if (!column_list_) return {};
  MR_ASSIGN_OR_RETURN(const std::optional<table::Column> found, FindNames());
  if (found && table::PickNamedColumns(*found, {&column_list_->name(), 1}, path_)) {
    columns_ = column_list_->original();
    column_list_.reset();
  }
  return {};
}

// Conditions copy the rows that pass, so their columns cannot stay compact.
void TableReader::AllowCompactColumns() {
  if (parquet() == nullptr || !conditions_.empty() || !parquet()->AllowCompactColumns()) return;
  if (job_schema_) return;  // its decimals keep the type that was decided at submission
  for (table::Column& column : columns_.children) {
    if (column.kind != table::Kind::kDecimal || column.precision > 18) continue;
    const table::Column* const found = parquet()->columns().Find(column.name);
    if (found != nullptr && found->format == column.format)
      column = table::Column::Of(column.name, column.format + ",64", column.nullable);
  }
}

Status TableReader::Select(const Selection& selection) {
  MR_ASSIGN_OR_RETURN(columns_, selection.declared != nullptr
                                    ? Result<table::Column>(*selection.declared)
                                    : ColumnsOfJob());
  MR_RETURN_IF_ERROR(ExpandColumnList());
  const bool has_schema = selection.declared != nullptr || job_schema_;
  if (selection.is_compact && has_schema && !column_list_) AllowCompactColumns();
  table::Column wanted = column_list_ ? column_list_->original() : columns_;
  if (!partition_.empty() && reads_partition_) MR_RETURN_IF_ERROR(TakeGivenColumns());
  table::Column required = columns_;
  for (size_t i = 0; i < required.children.size(); ++i) {
    // A column that is named without a type must exist, so that a misspelt name is noticed.
    const bool is_named = job_schema_ && !job_schema_->takes_all && job_schema_->guesses[i];
    required.children[i].nullable &= !selection.needs_all && !is_named;
  }
  if (!wanted.children.empty() || job_schema_) {
    MR_ASSIGN_OR_RETURN(const std::optional<table::Column> found, FindNames());
    if (found) fits_ = FindSources(*found, required);
  }
  if (!fits_) {
    if (!job_schema_) return fits_;
    job_schema_.reset();
    columns_ = required = table::Column::Of("", "+s", false);
  }
  MR_RETURN_IF_ERROR(Prepare(required, selection.stores_all));
  columns_ = std::move(wanted);
  schema_ = std::make_unique<table::ExportedSchema>(columns_);
  return {};
}

Result<bool> TableReader::Next(Batch& batch) {
  DCHECK(schema_ != nullptr) << "Select() comes first";
  if (next_ == size_) {
    bad_.clear();
    next_ = next_bad_ = size_ = 0;
    MR_ASSIGN_OR_RETURN(const bool more, ReadRows(whole_, bad_));
    dropped_.unselected = unselected_;
    if (more && !whole_.records->empty()) {
      MR_RETURN_IF_ERROR(fits_);
      if (projection_) whole_.rows = projection_->Apply(whole_.rows);
      if (!given_.empty() && format() != table::FileFormat::kJsonLines) AddGivenColumns();
      if (column_list_) {
        MR_ASSIGN_OR_RETURN(whole_.rows, column_list_->Join(whole_.rows, bad_));
      }
    }
    if (!more || bad_.empty()) {
      batch = whole_;
      return more;
    }
    size_ = whole_.records->size();
  }
  const size_t good_end = next_bad_ < bad_.size() ? bad_[next_bad_].index : size_;
  const size_t count = std::max<size_t>(good_end - next_, 1);
  batch = whole_.Slice(next_, count, part_);
  if (good_end == next_) batch.why_bad = bad_[next_bad_++].why;
  next_ += count;
  return true;
}

Status SelectNoColumns(TableReader& reader) {
  static const table::Column kNone = table::Column::Of("", "+s", false);
  return reader.Select({.declared = &kNone});
}

bool HasParquetInput(Env& env, const std::vector<wire::Split>& splits,
                     const wire::ReadingConfig& reading) {
  if (!wire::ReadsTables(reading)) return false;
  return std::ranges::any_of(splits, [&](const wire::Split& split) {
    if (!split.file.table.empty() || split.file.archive != wire::Archive::kNone) return true;
    const std::string& path = split.file.path;
    const auto format = wire::ExpectedFormat(reading, path);
    if (format && format != table::FileFormat::kParquet) return !wire::HasTextRows(format);
    // Assume Parquet, because inspecting each object would take as long as the task.
    if (!IsLocalPath(path)) return true;
    if (MayBeUncompressed(split.file) &&
        (HasParquetSuffix(path) || BeginsAsParquet(ReadStoredHead(env, path).value_or(""))))
      return true;
    return IsStreamTable(env, path, split.file.compression);
  });
}

}  // namespace mr::worker
