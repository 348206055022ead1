// The head of an HTTP request (common/web/http/http_message.h).
#include "common/base/logging.h"
#include "common/web/http/http_message.h"
#include "test/fuzz/fuzz.h"

namespace mr::fuzz {

void OneInput(std::string_view bytes) {
  const http::Parsed parsed = http::ParseRequest(bytes);
  if (parsed.status == 0) CHECK_LT(bytes.size(), http::kMaxHeadBytes);
  if (parsed.status != 200) return;
  CHECK(parsed.bytes > 0 && parsed.bytes <= std::min(bytes.size(), http::kMaxHeadBytes));
  CHECK(parsed.request.path.starts_with('/'));
  CHECK_LE(parsed.request.fields.size(), http::kMaxFields);
  parsed.request.Parameters();
  // What follows the head belongs to the next request, and must not change this one.
  CHECK_EQ(http::ParseRequest(bytes.substr(0, parsed.bytes)).status, 200);
}

std::vector<std::string> Seeds() {
  return {
      "GET /api/v1/jobs/j7?since=12&wait=1s HTTP/1.1\r\nHost: localhost:4611\r\n"
      "If-None-Match: \"12\"\r\nAccept: application/json\r\n\r\n",
      "HEAD /a%20b HTTP/1.0\r\nConnection: close\r\n\r\nGET / HTTP/1.1\r\n",
      "POST / HTTP/1.1\r\nHost: [::1]:80\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
  };
}

}  // namespace mr::fuzz
