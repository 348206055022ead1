#include "common/store/hdfs_client.h"

#include <optional>
#include <thread>
#include <utility>

#include "common/base/clock.h"
#include "common/base/random.h"
#include "common/base/strings.h"
#include "common/store/retry.h"
#include "common/store/sigv4.h"
#include "common/store/webhdfs.h"

namespace mr {
namespace {

std::string UserParameter(const StoreAccess& access) {
  const std::string& user =
      access.settings.hdfs_user.empty() ? access.user : access.settings.hdfs_user;
  return user.empty() ? "" : StrCat("&user.name=", UriEncode(user, Slashes::kKeep));
}

}  // namespace

HdfsClient::HdfsClient(std::string_view authority, const StoreAccess& access,
                       std::unique_ptr<HttpClient> http)
    : name_nodes_(NameNodesOf(authority)),
      user_(UserParameter(access)),
      authority_(authority),
      access_(access),
      http_(http ? std::move(http) : MakeHttpClient({})) {}

template <class Once>
auto HdfsClient::Repeat(Once once) const -> decltype(once()) {
  const SystemClock clock;
  Retry retry(clock.Read().mono, std::chrono::milliseconds(access_.patience_ms), RandomSeed());
  for (;;) {
    if (access_.on_request) access_.on_request();
    auto result = once();
    if (result || result.error().code != ErrorCode::kUnavailable) return result;
    const std::optional<Duration> pause = retry.Next(clock.Read().mono, {});
    if (!pause) return result;
    if (access_.on_retry)
      access_.on_retry(StrCat("hdfs://", authority_, ": ", result.error().text));
    std::this_thread::sleep_for(*pause);
  }
}

Result<HttpAnswer> HdfsClient::Ask(const std::string& method, const std::string& path,
                                   const std::string& query) {
  MR_ASSIGN_OR_RETURN(const std::string target, WebHdfsTarget(path, StrCat(query, user_)));
  return Repeat([&] { return AskOnce(method, target); });
}

// Asks all name nodes in turn if they are on standby or cannot be reached.
Result<HttpAnswer> HdfsClient::AskOnce(const std::string& method, const std::string& target) {
  HttpRequest request;
  request.method = method;
  Error error{ErrorCode::kInvalidArgument, "the name node's address is missing"};
  for (size_t i = 0; i < name_nodes_.size(); ++i) {
    const size_t node = active_;
    request.url = StrCat("http://", name_nodes_[node], target);
    Result<HttpAnswer> answer = http_->Do(request);
    if (answer && answer->status / 100 >= 2 && answer->status / 100 <= 3) return answer;
    error = answer ? ParseHdfsError(*answer) : answer.error();
    if (error.code != ErrorCode::kUnavailable) break;
    active_ = (node + 1) % name_nodes_.size();
  }
  return Fail(std::move(error));
}

Result<std::string> HdfsClient::FindDataNode(const std::string& method, const std::string& path,
                                             const std::string& query) {
  MR_ASSIGN_OR_RETURN(const std::string target, WebHdfsTarget(path, StrCat(query, user_)));
  MR_ASSIGN_OR_RETURN(const HttpAnswer answer, AskOnce(method, target));
  const auto location = answer.headers.find("location");
  return DataNodeUrl(location == answer.headers.end() ? "" : location->second, target);
}

Status HdfsClient::Read(const std::string& path, uint64_t offset, std::span<char> buffer) {
  while (!buffer.empty()) {
    MR_ASSIGN_OR_RETURN(const size_t got, Repeat([&] { return ReadOnce(path, offset, buffer); }));
    offset += got;
    buffer = buffer.subspan(got);
  }
  return {};
}

// Returns at least 1 byte.
Result<size_t> HdfsClient::ReadOnce(const std::string& path, uint64_t offset,
                                    std::span<char> buffer) {
  HttpRequest request;
  MR_ASSIGN_OR_RETURN(
      request.url,
      FindDataNode("GET", path, StrCat("OPEN&offset=", offset, "&length=", buffer.size())));
  request.into = buffer;
  MR_ASSIGN_OR_RETURN(const HttpAnswer answer, http_->Do(request));
  if (answer.status / 100 != 2) return Fail(ParseHdfsError(answer));
  if (answer.written > 0) return answer.written;
  if (!answer.broken.empty()) return Fail(ErrorCode::kUnavailable, answer.broken);
  return Fail(ErrorCode::kInvalidArgument, StrCat("the file ends before byte ", offset));
}

Result<std::unique_ptr<HttpUpload>> HdfsClient::Create(const std::string& path) {
  HttpRequest request;
  request.method = "PUT";
  MR_ASSIGN_OR_RETURN(request.url, Repeat([&] {
                        // Otherwise a late writer would bring back a removed directory.
                        return FindDataNode("PUT", path,
                                            "CREATE&overwrite=false&createparent=false");
                      }));
  request.headers = {"Content-Type: application/octet-stream"};
  return http_->Begin(request);
}

}  // namespace mr
