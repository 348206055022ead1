#include "worker/table/warc_records.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "common/base/strings.h"
#include "common/codec/http_coding.h"
#include "worker/table/column_builder.h"
#include "worker/table/text/text_values.h"
#include "worker/table/utf8_repair.h"

namespace mr::table {
namespace {

constexpr size_t kHeadBytesMax = 1u << 20;  // of a record, and of an HTTP message
constexpr size_t kCodingsMax = 4;
// A batch ends when this much has been read or decoded. So it stays in the cache, and a task shows
// its progress even if it skips the bodies.
constexpr uint64_t kWarcBatchBytes = 1u << 20;
constexpr size_t kNowhere = std::string_view::npos;

// `lower` is in lower case.
bool BeginsCaseless(std::string_view text, std::string_view lower) {
  const auto fold = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c; };
  return std::ranges::equal(text.substr(0, lower.size()), lower, {}, fold);
}

bool EqualsCaseless(std::string_view text, std::string_view lower) {
  return text.size() == lower.size() && BeginsCaseless(text, lower);
}

// Removes a line from `text`, and returns it with its line end, if it has one.
std::string_view TakeLine(std::string_view& text) {
  const std::string_view line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
  text.remove_prefix(line.size());
  return line;
}

bool IsEmptyLine(std::string_view line) { return line == "\r\n" || line == "\n"; }

// A field of a WARC or HTTP head. If it is repeated, the first value wins, unless it is a list.
struct Field {
  std::string_view name;
  bool is_list = false;
  bool is_present = false;
  std::string value = {};
};

// Collects the named fields from the lines of a head.
template <size_t N>
class Fields {
 public:
  explicit Fields(std::array<Field, N> fields) : fields_(std::move(fields)) {}

  const Field& operator[](size_t index) const { return fields_[index]; }

  void Clear() {
    for (Field& field : fields_) {
      field.is_present = false;
      field.value.clear();
    }
    last_ = N;
  }

  void AddLine(std::string_view line) {
    if (line.starts_with(' ') || line.starts_with('\t')) {  // it continues the previous line
      if (last_ < N) Extend(" ", line);
      return;
    }
    const size_t colon = line.find(':');
    const std::string_view name = colon == kNowhere ? "" : Trim(line.substr(0, colon));
    for (last_ = 0; last_ < N; ++last_) {
      Field& field = fields_[last_];
      if (!EqualsCaseless(name, field.name) || (field.is_present && !field.is_list)) continue;
      field.is_present = true;
      return Extend(",", line.substr(colon + 1));
    }
  }

 private:
  void Extend(std::string_view separator, std::string_view text) {
    std::string& value = fields_[last_].value;
    text = Trim(text);
    if (!value.empty() && !text.empty()) value += separator;
    value += text;
  }

  std::array<Field, N> fields_;
  size_t last_ = N;  // the field of the previous line, or N
};

// Gives contiguous bytes of a stream that arrives in pieces. It copies only what spans pieces.
class PieceReader {
 public:
  explicit PieceReader(WarcParser::Read read) : read_(std::move(read)) {}

  uint64_t offset() const { return offset_; }

  // The results are valid until the next call, and shorter at the end of the stream.
  Result<std::string_view> Take(size_t count) {
    if (count <= piece_.size()) return Cut(count);
    joined_.clear();
    while (joined_.size() < count) {
      MR_ASSIGN_OR_RETURN(const bool more, Refill());
      if (!more) break;
      joined_ += Cut(count - joined_.size());
    }
    return joined_;
  }

  // Includes the line end, unless the line has more than `bytes_max`.
  Result<std::string_view> Line(size_t bytes_max) {
    joined_.clear();
    while (joined_.size() < bytes_max && !joined_.ends_with('\n')) {
      MR_ASSIGN_OR_RETURN(const bool more, Refill());
      if (!more) break;
      const size_t allowed = bytes_max - joined_.size();
      const size_t end = piece_.substr(0, allowed).find('\n');
      if (end != kNowhere && joined_.empty()) return Cut(end + 1);
      joined_ += Cut(end != kNowhere ? end + 1 : allowed);
    }
    return joined_;
  }

  Status SkipTo(uint64_t offset) {
    while (offset_ < offset) {
      MR_ASSIGN_OR_RETURN(const bool more, Refill());
      if (!more) break;
      Cut(offset - offset_);
    }
    return {};
  }

 private:
  Result<bool> Refill() {
    if (piece_.empty()) {
      MR_ASSIGN_OR_RETURN(piece_, read_());
    }
    return !piece_.empty();
  }

  std::string_view Cut(size_t count) {
    const std::string_view bytes = piece_.substr(0, count);
    piece_.remove_prefix(bytes.size());
    offset_ += bytes.size();
    return bytes;
  }

