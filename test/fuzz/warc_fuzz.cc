// The parser of web archives, with the decoders of HTTP bodies. Its rows and errors must not depend
// on how the bytes arrive, or on the size of batches.
#include <string>
#include <vector>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "test/fuzz/fuzz.h"
#include "worker/table/batch_check.h"
#include "worker/table/json_rows.h"
#include "worker/table/warc_records.h"

namespace mr::fuzz {
namespace {

constexpr uint64_t kBodyBytesMax = 2000;

struct ParsedArchive {
  std::string rows;  // as JSON, each bad one followed by the reason
  int64_t count = 0;
  std::string error;
};

ParsedArchive ParseArchive(std::string_view bytes, size_t piece_bytes, int64_t rows_max,
                           bool wants_all) {
  std::vector<char> piece;  // a new allocation each time, so that a sanitizer sees stale views
  const auto parser =
      table::WarcParser::Create({"a.warc", false, kBodyBytesMax, "", wants_all, wants_all},
                                [&]() -> Result<std::string_view> {
                                  const std::string_view next = bytes.substr(0, piece_bytes);
                                  bytes.remove_prefix(next.size());
                                  piece = std::vector<char>(next.begin(), next.end());
                                  return std::string_view(piece.data(), piece.size());
                                });
  const auto checker = table::BatchChecker::Create(parser->columns());
  for (ParsedArchive parsed;;) {
    std::vector<table::BadRow> bad;
    const Result<const ArrowArray*> batch = parser->Next(rows_max, bad);
    if (!batch) parsed.error = batch.error().text;
    if (!batch || *batch == nullptr) return parsed;
    const ArrowArray& rows = **batch;
    CHECK(rows.length >= 1 && rows.length <= rows_max);
    CHECK(bad.empty() || (bad.size() == 1 && bad[0].index == rows.length - 1));
    uint64_t replaced = 0;
    CHECK(checker->Check(rows, replaced));
    CHECK_EQ(replaced, 0u) << "text must be UTF-8";
    if (wants_all) {
      const auto* ends = static_cast<const int32_t*>(rows.children[6]->buffers[1]);
      for (int64_t i = 0; i < rows.length; ++i) CHECK_LE(ends[i + 1] - ends[i], int{kBodyBytesMax});
    }
    table::AppendJsonRows(parser->columns(), rows, 0, rows.length, parsed.rows);
    if (!bad.empty()) parsed.rows += bad[0].why;
    parsed.count += rows.length;
  }
}

std::string RecordOf(std::string_view type, std::string_view block) {
  return StrCat("WARC/1.1\r\nWARC-Type: ", type,
                "\r\nWARC-Target-URI: <http://a.example/>\r\nWARC-Date: 2026-01-31T12:00:00Z\r\n"
                "WARC-Record-ID:\r\n <urn:a>\r\nContent-Length: ",
                block.size(), "\r\n\r\n", block, "\r\n\r\n");
}

void CheckArchive(std::string_view bytes) {
  const ParsedArchive whole = ParseArchive(bytes, bytes.size(), 4096, true);
  const ParsedArchive pieces = ParseArchive(bytes, 1 + bytes.size() % 23, 1, true);
  CHECK_EQ(whole.rows, pieces.rows);
  CHECK_EQ(whole.error, pieces.error);
  const ParsedArchive heads = ParseArchive(bytes, 100, 3, false);
  CHECK_EQ(whole.count, heads.count);
  CHECK_EQ(whole.error, heads.error);
}

}  // namespace

// Most mutations break a Content-Length, so the bytes are also tried as the block of a record.
void OneInput(std::string_view bytes) {
  CheckArchive(bytes);
  const std::string record = RecordOf("response", bytes);
  CheckArchive(record);
  CHECK_EQ(ParseArchive(record, record.size(), 1, true).count, 1);
}

std::vector<std::string> Seeds() {
  using std::string_literals::operator""s;
  const auto response = [](std::string_view fields, const std::string& body) {
    return StrCat("HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\n", fields, "\r\n\r\n", body);
  };
  std::vector<std::string> seeds = {
      response("Transfer-Encoding: chunked", "3;x=y\r\nabc\r\n1\r\nd\r\n0\r\nA: b\r\n\r\n"),
      response("Content-Encoding: gzip",
               "\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\x03\x2b\x49\x4d\x54"
               "\x28\x19\xc4\x18\x00\x9c\x33\x31\x3d\xa0\x00\x00\x00"s),
      response("Content-Encoding: deflate",
               "\x78\x9c\x2b\x49\x4d\x54\x28\x19\xc4\x18\x00\x15\xa7\x36\x11"s),
      response("Content-Encoding: deflate", "\x2b\x49\x4d\x54\x28\x19\xc4\x18\x00"s),
      response("Content-Encoding: br", "\x1b\x9f\x00\x00\xa4\x41\xc2\xca\xe8\x84\x68\x01\x58\x27"s),
      response("Content-Encoding: zstd",
               "\x28\xb5\x2f\xfd\x20\xa0\x5d\x00\x00\x20\x74\x65\x61\x20\x01\x00\x99\x29\x47\x04"s),
      "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/2 404\r\n\r\n"};
  seeds.push_back(RecordOf("request", "GET / HTTP/1.1\r\n\r\n") + RecordOf("response", seeds[0]) +
                  RecordOf("conversion", "t\xc3\xa4xt\xff"));
  return seeds;
}

}  // namespace mr::fuzz
