// Removes the transfer and content codings of an HTTP body that a crawler has recorded. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace mr {

// `coding` is in lower case: chunked, gzip, x-gzip, deflate, br or zstd. The result lies in `body`
// or in `buffer`, which only grows, so that it can serve many calls.
//
// Recorded traffic often differs from its headers. A body is returned as it is if the coding is
// unknown, or if it evidently does not have that coding. A truncated body gives what it contains,
// and bytes behind the end of the coded data are ignored.
//
// Errors: kDataLoss with what is wrong; kNoSpace if decompression gives more than `bytes_max`.
Result<std::string_view> RemoveHttpCoding(std::string_view coding, std::string_view body,
                                          size_t bytes_max, std::string& buffer);

}  // namespace mr
