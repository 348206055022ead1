#include "common/output/labels.h"

#include "common/base/hash.h"
#include "common/base/shown_name.h"
#include "common/base/strings.h"

namespace mr {

std::string LabelValue(std::string_view text) {
  if (CheckShownName("", text)) return std::string(text);
  const std::string hash = StrCat(" #", Sha256Hex(text).substr(0, 32));
  const std::string printable = Printable(text, text.size());
  constexpr std::string_view kCut = "…";
  const size_t room = kMaxShownNameBytes - kCut.size() - hash.size();
  if (printable.size() <= room) return printable + hash;
  std::string_view end = std::string_view(printable).substr(printable.size() - room);
  while (!IsValidUtf8(end)) end.remove_prefix(1);  // the cut has divided a character
  return StrCat(kCut, end, hash);
}

}  // namespace mr
