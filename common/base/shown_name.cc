#include "common/base/shown_name.h"

#include "common/base/strings.h"

namespace mr {

Status CheckShownName(std::string_view what, std::string_view name) {
  const std::string shown = Printable(name, kMaxShownNameBytes);
  if (shown == name) return {};
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(what, " '", shown, "' must be UTF-8 text of at most ", kMaxShownNameBytes,
                     " bytes, without control characters"));
}

Status CheckLabels(std::string_view what, const std::map<std::string, std::string>& labels) {
  for (const auto& [name, value] : labels) {
    MR_RETURN_IF_ERROR(CheckShownName(what, name));
    MR_RETURN_IF_ERROR(CheckShownName(what, value));
  }
  return {};
}

bool IsReservedLabel(std::string_view name) {
  for (const std::string_view family : {"mr.recipe", "mr.pipeline", "mr.loop", "mr.batch"}) {
    if (name.starts_with(family)) return true;
  }
  return name == "mr.stage" || name == "mr.after" || name == "mr.round";
}

}  // namespace mr