  const WarcParser::Read read_;
  std::string_view piece_;
  std::string joined_;
  uint64_t offset_ = 0;
};

Column WantedWarcColumns(const WarcParser::Options& options) {
  Column columns = WarcColumns();
  std::erase_if(columns.children, [&](const Column& column) {
    return (column.name == "body" && !options.wants_body) ||
           (column.name == "text" && !options.wants_text);
  });
  return columns;
}

class WarcRecords final : public WarcParser {
 public:
  WarcRecords(Options options, Read read)
      : options_(std::move(options)),
        columns_(WantedWarcColumns(options_)),
        input_(std::move(read)),
        rows_(columns_) {}

  const Column& columns() const override { return columns_; }

  Result<const ArrowArray*> Next(int64_t rows_max, std::vector<BadRow>& bad) override {
    rows_.Clear();
    decoded_bytes_ = 0;
    const uint64_t begin = input_.offset();
    while (!error_ && rows_.length() < rows_max &&
           (rows_.length() == 0 || input_.offset() - begin + decoded_bytes_ < kWarcBatchBytes)) {
      if (rows_.length() == 0) first_record_ = record_count_;
      const Result<bool> more = ReadRecord();
      if (!more) {
        error_ = more.error();
        rows_.Truncate(rows_.length());
      }
      if (!more.value_or(false)) break;
      ++record_count_;
      if (IsOmitted() && rows_.length() > 0) break;
      if (IsOmitted() || why_bad_.empty()) continue;
      bad.push_back({static_cast<uint32_t>(rows_.length() - 1), why_bad_});
      break;
    }
    if (rows_.length() > 0) return &rows_.View();
    if (error_) return Fail(*error_);
    return nullptr;
  }

  uint64_t first_record() const override { return first_record_; }

  Result<bool> LacksText(uint64_t records_max) {
    bool has_pages = false;
    for (uint64_t i = 0; i < records_max; ++i) {
      MR_ASSIGN_OR_RETURN(const bool more, ReadVersionLine());
      if (!more) break;
      MR_ASSIGN_OR_RETURN(const uint64_t length, ReadHead());
      if (HasText()) return false;
      has_pages |= !IsInfo();
      MR_RETURN_IF_ERROR(ReadEnd(input_.offset() + length, length));
    }
    return has_pages;
  }

 private:
  // The first five have the indices of their columns.
  enum WarcField : uint8_t { kType, kUrl, kDate, kId, kContentType, kLength };
  static constexpr size_t kStatusColumn = 5;
  enum HttpField : uint8_t { kHttpContentType, kContentEncoding, kTransferEncoding };

  // Returns false at the end of the archive.
  Result<bool> ReadRecord() {
    MR_ASSIGN_OR_RETURN(const bool more, ReadVersionLine());
    if (!more) return false;
    MR_ASSIGN_OR_RETURN(const uint64_t length, ReadHead());
    const uint64_t end = input_.offset() + length;
    if (IsOmitted()) {
      MR_RETURN_IF_ERROR(ReadEnd(end, length));
      return true;
    }
    why_bad_ = warc_[kType].value.empty() ? "the record has no WARC-Type" : "";
    const bool needs_block = options_.wants_body || (options_.wants_text && HasText());
    const bool is_too_large = needs_block && length > options_.body_bytes_max;
    const bool reads_block = needs_block && !is_too_large;
    const uint64_t wanted = reads_block ? length : MayBeHttp() ? kHeadBytesMax + 1 : 0;
    MR_ASSIGN_OR_RETURN(std::string_view block, input_.Take(std::min(wanted, length)));
    const bool is_http = MayBeHttp() && TakeHttpHead(block);
    if (is_too_large) why_bad_ = TooLarge(StrCat("the record has ", FormatSize(length), ","));
    if (is_http && reads_block && why_bad_.empty()) block = Decode(block);
    AppendColumns(is_http, reads_block && why_bad_.empty() ? block : "");
    MR_RETURN_IF_ERROR(ReadEnd(end, length));
    rows_.EndStruct();
    return true;
  }

  // Some programs write further empty lines between records.
  Result<bool> ReadVersionLine() {
    constexpr size_t kLineBytesMax = 32;
    constexpr std::string_view kMagic = "WARC/";
    for (;;) {
      const uint64_t begin = input_.offset();
      MR_ASSIGN_OR_RETURN(const std::string_view line, input_.Line(kLineBytesMax));
      if (line.empty()) return false;
      if (IsEmptyLine(line)) continue;
      if (line.starts_with(kMagic) || kMagic.starts_with(line)) {
        record_begin_ = begin;
        line_end_ = line.ends_with("\r\n") ? "\r\n" : "\n";
        return true;
      }
      return Malformed(StrCat("is followed by '", Printable(line), "' at byte ", begin,
                              " instead of a record, so its Content-Length may be wrong"));
    }
  }

