// Reads the rows of JSON lines or CSV: finds them as for a job that parses rows itself
// (row_reader.h), and then parses them into columns.
#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/wire/diagnose.h"
#include "common/wire/tables.h"
#include "worker/input/byte_source.h"
#include "worker/input/formats.h"
#include "worker/input/input_buffer.h"
#include "worker/input/row_reader.h"
#include "worker/table/text/exact_values.h"
#include "worker/table/text/line_selection.h"
#include "worker/table/text/text_columns.h"

namespace mr::worker {
namespace {

// The configuration of a job that would get the same rows as text.
wire::JobConfig ConfigForRowText(const TableInput& input) {
  const wire::JobConfig& config = input.config;
  wire::JobConfig text_config;
  const bool is_csv = input.format == table::FileFormat::kCsv;
  text_config.reading.input_format = is_csv ? wire::InputFormat::kCsv : wire::InputFormat::kLines;
  text_config.reading.skip_header = config.reading.skip_header;
  text_config.reading.growing_inputs = config.reading.growing_inputs;
  text_config.plan.split_csv = config.plan.split_csv;
  text_config.reading.csv() = config.reading.csv();
  if (text_config.reading.csv_separator.empty() &&
      wire::CsvSuffixOf(input.split.file.path) == ".tsv")
    text_config.reading.csv_separator = "\t";
  return text_config;
}

bool DecompressesToParquet(Env& env, const wire::InputFile& file) {
  const auto source = OpenByteSource(env, file, 0, CheckInput::kNo);
  if (!source || !(*source)->is_decoder()) return false;
  std::array<char, 4> magic{};
  return std::string_view(magic.data(), (*source)->Read(magic).value_or(0)) == "PAR1";
}

class TextRows final : public TableReader {
 public:
  TextRows(const TableInput& input, wire::JobConfig text_config, TableLines lines)
      : TableReader(input), text_config_(std::move(text_config)), lines_(std::move(lines)) {
    source_file_.head = lines_.head_line;
    source_file_.csv = &lines_.csv;
  }

  const table::CsvLayout* csv_layout() const override { return is_csv() ? &lines_.csv : nullptr; }

  Result<table::Column> FindColumns() override {
    wire::JobConfig text_config = text_config_;
    text_config.plan.split_csv = true;  // so that reading ends with the sample
    const wire::Split start{split_.file, 0, std::min(split_.file.size_bytes, kInferenceBytes)};
    MR_ASSIGN_OR_RETURN(const TableLines lines, OpenTableLines(env_, start, text_config));
    std::vector<std::string> sample;
    Batch batch;
    for (uint64_t offset = 0; offset < kInferenceBytes;) {
      MR_ASSIGN_OR_RETURN(const bool more, ReadLines(*lines.reader, batch));
      if (!more) break;
      for (size_t i = 0; i < batch.records->size(); ++i) {
        offset = batch.OffsetOf(i);
        if (offset < kInferenceBytes && !IsHead(offset)) sample.push_back(batch.TextOf(i));
      }
    }
    std::vector<mr_bytes> rows;
    rows.reserve(sample.size());
    for (std::string& row : sample) {
      const size_t size = row.size();
      row.append(kSlackBytes, '\0');
      rows.push_back({row.data(), size});
    }
    return table::InferColumns(rows, csv_layout());
  }

  Status CheckUnchanged(const wire::InputFile& file) const override {
    return lines_.reader->CheckUnchanged(file);
  }

  std::vector<Doubt> CheckData(Env& env, const wire::Split& split,
                               const wire::JobConfig& config) override {
    std::vector<Doubt> doubts = TableReader::CheckData(env, split, config);
    if (!has_given_last_) return doubts;
    for (Doubt& doubt : lines_.reader->CheckData(env, split, text_config_)) {
      // Strict mode 0.4 denies only this case, and must keep accepting the others.
      if (doubt.warning.code == wire::kDiagnostic<"totals-row">.code && job_schema_ &&
          split.end >= split.file.size_bytes && job_schema_->table.Find(doubt.column) == nullptr)
        doubt.warning = wire::Diagnose<"unread-totals-row">();
      doubts.push_back(std::move(doubt));
    }
    return doubts;
  }

 private:
  bool is_csv() const { return format() == table::FileFormat::kCsv; }
  bool IsHead(uint64_t offset) const { return is_csv() && offset == lines_.head_offset; }

  Result<std::optional<table::Column>> FindNames() override {
    if (!is_csv() || lines_.csv.head.empty()) return std::nullopt;
    MR_ASSIGN_OR_RETURN(table::Column head, table::ColumnsOfCsvHead(lines_.csv, path_));
    return head;
  }

