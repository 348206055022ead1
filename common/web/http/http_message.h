// Requests and responses of HTTP/1.1, as bytes. Pure.
//
// Only GET and HEAD without a body are requests here. Everything else is refused.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace mr::http {

inline constexpr const char* kPlainText = "text/plain; charset=utf-8";

// Limits of a request's head, which is the request line and the header fields.
inline constexpr size_t kMaxHeadBytes = 16u << 10;
inline constexpr size_t kMaxFields = 64;
inline constexpr size_t kMaxTargetBytes = 2048;

struct Field {
  std::string name;  // of a request: in lower case
  std::string value;
};

struct Request {
  bool head = false;               // HEAD: the response is sent without its body
  std::string target;              // path and query as sent, for redirects
  std::string path;                // decoded; starts with /
  std::string query;               // the bytes after ?, not decoded
  std::vector<std::string> parts;  // what the variable parts of Route::pattern stand for
  std::vector<Field> fields;
  bool keep_alive = false;  // the client can send another request on this connection
  // The client runs as the server's user or as root on this machine, or has sent the token.
  bool by_owner = false;

  // The first field of this name, which must be in lower case; empty if there is none.
  std::string_view Header(std::string_view name) const;
  // The decoded parameters in the query; the first one of each name. None if one is wrongly
  // encoded.
  std::optional<std::map<std::string, std::string>> Parameters() const;
};

struct Response {
  int status = 200;
  std::string type = kPlainText;
  std::string body = {};
  std::vector<Field> fields = {};  // in addition to those that every response has
};

struct Parsed {
  int status = 0;  // 0: the head is incomplete; 200: a request; others: refuse it with this status
  size_t bytes = 0;  // length of the head if the status is 200
  Request request;
};

// Parses the head at the start of `bytes`, which may have any content.
Parsed ParseRequest(std::string_view bytes);

// "Not Found"
std::string_view StatusText(int status);
// Why the server has refused a request with this status, for the client's user.
std::string_view RefusalReason(int status);

// The whole response. With `head`, everything except the body.
std::string ResponseBytes(const Response& response, bool head, bool keep_alive);

}  // namespace mr::http
