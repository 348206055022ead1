// The parameters by which an mr::Join (<mr/join.hpp>) learns its hot keys from mrsubmit. Workers
// and coordinators of every version pass parameters on, so all maps of a job get the same keys.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/strings.h"

namespace mr::wire {

inline constexpr char kFindHotParam[] = "find_hot";  // auto, on or off
// Set by mrsubmit to comma-separated HotKeyEntry() values or kNoHotKeys. Empty without a search.
inline constexpr char kHotKeysParam[] = "mr_hot_keys";
inline constexpr char kNoHotKeys[] = "none";

// An entry that spreads the right-side rows of the encoded key `group` over `width` partitions.
inline std::string HotKeyEntry(std::string_view group, uint32_t width) {
  return StrCat(ToHex(group), ":", width);
}

// Whether the entries have a key that begins with `head`. No encoded key begins with another one.
inline bool ListsHotKey(std::string_view entries, std::string_view head) {
  const std::string digits = ToHex(head);
  return std::ranges::any_of(mr::Split(entries, ','),
                             [&](std::string_view entry) { return entry.starts_with(digits); });
}

}  // namespace mr::wire
