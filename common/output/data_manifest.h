// The file that `mrsubmit gen` writes beside its data. A job that reads the directory skips it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/io/env.h"

namespace mr {

inline constexpr char kManifestFile[] = "manifest.json";
inline constexpr size_t kManifestHeadBytes = 64;

// Whether a file whose first bytes are `head` is such a manifest.
inline bool IsManifest(std::string_view head) {
  return head.starts_with("{\"v\":") && head.find(",\"type\":\"gen\",") != std::string_view::npos;
}

// False if the file cannot be read.
inline bool IsManifestFile(Env& env, const std::string& path) {
  char head[kManifestHeadBytes];
  const auto file = env.OpenForRead(path);
  const size_t size = file ? (*file)->ReadAt(0, head).value_or(0) : 0;
  return IsManifest({head, size});
}

}  // namespace mr
