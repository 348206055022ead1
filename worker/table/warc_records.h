// Parses a web archive (WARC, ISO 28500) into rows, one for each record. It does no I/O itself.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "worker/table/schema.h"

namespace mr::table {

// type, url, date, id, content_type, status, body, text
const Column& WarcColumns();

// Memory: about four times Options::body_bytes_max, whatever the archive claims. Not thread-safe.
class WarcParser {
 public:
  struct Options {
    std::string path;  // for messages
    bool is_compressed = false;
    // A record is a bad row if a wanted body or text is larger, before or after decoding.
    uint64_t body_bytes_max = 0;
    std::string remedy;  // advice appended to the message about such a record
    bool wants_body = true;
    bool wants_text = true;
    bool fills_url = false;   // a warcinfo record gets an empty url instead of null
    bool omits_info = false;  // warcinfo records get no rows
  };
  // Returns the next bytes of the decompressed archive, valid until the next call; none at its end.
  using Read = std::function<Result<std::string_view>()>;

  static std::unique_ptr<WarcParser> Create(Options options, Read read);
  virtual ~WarcParser() = default;

  // WarcColumns() without those that are not wanted.
  virtual const Column& columns() const = 0;
  // Returns the next rows, at most `rows_max`, valid until the next call; null at the end. Only the
  // last one can be bad; then it is appended to `bad`. The rows before an error are returned first.
  // Errors: those of Read; kDataLoss, with the offset, if the archive is truncated or malformed.
  virtual Result<const ArrowArray*> Next(int64_t rows_max, std::vector<BadRow>& bad) = 0;
  // The index of the first record of the last Next(). Its rows are consecutive records.
  virtual uint64_t first_record() const = 0;
};

// Whether the archive has records besides warcinfo, but no text in the first `records_max` ones.
// False if those records are damaged.
bool WarcLacksText(WarcParser::Read read, uint64_t records_max);

}  // namespace mr::table
