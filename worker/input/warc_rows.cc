// Reads the records of a web archive as rows. The split that begins at 0 has all of them, because
// a record can be found only from the one before it.
#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "worker/input/byte_source.h"
#include "worker/input/formats.h"
#include "worker/input/input_buffer.h"
#include "worker/table/convert.h"
#include "worker/table/warc_records.h"

namespace mr::worker {
namespace {

constexpr uint64_t kWarcBodyBytesMax = 256u << 20;
// The parser holds a body up to four times, and a reader may use half of the task's memory.
constexpr uint64_t kWarcBodyDivisor = 8;
// An archive may mix pages and texts, so it lacks text only if this many records have none.
constexpr uint64_t kWarcRecordsWithoutTextMax = 1000;

// Returns the next bytes of the archive, or none at its end.
Result<std::string_view> NextWarcPiece(InputBuffer& buffer) {
  buffer.Consume(buffer.size());
  MR_RETURN_IF_ERROR(buffer.Fill());
  return std::string_view(buffer.data(), buffer.size());
}

class WarcRows final : public TableReader {
 public:
  explicit WarcRows(const TableInput& input)
      : TableReader(input),
        body_bytes_max_(
            std::min(input.config.limits.task_memory_bytes / kWarcBodyDivisor, kWarcBodyBytesMax)),
        omits_info_(input.request.omits_metadata) {}

  Result<table::Column> FindColumns() override { return table::WarcColumns(); }

  Status CheckUnchanged(const wire::InputFile& file) const override {
    return buffer_ ? CheckStillUnchanged(buffer_->source(), file) : Status();
  }

 private:
  Status Prepare(const table::Column& required, bool stores_all) override {
    MR_RETURN_IF_ERROR(table::MatchColumns(required, table::WarcColumns(), path_));
    MR_RETURN_IF_ERROR(BindConditions(table::WarcColumns()));
    const table::Column wanted = selection_ ? selection_->WithTestedColumns(required) : required;
    if (split_.begin == 0 && !(selection_ && selection_->excludes_file())) {
      const table::Column* const text = required.Find("text");
      if (text != nullptr && !text->nullable) MR_RETURN_IF_ERROR(CheckHasText());
      MR_ASSIGN_OR_RETURN(buffer_, OpenArchive());
    }
    // Nearly every archive begins with a warcinfo record, which must not fail a job for pages.
    const auto refuses_null = [this](std::string_view name) {
      const table::Column* column = columns().Find(name);
      return column != nullptr && !column->nullable;
    };
    parser_ = table::WarcParser::Create(
        {.path = path_,
         .is_compressed = buffer_ && buffer_->source().is_decoder(),
         .body_bytes_max = body_bytes_max_,
         .remedy = body_bytes_max_ < kWarcBodyBytesMax ? ", an eighth of --task-memory" : "",
         .wants_body = stores_all || wanted.Find("body") != nullptr,
         .wants_text = stores_all || wanted.Find("text") != nullptr,
         .fills_url = refuses_null("url"),
         .omits_info = omits_info_ || refuses_null("text")},
        [this] { return buffer_ ? NextWarcPiece(*buffer_) : std::string_view(); });
    MR_RETURN_IF_ERROR(BeginConversion(parser_->columns()));
    stored_schema_ = std::make_unique<table::ExportedSchema>(parser_->columns());
    source_file_.schema = &stored_schema_->get();
    return {};
  }

  Result<std::unique_ptr<InputBuffer>> OpenArchive() const {
    MR_ASSIGN_OR_RETURN(auto source, OpenByteSource(env_, split_.file, 0, CheckInput::kYes));
    const uint64_t end = source->is_decoder() ? kToTheEnd : source->raw_size();
    return std::make_unique<InputBuffer>(std::move(source), 0, end);
  }

  Status CheckHasText() const {
    MR_ASSIGN_OR_RETURN(const auto archive, OpenArchive());
    if (!table::WarcLacksText([&] { return NextWarcPiece(*archive); }, kWarcRecordsWithoutTextMax))
      return {};
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(path_,
                       " has no text: among web archives, only WET files fill the column 'text'. "
                       "Use the crawl's WET files, or extract the text from the pages first, as "
                       "the example clean_crawl.py does"));
  }

  Result<bool> ReadRows(Batch& batch, std::vector<table::BadRow>& bad) override {
    std::vector<table::BadRow> unreadable;
    const Result<const ArrowArray*> stored = parser_->Next(table::kBatchRowsMax, unreadable);
    if (!stored) return ExplainReadError(stored.error());
    const auto count = static_cast<size_t>(*stored == nullptr ? 0 : (*stored)->length);
    batch = {PlacesOfRows(count), parser_->first_record(), split_.end - split_.begin};
    if (*stored == nullptr) return false;
    batch.input_bytes = std::min(batch.input_bytes, buffer_->source().raw_bytes());
    batch.first_row = parser_->first_record() + 1;
    batch.stored = **stored;
    batch.stored_columns = &parser_->columns();
    Convert(batch, unreadable, bad);
    for (table::BadRow& row : unreadable) {
      if (!bad.empty() && bad.back().index == row.index) bad.pop_back();
      bad.push_back(std::move(row));
    }
    return true;
  }

  const uint64_t body_bytes_max_;
  const bool omits_info_;  // for a job that reads any columns, and so cannot require `text`
  std::unique_ptr<InputBuffer> buffer_;  // null if the split has no rows
  std::unique_ptr<table::WarcParser> parser_;
  std::unique_ptr<table::ExportedSchema> stored_schema_;
};

}  // namespace

OpenedTable OpenReader(FormatTag<wire::FileFormat::kWarc>, const TableInput& input) {
  return std::make_unique<WarcRows>(input);
}

}  // namespace mr::worker
