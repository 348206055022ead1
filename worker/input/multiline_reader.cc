// Reads records of N lines, and records that begin at each line that matches a pattern.
#include <optional>
#include <string>
#include <utility>

#include "common/base/strings.h"
#include "common/options/line_pattern.h"
#include "worker/input/formats.h"
#include "worker/input/text_reader.h"

namespace mr::worker {
namespace {

class MultilineReader final : public TextReader {
 public:
  MultilineReader(RecordInput& input, std::optional<Result<StartPattern>> pattern)
      : TextReader(input, 0),
        env_(input.env),
        file_(input.range.begin > 0 ? *input.file : wire::InputFile()),
        pattern_(std::move(pattern)),
        lines_per_record_(pattern_ ? 0 : input.config.reading.record_lines),
        header_(input.header) {}

  Result<bool> Next(Batch& batch) override {
    if (pattern_ && !*pattern_) return Fail(pattern_->error());
    records_.clear();
    MR_ASSIGN_OR_RETURN(const bool more, AtNextRecord());
    if (more) MR_RETURN_IF_ERROR(TakeRecords());
    return Deliver(batch, first_offset_);
  }

 private:
  // Reads only until there is a record, because reading moves the buffer.
  Status TakeRecords() {
    while (buffer().offset() < range().end &&
           (records_.empty() || buffer().offset() - first_offset_ < kBatchBytes)) {
      size_t newline = finder().InBuffer(open_bytes_);
      if (newline == DelimiterFinder::kNone) {
        if (!records_.empty()) break;
        MR_ASSIGN_OR_RETURN(newline, finder().Find(buffer().size()));
      }
      const bool has_end = newline != DelimiterFinder::kNone;
      const size_t line_bytes = (has_end ? newline + 1 : buffer().size()) - open_bytes_;
      if (line_bytes == 0) return TakeLast();
      if (pattern_) MR_RETURN_IF_ERROR(CloseIfStart(**pattern_, line_bytes - (has_end ? 1 : 0)));
      open_bytes_ += line_bytes;
      // Lines before the first match continue a record of an earlier split.
      if (pattern_ && !has_match_ && range().begin > 0)
        buffer().Consume(std::exchange(open_bytes_, 0));
      if (++open_lines_ == lines_per_record_ && has_end) CloseRecord();
    }
    return {};
  }

  // Tests the line of `size` bytes that follows the open record.
  Status CloseIfStart(const StartPattern& pattern, size_t size) {
    std::string_view line = WithoutMark(open_bytes_, size);
    if (line.ends_with('\r')) line.remove_suffix(1);
    const Result<bool> matches = pattern.Matches(line);
    if (!matches)
      return FailAt(ErrorCode::kInvalidArgument, open_bytes_, open_lines_, matches.error().text);
    has_match_ = has_match_ || *matches;
    if (*matches && open_bytes_ > 0) CloseRecord();
    return {};
  }

  void CloseRecord() {
    if (header_ > 0) {
      --header_;
      ++dropped_.header_records;
    } else {
      if (records_.empty()) first_offset_ = buffer().offset();
      TakeLines(0, open_bytes_);
    }
    buffer().Consume(std::exchange(open_bytes_, 0));
    closed_lines_ += std::exchange(open_lines_, 0);
  }

  // The open record ends with the file.
  Status TakeLast() {
    const bool is_incomplete = open_lines_ < lines_per_record_;
    const bool is_blank =
        WithoutMark(0, open_bytes_).find_first_not_of("\r\n") == std::string::npos;
    if (open_bytes_ == 0 || (is_incomplete && is_blank)) return {};
    dropped_.is_unmatched = pattern_ && !has_match_;
    MR_ASSIGN_OR_RETURN(const bool is_dropped, DropIfHalfWritten(is_incomplete));
    if (is_dropped) return {};
    if (is_incomplete) {
      return FailAt(ErrorCode::kDataLoss, 0, 0,
                    StrCat("the last record has only ", open_lines_, " of ", lines_per_record_,
                           " lines. The file is truncated, or its records differ in length"));
    }
    CloseRecord();
    return {};
  }

  // A part of the buffer, without the file's byte order mark.
  std::string_view WithoutMark(size_t begin, size_t size) {
    const std::string_view text = Text().substr(begin, size);
    const bool has_mark = buffer().offset() + begin == 0 && text.starts_with(kUtf8Mark);
    return text.substr(has_mark ? kUtf8Mark.size() : 0);
  }

  // An error about the line that follows the first `bytes`, or `lines`, of the buffer.
  Status FailAt(ErrorCode code, size_t bytes, uint64_t lines, std::string_view text) {
    const uint64_t line = range().begin == 0
                              ? closed_lines_ + lines + 1
                              : LineNumberAt(*env_, file_, buffer().offset() + bytes);
    return Fail(code, StrCat(buffer().source().path(), " line ", FormatCount(line), ": ", text));
  }

  Env* const env_;
  const wire::InputFile file_;
  const std::optional<Result<StartPattern>> pattern_;
  const uint32_t lines_per_record_;  // 0 with a pattern
  uint32_t header_;                  // records that are still to be left out
  // The buffer begins with the open record, whose end is not known yet.
  size_t open_bytes_ = 0;
  uint64_t open_lines_ = 0;
  uint64_t closed_lines_ = 0;
  uint64_t first_offset_ = 0;  // of records_
  bool has_match_ = false;
};

}  // namespace

OpenedRecords OpenReader(FormatTag<wire::InputFormat::kLineGroups>, RecordInput& input) {
  return std::make_unique<MultilineReader>(input, std::nullopt);
}

OpenedRecords OpenReader(FormatTag<wire::InputFormat::kMultiline>, RecordInput& input) {
  return std::make_unique<MultilineReader>(
      input, StartPattern::Compile(input.config.reading.record_start));
}

}  // namespace mr::worker
