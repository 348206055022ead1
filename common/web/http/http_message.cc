#include "common/web/http/http_message.h"

#include <boost/version.hpp>
#if BOOST_VERSION < 108300  // later versions ignore the macro, and print a note
#define BOOST_BEAST_USE_STD_STRING_VIEW
#endif
#include <algorithm>
#include <boost/beast/http/basic_parser.hpp>
#include <charconv>

#include "common/base/strings.h"

namespace mr::http {
namespace {

namespace beast = boost::beast::http;

bool IsControl(char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }

// Replaces %XX by its byte. None if an escape is incomplete or stands for a control byte.
std::optional<std::string> Unescape(std::string_view text, bool plus_is_space) {
  bool is_malformed = false;
  std::string plain =
      PercentDecode(plus_is_space ? ReplaceAll(text, "+", " ") : text, &is_malformed);
  const bool escapes_control =
      std::ranges::count_if(plain, IsControl) > std::ranges::count_if(text, IsControl);
  if (is_malformed || escapes_control) return std::nullopt;
  return plain;
}

// The end of the head, after its empty line; 0 if it is incomplete, npos if a line is not ended by
// CR LF. Clients that end lines otherwise would wait for an answer until the time limit.
size_t FindHeadEnd(std::string_view bytes) {
  for (size_t end = bytes.find('\n'); end != std::string_view::npos;
       end = bytes.find('\n', end + 1)) {
    if (end == 0 || bytes[end - 1] != '\r') return std::string_view::npos;
    if (end >= 3 && bytes[end - 2] == '\n') return end + 1;
  }
  return 0;
}

// Fills path and query. Returns 200, or the status of the refusal.
int ParseTarget(std::string_view target, Request& request) {
  if (target.size() > kMaxTargetBytes) return 414;
  const auto is_plain = [](char c) { return c > 0x20 && c < 0x7f && c != '#'; };
  if (!target.starts_with('/') || !std::ranges::all_of(target, is_plain)) return 400;
  const size_t mark = target.find('?');
  std::optional<std::string> path = Unescape(target.substr(0, mark), false);
  if (!path) return 400;
  request.target = target;
  request.path = std::move(*path);
  if (mark != std::string_view::npos) request.query = target.substr(mark + 1);
  return 200;
}

// Beast checks the syntax of a head. The callbacks fill the request and apply the server's rules.
struct HeadParser final : beast::basic_parser<true> {
  using Text = boost::beast::string_view;
  using Code = boost::beast::error_code;

  explicit HeadParser(Request& filled) : request(filled) { header_limit(kMaxHeadBytes); }
  void on_request_impl(beast::verb, Text method, Text target, int version, Code&) override {
    request.head = method == "HEAD";
    request.keep_alive = version == 11;
    status = request.head || method == "GET" ? ParseTarget(target, request) : 405;
  }
  void on_field_impl(beast::field field, Text name, Text value, Code&) override {
    if (status == 200 && request.fields.size() == kMaxFields) status = 431;
    if (status == 200) request.fields.push_back({Lowercase(name), std::string(value)});
    has_body |= field == beast::field::transfer_encoding;
    has_body |= field == beast::field::content_length && value != "0";
  }
  // Newer versions of Beast require this function, and older ones have none to override.
  void on_trailer_field_impl(beast::field, Text, Text, Code&) {}  // NOLINT(*-override)
  void on_response_impl(int, Text, int, Code&) override {}
  void on_header_impl(Code&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>&, Code&) override {}
  size_t on_body_impl(Text, Code&) override { return 0; }
  void on_chunk_header_impl(uint64_t, Text, Code&) override {}
  size_t on_chunk_body_impl(uint64_t, Text, Code&) override { return 0; }
  void on_finish_impl(Code&) override {}