  // Returns the length of the block.
  Result<uint64_t> ReadHead() {
    warc_.Clear();
    for (size_t allowed = kHeadBytesMax;;) {
      MR_ASSIGN_OR_RETURN(const std::string_view line, input_.Line(allowed));
      if (IsEmptyLine(line)) break;
      allowed -= line.size();
      if (allowed == 0)
        return Malformed(StrCat("has a head of more than ", FormatSize(kHeadBytesMax)));
      if (!line.ends_with('\n')) return Truncated("the head of ", "");
      warc_.AddLine(line);
    }
    if (!warc_[kLength].is_present) return Malformed("has no Content-Length");
    int64_t length = 0;
    if (ParseWhole(warc_[kLength].value, length) && length >= 0) return length;
    return Malformed(
        StrCat("has the invalid Content-Length '", Printable(warc_[kLength].value, 40), "'"));
  }

  // A block ends with two line ends. Nothing else shows that its length was right.
  Status ReadEnd(uint64_t end, uint64_t length) {
    MR_RETURN_IF_ERROR(input_.SkipTo(end));
    const std::string_view expected = line_end_.size() == 2 ? "\r\n\r\n" : "\n\n";
    MR_ASSIGN_OR_RETURN(const std::string_view found, input_.Take(expected.size()));
    if (found == expected) return {};
    if (expected.starts_with(found))
      return Truncated("", StrCat(", or its Content-Length of ", length, " is wrong"));
    return Malformed(
        StrCat("has a wrong Content-Length of ", length, ": it does not end at byte ", end));
  }

  std::string RecordPlace() const {
    return StrCat("the record at byte ", record_begin_,
                  options_.is_compressed ? " (after decompression)" : "");
  }

  tl::unexpected<Error> Malformed(std::string_view what) const {
    return Fail(ErrorCode::kDataLoss, StrCat(options_.path, " is not valid WARC: ", RecordPlace(),
                                             " ", what, ". Copy or write the file again"));
  }

  tl::unexpected<Error> Truncated(std::string_view part, std::string_view alternative) const {
    return Fail(ErrorCode::kDataLoss,
                StrCat(options_.path, " is truncated: it ends at byte ", input_.offset(), ", in ",
                       part, RecordPlace(), alternative, ". Copy or write the file again"));
  }

  std::string TooLarge(std::string_view what) const {
    return StrCat(what, " more than the limit of ", FormatSize(options_.body_bytes_max),
                  options_.remedy);
  }

  // WARC 1.0 puts angle brackets around the URL, which most programs leave out.
  std::string_view Url() const {
    const std::string_view url = warc_[kUrl].value;
    return url.starts_with('<') && url.ends_with('>') ? url.substr(1, url.size() - 2) : url;
  }

  bool IsInfo() const { return warc_[kType].value == "warcinfo"; }
  bool IsOmitted() const { return options_.omits_info && IsInfo(); }

  bool HasText() const {
    const Field& type = warc_[kContentType];
    return warc_[kType].value == "conversion" &&
           (!type.is_present || BeginsCaseless(type.value, "text/"));
  }

  bool MayBeHttp() const {
    const std::string& type = warc_[kType].value;
    return (type == "response" || type == "request" || type == "revisit") &&
           (BeginsCaseless(Url(), "http:") || BeginsCaseless(Url(), "https:") ||
            BeginsCaseless(warc_[kContentType].value, "application/http"));
  }

  // Removes the head from `block`, and any interim responses before it. Returns false if there is
  // none, as in a response of HTTP/0.9.
  bool TakeHttpHead(std::string_view& block) {
    const bool is_request = warc_[kType].value == "request";
    if (block.empty() || (!is_request && !BeginsCaseless(block, "http/"))) return false;
    const std::string_view window = block.substr(0, kHeadBytesMax + 1);
    std::string_view rest = window;
    do {
      const std::string_view first = TakeLine(rest);
      std::string_view code = Trim(first.substr(std::min(first.find(' '), first.size())));
      code = code.substr(0, code.find(' '));
      status_ = is_request || code.size() != 3 ? std::nullopt : ParseAs<uint16_t>(code);
      http_.Clear();
      while (!rest.empty()) {
        const std::string_view line = TakeLine(rest);
        if (IsEmptyLine(line)) break;
        http_.AddLine(line);
      }
    } while (status_.value_or(0) / 100 == 1 && BeginsCaseless(rest, "http/"));
    const size_t size = window.size() - rest.size();
    if (size > kHeadBytesMax)
      why_bad_ = StrCat("the HTTP head has more than ", FormatSize(kHeadBytesMax));
    block.remove_prefix(size);
    return true;
  }

