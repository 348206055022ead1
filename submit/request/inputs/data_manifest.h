// The file that `mrsubmit gen` writes beside its data. A job that reads the directory skips it.
#pragma once

#include <string_view>

namespace mr::submit {

inline constexpr char kManifestFile[] = "manifest.json";
inline constexpr size_t kManifestHeadBytes = 64;

// Whether a file whose first bytes are `head` is such a manifest.
inline bool IsManifest(std::string_view head) {
  return head.starts_with("{\"v\":") && head.find(",\"type\":\"gen\",") != std::string_view::npos;
}

}  // namespace mr::submit
