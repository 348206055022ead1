// Detects a file's format from its first bytes; the name only says which format to expect. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace mr {

enum class ContentKind : uint8_t {
  kPlain,  // no known format: read as is
  kGzip,
  kBgzf,  // gzip in blocks that can be found and read by themselves
  kZstd,
  kBzip2,
  kXz,
  kLz4,
  kDeflate,  // a zlib stream
  kSnappy,   // in the blocks of Hadoop
  kOther,    // a known format that cannot be read as lines
};

struct Content {
  ContentKind kind = ContentKind::kPlain;
  std::string_view name;    // "Parquet"; empty for kPlain
  std::string_view remedy;  // kOther: advice for the user, as a sentence without its full stop
};

inline constexpr size_t kContentHeadBytes = 512;  // the number that JudgeContent needs
inline constexpr size_t kContentTailBytes = 8;

// `head`: the first kContentHeadBytes of the file, or all of it if it is shorter. `tail`: its last
// kContentTailBytes, which distinguish Parquet and ORC from text that begins with the same letters.
// Without a tail, both count as text.
Content JudgeContent(std::string_view head, std::string_view tail = {});
// The compressed size of the bgzf block at the front of `head`; 0 if there is none.
size_t BgzfBlockBytes(std::string_view head);
// Whether the tail matters. For most heads it does not, so it need not be read.
bool NeedsTail(std::string_view head);

// The format that the suffix of a name promises, in any case and before a rotation number
// (access.log.GZ, x.gz.1); otherwise kPlain.
Content ExpectedContent(std::string_view path);

// The byte order mark of UTF-8. At the front of a text file it is not data.
inline constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";

// How to read lines from the file `path`, which begins with `head` (the whole file, if it is
// shorter) and ends with `tail`. Errors: kInvalidArgument with file, format and remedy if the
// format is not text, or not the one that the name promises.
Result<ContentKind> CheckReadable(std::string_view path, std::string_view head,
                                  std::string_view tail = {});

// Whether a table that begins with `head` is in Parquet, perhaps truncated or encrypted.
bool BeginsAsParquet(std::string_view head);
// Whether the name ends in .parquet, in any case.
bool HasParquetSuffix(std::string_view path);

// Signs that a file of no known format is not the text that a job takes it for.
enum class TextFlaw : uint8_t { kNone, kBinary, kOnlyCr, kNoRecord };
inline constexpr size_t kTextFlawBytes = 64u << 10;  // the number that FindTextFlaw looks at

// `head`: the first bytes of the (decompressed) file. `delimiter` ends its records, and may consist
// of any bytes. Never returns kNoRecord, which only a reader can know.
TextFlaw FindTextFlaw(std::string_view head, std::string_view delimiter);
// A warning that names the file, the flaw and the remedy. Empty for kNone.
std::string DescribeTextFlaw(std::string_view path, TextFlaw flaw);

// CheckReadable for the content of a compressed file; `head` is decompressed. Errors:
// kInvalidArgument.
Status CheckDecompressed(std::string_view path, std::string_view head);

}  // namespace mr
