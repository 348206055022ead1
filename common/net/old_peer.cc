#include "common/net/old_peer.h"

#include <cstdint>
#include <utility>

#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "common/wire/msgpack_reader.h"

namespace mr::net {
namespace {

// The length of the array, the struct's version, and the protocol:
//   [1, 1, cluster, client, request_id, epoch, [tag, …]]
constexpr std::string_view kOldRequestBegin = "\x97\x01\x01";
//   [1, 1, request_id, epoch, [tag, …]]
constexpr std::string_view kOldResponseBegin = "\x95\x01\x01";
// [ErrorResponse's tag, [1, kUnsupported, …
constexpr std::string_view kOldRefusalBegin = "\x92\x01\x93\x01\x0c";

std::optional<uint64_t> NextNumber(wire::fields::Reader& reader) {
  const wire::fields::Head head = reader.Next();
  if (head.kind != wire::fields::Head::Kind::kUnsigned) return std::nullopt;
  return head.number;
}

// Reads the beginning of a body: [tag, …
std::optional<uint64_t> NextTag(wire::fields::Reader& reader) {
  const wire::fields::Head head = reader.Next();
  if (head.kind != wire::fields::Head::Kind::kArray || head.number != 2) return std::nullopt;
  return NextNumber(reader);
}

// Appends a MessagePack type marker and a big-endian number.
void AppendMarked(std::string& out, char marker, uint64_t number, int bytes) {
  out += marker;
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8)
    out += static_cast<char>(number >> shift);
}

}  // namespace

std::optional<OldRequestRefusal> RefuseOldRequest(std::string_view request) {
  if (!request.starts_with(kOldRequestBegin)) return std::nullopt;
  wire::fields::Reader reader(request.substr(kOldRequestBegin.size()));
  if (reader.Next().kind != wire::fields::Head::Kind::kText || !NextNumber(reader))
    return std::nullopt;
  const std::optional<uint64_t> request_id = NextNumber(reader);
  const std::optional<uint64_t> epoch = NextNumber(reader);
  const std::optional<uint64_t> tag = NextTag(reader);
  if (!request_id || !epoch || !tag) return std::nullopt;
  const bool is_worker = *tag == wire::GetBlobRequest::kTag || *tag >= wire::RegisterRequest::kTag;
  OldRequestRefusal refusal{is_worker ? "mrworker" : "mrsubmit", std::string(kOldResponseBegin)};
  const std::string text = StrCat("this ", refusal.program,
                                  " is from an older release, whose messages the coordinator "
                                  "cannot read: upgrade ",
                                  refusal.program, " on this machine");
  // A worker ignores a response with another request id or an earlier epoch, so echo both.
  AppendMarked(refusal.response, '\xcf', *request_id, 8);
  AppendMarked(refusal.response, '\xcf', *epoch, 8);
  refusal.response += kOldRefusalBegin;
  AppendMarked(refusal.response, '\xda', text.size(), 2);
  refusal.response += text;
  return refusal;
}

std::optional<Error> OldCoordinatorError(std::string_view response, std::string_view endpoint) {
  if (!response.starts_with(kOldResponseBegin)) return std::nullopt;
  wire::fields::Reader reader(response.substr(kOldResponseBegin.size()));
  const std::optional<uint64_t> request_id = NextNumber(reader);
  const std::optional<uint64_t> epoch = NextNumber(reader);
  if (!request_id || !epoch || !NextTag(reader)) return std::nullopt;
  return Error{ErrorCode::kUnsupported,
               StrCat("the coordinator at ", endpoint,
                      " is from an older release, which cannot read the messages of this program: "
                      "upgrade mrcoordinator there; it keeps its jobs")};
}

}  // namespace mr::net
