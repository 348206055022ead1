// Compressed responses. Pure.
#pragma once

#include <string_view>

#include "common/web/http/http_message.h"

namespace mr::http {

// From the value of the request's Accept-Encoding header.
bool AcceptsGzip(std::string_view accept_encoding);

// Compresses the body, unless it is too small to gain from it, or compressed already.
void Compress(Response& response);

}  // namespace mr::http