  Status Prepare(const table::Column& required, bool /*stores_all*/) override {
    using table::TextColumns;
    // This fails only if the sample has missed this file, and took Parquet-only types from others.
    if (const Status readable = job_schema_ ? table::CheckReadableFromText(columns()) : Status();
        !readable) {
      return Fail(ErrorCode::kInvalidArgument,
                  StrCat(path_, " is text, but ", readable.error().text, " for text"));
    }
    MR_ASSIGN_OR_RETURN(line_selection_,
                        table::LineSelection::Create(conditions_, partition_, csv_layout(), path_));
    if (!is_csv()) {
      parser_ = job_schema_ ? TextColumns::ForJson(*job_schema_) : TextColumns::ForJson(columns());
      for (const table::GivenColumn& given : given_)
        parser_->SetDefault(given.index, *given.values);
      return {};
    }
    if (required != columns()) MR_RETURN_IF_ERROR(TextColumns::ForCsv(required, lines_.csv, path_));
    MR_ASSIGN_OR_RETURN(parser_, job_schema_ ? TextColumns::ForCsv(*job_schema_, lines_.csv, path_)
                                             : TextColumns::ForCsv(columns(), lines_.csv, path_));
    return {};
  }

  tl::unexpected<Error> RefuseRowAt(uint64_t offset, std::string_view why) const {
    const uint64_t line = LineNumberAt(env_, split_.file, offset);
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(path_, line > 0 ? StrCat(" line ", FormatCount(line)) : "", ", ", why));
  }

  Result<bool> ReadLines(RecordReader& reader, Batch& batch) {
    Result<bool> more = reader.Next(batch);
    if (more || more.error().code != ErrorCode::kInvalidArgument ||
        !DecompressesToParquet(env_, split_.file))
      return more;
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(path_,
                       " is a Parquet file that was compressed as a whole, so its footer cannot be "
                       "found. Decompress it: Parquet compresses its own pages"));
  }

  Result<bool> ReadRows(Batch& batch, std::vector<table::BadRow>& bad) override {
    bool more = true;
    if (next_line_ == line_count_) {
      MR_ASSIGN_OR_RETURN(more, ReadLines(*lines_.reader, read_));
      line_count_ = more ? read_.records->size() : 0;
      next_line_ = line_count_ > 0 && IsHead(read_.first_offset) ? 1 : 0;
      row_bounds_ = lines_.reader->row_bounds();
      dropped_ = lines_.reader->dropped();
      if (is_csv() && dropped_.flaw == TextFlaw::kOnlyCr) dropped_.flaw = TextFlaw::kNone;
    }
    if (next_line_ == line_count_) {
      rows_.clear();
      batch = {&rows_, read_.first_offset, read_.input_bytes};
      return more;
    }
    size_t count = std::min<size_t>(line_count_ - next_line_, table::kBatchRowsMax);
    // Only the last line of a batch of lines can be very long.
    const mr_bytes& last = (*read_.records)[next_line_ + count - 1];
    if (count > 1 && last.size > table::kBatchBytesMax - kBatchBytes) --count;
    batch = count == line_count_ ? read_ : read_.Slice(next_line_, count, rows_);
    next_line_ += count;
    if (!is_csv() && naming_rows_ > 0) {
      const size_t rows = std::min(count, std::exchange(naming_rows_, 0));
      json_names_ = table::InferColumns(std::span(*batch.records).first(rows), nullptr);
    }
    has_given_last_ = true;
    if (line_selection_) {
      if (const std::optional<table::BadRow> doubt =
              line_selection_->Apply(*batch.records, selected_))
        return RefuseRowAt(batch.OffsetOf(doubt->index), doubt->why);
      has_given_last_ = !selected_.empty() && selected_.back() + 1 == count;
      KeepRecords(selected_, batch);
      if (selected_.empty()) return true;
    }
    batch.rows = parser_->Parse(*batch.records, bad);
    if (const std::optional<table::BadRow>& misfit = parser_->misfit())
      return RefuseRowAt(batch.OffsetOf(misfit->index), misfit->why);
    has_given_last_ &= bad.empty() || bad.back().index + 1 < batch.records->size();
    return true;
  }

  const wire::JobConfig text_config_;
  const TableLines lines_;
  std::unique_ptr<table::TextColumns> parser_;
  Batch read_;  // from lines_
  size_t line_count_ = 0;
  size_t next_line_ = 0;  // the first one of read_ that is not parsed yet
  std::vector<mr_bytes> rows_;
  std::unique_ptr<table::LineSelection> line_selection_;  // null if all rows pass
  std::vector<uint32_t> selected_;
  bool has_given_last_ = false;  // the last row that was read is neither unselected nor bad
};

}  // namespace

OpenedTable OpenReader(FormatTag<wire::FileFormat::kJsonLines>, const TableInput& input) {
  wire::JobConfig text_config = ConfigForRowText(input);
  MR_ASSIGN_OR_RETURN(TableLines lines, OpenTableLines(input.env, input.split, text_config));
  return std::make_unique<TextRows>(input, std::move(text_config), std::move(lines));
}

OpenedTable OpenReader(FormatTag<wire::FileFormat::kCsv>, const TableInput& input) {
  return OpenReader(FormatTag<wire::FileFormat::kJsonLines>(), input);  // input.format is kCsv
}

}  // namespace mr::worker
