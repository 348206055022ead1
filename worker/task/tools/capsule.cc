#include "worker/task/tools/capsule.h"

#include <utility>
#include <variant>

#include "common/base/strings.h"
#include "common/wire/codec.h"

namespace mr::worker {

Result<Capsule> Capsule::Open(Env& env, const std::string& path) {
  Capsule capsule;
  MR_ASSIGN_OR_RETURN(capsule.directory, AbsolutePath(path));
  const std::string file = capsule.Path(wire::kCapsuleOrderFile);
  MR_ASSIGN_OR_RETURN(const std::string bytes, ReadWholeFile(env, file, wire::kMaxMessageBytes));
  auto order = wire::Decode<wire::CapsuleOrder>(bytes);
  if (!order)
    return Fail(order.error().code, StrCat("cannot read ", file, ": ", order.error().text));
  // It would remove and write files by the names in the order.
  if (std::holds_alternative<wire::FinishWork>(order->assignment.work))
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(file, " has a finish task, which cannot be replayed"));
  capsule.order = std::move(*order);
  wire::ResolvePaths(capsule.directory, capsule.order);
  return capsule;
}

Status Capsule::Write(Env& env, const wire::CapsuleOutcome& outcome) const {
  return ReplaceFile(env, Path(wire::kCapsuleOutcomeFile), wire::Encode(outcome));
}

}  // namespace mr::worker
