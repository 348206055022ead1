// Files and directories that travel with a job: --ship PATH[#NAME], --ship-archive PATH[#NAME].
#pragma once

#include <string>
#include <vector>

#include "common/io/env.h"
#include "submit/config/settings.h"
#include "submit/request/plugin/plugin_copy.h"

namespace mr::submit {

// Something that tasks find in their working directory under `name`.
struct ShippedPath {
  std::string path;
  std::string name;
  bool is_archive = false;  // unpacked there
  bool is_watched = true;   // false: it is not part of PluginCopy::watched_sha256()
  friend bool operator==(const ShippedPath&, const ShippedPath&) = default;

  // The option that gives such a path, without its dashes.
  const char* option() const {
    return is_archive ? "ship-archive" : is_watched ? "ship" : "ship-unwatched";
  }
};

// Errors: kInvalidArgument naming the option.
Result<std::vector<ShippedPath>> ReadShippedPaths(const Settings& settings);

// The plugin with these files behind it. Links in archives stay links, and scripts get LF as line
// end. Errors: kNotFound for a missing path, kInvalidArgument for an archive that cannot be
// unpacked and for more than 256 MiB in total. After an error, `failed` points to the element of
// `paths` that caused it.
Result<PluginCopy> AddFiles(Env& env, const PluginCopy& plugin,
                            const std::vector<ShippedPath>& paths,
                            const ShippedPath** failed = nullptr);

}  // namespace mr::submit