  Request& request;
  int status = 200;
  bool has_body = false;
};

bool IsAboutBody(const HeadParser::Code& error) {
#if BOOST_VERSION >= 108300
  if (error == beast::error::multiple_content_length) return true;
#endif
  return error == beast::error::bad_content_length || error == beast::error::bad_transfer_encoding;
}

int ParseHead(std::string_view head, Request& request) {
  HeadParser parser(request);
  HeadParser::Code error;
  parser.put(boost::asio::const_buffer(head.data(), head.size()), error);
  if (error == beast::error::bad_version)  // the third word of the request line
    return head.substr(head.find(' ', head.find(' ') + 1)).starts_with(" HTTP/") ? 505 : 400;
  if (parser.status != 200) return parser.status;
  if (parser.has_body || IsAboutBody(error)) return 405;
  // Beast would join folded lines, which a proxy in front of the server may read differently.
  if (error || head.find("\n ") != head.npos || head.find("\n\t") != head.npos) return 400;
  const auto hosts = std::ranges::count(request.fields, "host", &Field::name);
  if (hosts > 1 || (hosts == 0 && request.keep_alive)) return 400;  // HTTP/1.0 needs no host
  request.keep_alive = request.keep_alive && parser.keep_alive();
  return 200;
}

// A line break in a value would let its author add fields of his own.
std::string OneLine(std::string value) {
  std::replace_if(value.begin(), value.end(), IsControl, ' ');
  return value;
}

}  // namespace

std::string_view Request::Header(std::string_view name) const {
  const auto found = std::ranges::find(fields, name, &Field::name);
  return found == fields.end() ? std::string_view() : std::string_view(found->value);
}

std::optional<std::map<std::string, std::string>> Request::Parameters() const {
  std::map<std::string, std::string> parameters;
  for (const std::string_view pair : Split(std::string_view(query), '&')) {
    if (pair.empty()) continue;
    const size_t equals = std::min(pair.find('='), pair.size());
    std::optional<std::string> name = Unescape(pair.substr(0, equals), true);
    std::optional<std::string> value =
        Unescape(pair.substr(std::min(equals + 1, pair.size())), true);
    if (!name || !value) return std::nullopt;
    parameters.emplace(std::move(*name), std::move(*value));
  }
  return parameters;
}

Parsed ParseRequest(std::string_view bytes) {
  Parsed parsed;
  const size_t end = FindHeadEnd(bytes.substr(0, kMaxHeadBytes));
  if (end == std::string_view::npos) {
    parsed.status = 400;
  } else if (end == 0) {
    parsed.status = bytes.size() >= kMaxHeadBytes ? 431 : 0;
  } else {
    parsed.status = ParseHead(bytes.substr(0, end), parsed.request);
    parsed.bytes = end;
  }
  return parsed;
}

std::string_view StatusText(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 204:
      return "No Content";
    case 304:
      return "Not Modified";
    case 307:
      return "Temporary Redirect";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 410:
      return "Gone";
    case 414:
      return "URI Too Long";
    case 431:
      return "Request Header Fields Too Large";
    case 500:
      return "Internal Server Error";
    case 503:
      return "Service Unavailable";
    case 505:
      return "HTTP Version Not Supported";
    default:
      return "Unknown";
  }
}

std::string_view RefusalReason(int status) {
  switch (status) {
    case 401:
      return "a token is needed: send 'Authorization: Bearer TOKEN' with that of --http-token-file";
    case 403:
      return "the Host header does not name this server; use the address that it prints at its "
             "start, or give the name with --advertise";
    case 404:
      return "there is no such page";
    case 405:
      return "only GET and HEAD without a body are accepted";
    case 414:
    case 431:
      return "the request is too long";
    case 500:
      return "internal error (please report it)";
    case 503:
      return "the server is too busy to answer; try again in a second";
    default:
      return "the request is malformed";
  }
}

std::string ResponseBytes(const Response& response, bool head, bool keep_alive) {
  std::string out = StrCat("HTTP/1.1 ", response.status, " ", StatusText(response.status), "\r\n");
  const auto add = [&out](std::string_view name, const std::string& value) {
    out += StrCat(name, ": ", OneLine(value), "\r\n");
  };
  add("Content-Security-Policy",
      "default-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'none'");
  add("Cross-Origin-Resource-Policy", "same-origin");
  add("X-Content-Type-Options", "nosniff");
  add("Referrer-Policy", "no-referrer");
  add("Cache-Control", "no-cache");
  for (const Field& field : response.fields) add(field.name, field.value);
  add("Connection", keep_alive ? "keep-alive" : "close");

  const bool has_body = response.status != 204 && response.status != 304;
  if (has_body) {
    add("Content-Type", response.type);
    add("Content-Length", StrCat(response.body.size()));
  }
  out += "\r\n";
  if (has_body && !head) out += response.body;
  return out;
}

}  // namespace mr::http
