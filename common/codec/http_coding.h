// Removes the transfer and content codings of an HTTP body that a crawler has recorded. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace mr {

// `coding` is in lower case: chunked, gzip, deflate, br, zstd, bzip2 or xz. The result lies in
// `body` or in `buffer`, which only grows, so that it can serve many calls.
//
// Recorded bodies often contradict their headers. A body is returned unchanged if `coding` is not a
// known coding, or if the body is evidently not encoded with it. A truncated body is decoded as far
// as possible, and text after the end of the encoded data is ignored.
//
// Errors: kDataLoss with what is wrong, also for a known coding that is not supported; kNoSpace if
// decompression gives more than `bytes_max`.
Result<std::string_view> RemoveHttpCoding(std::string_view coding, std::string_view body,
                                          size_t bytes_max, std::string& buffer);

}  // namespace mr