  // Removes the body's content and transfer encodings. Sets why_bad_ on failure.
  std::string_view Decode(std::string_view body) {
    if (!http_[kContentEncoding].is_present && !http_[kTransferEncoding].is_present) return body;
    const std::string list =
        Lowercase(StrCat(http_[kContentEncoding].value, ",", http_[kTransferEncoding].value));
    std::vector<std::string_view> codings = Split(list, ',');
    std::erase_if(codings, [](std::string_view coding) { return Trim(coding).empty(); });
    if (codings.size() > kCodingsMax) {
      why_bad_ = StrCat("the body has more than ", kCodingsMax, " encodings");
      return {};
    }
    for (size_t free = 0; !codings.empty(); codings.pop_back()) {
      const std::string_view coding = Trim(codings.back());
      const Result<std::string_view> decoded =
          RemoveHttpCoding(coding, body, options_.body_bytes_max, decoded_[free]);
      if (!decoded) {
        why_bad_ = decoded.error().code == ErrorCode::kNoSpace
                       ? TooLarge("the body decompresses to")
                       : StrCat("the body is not valid ", coding, " data: ", decoded.error().text);
        return {};
      }
      if (decoded->data() != body.data()) free = 1 - free;
      body = *decoded;
      decoded_bytes_ += body.size();
    }
    return body;
  }

  void AppendColumns(bool is_http, std::string_view body) {
    const auto append = [this](WarcField column, const Field& field, std::string_view text) {
      field.is_present ? AppendText(rows_.child(column), text) : rows_.child(column).AppendNull();
    };
    append(kType, warc_[kType], warc_[kType].value);
    if (IsInfo() && options_.fills_url)
      AppendText(rows_.child(kUrl), Url());
    else
      append(kUrl, warc_[kUrl], Url());
    if (int64_t micros = 0; ReadTimestampText(warc_[kDate].value, micros))
      rows_.child(kDate).Append(micros);
    else
      rows_.child(kDate).AppendNull();
    append(kId, warc_[kId], warc_[kId].value);
    const Field& content_type = is_http ? http_[kHttpContentType] : warc_[kContentType];
    append(kContentType, content_type, content_type.value);
    if (is_http && status_)
      rows_.child(kStatusColumn).Append<int32_t>(*status_);
    else
      rows_.child(kStatusColumn).AppendNull();
    if (options_.wants_body) rows_.child(kStatusColumn + 1).AppendBytes(body);
    if (!options_.wants_text) return;
    ColumnBuilder& text = rows_.child(columns_.children.size() - 1);
    if (HasText())
      AppendText(text, body);
    else
      text.AppendNull();
  }

  static void AppendText(ColumnBuilder& column, std::string_view bytes) {
    if (IsValidUtf8(bytes)) return column.AppendBytes(bytes);
    std::string repaired;
    AppendRepairedUtf8(bytes, repaired);
    column.AppendBytes(repaired);
  }

  const Options options_;
  const Column columns_;
  PieceReader input_;
  ColumnBuilder rows_;
  uint64_t decoded_bytes_ = 0;  // in this batch
  uint64_t record_count_ = 0;
  uint64_t first_record_ = 0;
  std::optional<Error> error_;

  // Of the current record.
  uint64_t record_begin_ = 0;
  std::string_view line_end_;
  Fields<6> warc_{{{{"warc-type"},
                    {"warc-target-uri"},
                    {"warc-date"},
                    {"warc-record-id"},
                    {"content-type"},
                    {"content-length"}}}};
  Fields<3> http_{{{{"content-type"}, {"content-encoding", true}, {"transfer-encoding", true}}}};
  std::optional<uint16_t> status_;
  std::string why_bad_;
  std::array<std::string, 2> decoded_;  // a decoder reads one and writes the other
};

}  // namespace

const Column& WarcColumns() {
  static const Column kColumns =
      Column::Of("", "+s", false,
                 {Column::Of("type", "u", false), Column::Of("url", "u", true),
                  Column::Of("date", "tsu:UTC", true), Column::Of("id", "u", true),
                  Column::Of("content_type", "u", true), Column::Of("status", "i", true),
                  Column::Of("body", "z", false), Column::Of("text", "u", true)});
  return kColumns;
}

std::unique_ptr<WarcParser> WarcParser::Create(Options options, Read read) {
  return std::make_unique<WarcRecords>(std::move(options), std::move(read));
}

bool WarcLacksText(WarcParser::Read read, uint64_t records_max) {
  return WarcRecords({}, std::move(read)).LacksText(records_max).value_or(false);
}

}  // namespace mr::table
