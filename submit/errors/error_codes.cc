#include "submit/errors/error_codes.h"

#include <cstdint>

#include "common/base/strings.h"

namespace mr::submit {
namespace {

consteval bool EveryCauseHasAPage() {
  for (int cause = 0; cause <= UINT8_MAX; ++cause)
    ExplainedCode(CodeOf(static_cast<wire::FailureCause>(cause)));
  return true;
}
static_assert(EveryCauseHasAPage());

}  // namespace

std::string WithCode(std::string_view text, std::string_view mr_code) {
  return StrCat(text, "   [", mr_code, "]");
}

std::string_view CodeIn(std::string_view text) {
  constexpr size_t kCodeBytes = std::string_view("MR0210").size();
  const size_t begin = text.rfind("[MR");
  if (begin == std::string_view::npos) return {};
  const std::string_view rest = text.substr(begin + 1);
  return rest.find(']') == kCodeBytes ? rest.substr(0, kCodeBytes) : std::string_view();
}

tl::unexpected<Error> Refuse(std::string_view mr_code, ErrorCode code, std::string text) {
  return Fail(code, WithCode(text, mr_code));
}

}  // namespace mr::submit
