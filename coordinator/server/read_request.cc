#include "coordinator/server/read_request.h"

#include "common/base/strings.h"
#include "common/wire/codec.h"
#include "common/wire/request_size.h"

namespace mr::coordinator {
namespace {

// Why a request could not be read. If the sender is newer, names both versions.
Error UnreadRequest(std::string_view bytes, const Error& error) {
  if (error.code != ErrorCode::kUnsupported) return error;
  const auto head = wire::Decode<wire::RequestHead>(bytes);
  if (!head) return error;
  if (const Status works = wire::CheckSender(head->protocol, head->minor); !works)
    return works.error();
  if (head->minor <= wire::OwnMinor()) return error;
  return {ErrorCode::kUnsupported,
          StrCat("this program speaks protocol ", wire::ProtocolText(head->minor),
                 ", and the coordinator ", wire::ProtocolText(wire::OwnMinor()),
                 ", which lacks this request: upgrade the coordinator")};
}

bool MaySendLong(const wire::Principal& sender) {
  return sender.roles.Has(wire::Role::kSubmit) || sender.roles.Has(wire::Role::kWorker);
}

}  // namespace

Result<wire::Request> ReadRequest(std::string_view bytes, const wire::Principal& sender) {
  if (bytes.size() > wire::kMaxQuestionBytes && !MaySendLong(sender)) {
    return Fail(
        ErrorCode::kPermission,
        StrCat("the request is ", FormatSize(bytes.size()),
               ", and a key that may not submit jobs may send at most ",
               FormatSize(wire::kMaxQuestionBytes), "; ask an operator for the role 'submit'"));
  }
  return wire::Decode<wire::Request>(bytes).map_error(
      [bytes](const Error& error) { return UnreadRequest(bytes, error); });
}

}  // namespace mr::coordinator
