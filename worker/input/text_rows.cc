// Reads the rows of JSON lines or CSV: finds them as for a job that parses rows itself
// (row_reader.h), and then parses them into columns.
#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/wire/tables.h"
#include "worker/input/byte_source.h"
#include "worker/input/input_buffer.h"
#include "worker/input/named_columns.h"
#include "worker/input/row_reader.h"
#include "worker/input/table_formats.h"
#include "worker/table/text/text_columns.h"

namespace mr::worker {
namespace {

constexpr uint64_t kInferenceBytes = 1u << 20;

// The configuration of a job that would get the same rows as text.
wire::JobConfig ConfigForRowText(const wire::JobConfig& config, table::FileFormat format,
                                 std::string_view path) {
  wire::JobConfig reading;
  const bool is_csv = format == table::FileFormat::kCsv;
  reading.input_format = is_csv ? wire::InputFormat::kCsv : wire::InputFormat::kLines;
  reading.skip_header = config.skip_header;
  reading.growing_inputs = config.growing_inputs;
  reading.split_csv = config.split_csv;
  reading.csv_separator = config.csv_separator;
  if (reading.csv_separator.empty() && wire::CsvSuffixOf(path) == ".tsv")
    reading.csv_separator = "\t";
  return reading;
}

bool DecompressesToParquet(Env& env, const wire::InputFile& file) {
  const auto source = OpenByteSource(env, file, 0, CheckInput::kNo);
  if (!source || !(*source)->is_decoder()) return false;
  std::array<char, 4> magic{};
  return std::string_view(magic.data(), (*source)->Read(magic).value_or(0)) == "PAR1";
}

class TextRows final : public TableReader {
 public:
  TextRows(Env& env, const wire::InputFile& file, wire::JobConfig reading, table::FileFormat format,
           TableLines lines, NamedColumns named)
      : TableReader(file.path, format),
        env_(env),
        file_(file),
        reading_(std::move(reading)),
        lines_(std::move(lines)),
        named_(std::move(named)) {
    source_file_.head = lines_.head_line;
  }

  Result<table::Column> FindColumns() override {
    if (!is_csv() && named_.reads_json_text()) return table::Column::Of("", "+s", false);
    wire::JobConfig reading = reading_;
    reading.split_csv = true;  // so that reading ends with the sample
    const wire::Split start{file_, 0, std::min(file_.size_bytes, kInferenceBytes)};
    MR_ASSIGN_OR_RETURN(const TableLines lines, OpenTableLines(env_, start, reading));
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
    return named_.Of(table::InferColumns(rows, is_csv() ? &lines_.csv : nullptr), path_);
  }

  Status CheckUnchanged(const wire::InputFile& file) const override {
    return lines_.reader->CheckUnchanged(file);
  }

 private:
  bool is_csv() const { return format() == table::FileFormat::kCsv; }
  bool IsHead(uint64_t offset) const { return is_csv() && offset == lines_.head_offset; }

  Status Prepare(const table::Column& required, bool /*stores_all*/) override {
    if (!is_csv()) {
      parser_ = table::TextColumns::ForJson(columns());
      return {};
    }
    if (required != columns())
      MR_RETURN_IF_ERROR(table::TextColumns::ForCsv(required, lines_.csv, path_));
    MR_ASSIGN_OR_RETURN(parser_, table::TextColumns::ForCsv(columns(), lines_.csv, path_));
    return {};
  }

  Result<bool> ReadLines(RecordReader& reader, Batch& batch) {
    Result<bool> more = reader.Next(batch);
    if (!more && more.error().code == ErrorCode::kInvalidArgument &&
        DecompressesToParquet(env_, file_))
      return CompressedParquetError(path_);
    return more;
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
    batch.rows = parser_->Parse(*batch.records, bad);
    return true;
  }

  Env& env_;
  const wire::InputFile file_;
  const wire::JobConfig reading_;
  const TableLines lines_;
  const NamedColumns named_;
  std::unique_ptr<table::TextColumns> parser_;
  Batch read_;  // from lines_
  size_t line_count_ = 0;
  size_t next_line_ = 0;  // the first one of read_ that is not parsed yet
  std::vector<mr_bytes> rows_;
};

}  // namespace

Result<std::unique_ptr<TableReader>> OpenTextRows(Env& env, const wire::Split& split,
                                                  const wire::JobConfig& config,
                                                  table::FileFormat format) {
  wire::JobConfig reading = ConfigForRowText(config, format, split.file.path);
  MR_ASSIGN_OR_RETURN(TableLines lines, OpenTableLines(env, split, reading));
  return std::make_unique<TextRows>(env, split.file, std::move(reading), format, std::move(lines),
                                    NamedColumns(config));
}

}  // namespace mr::worker
