// The locations of an output's intermediate files. Other tools read directories recursively, so
// --layout dataset keeps these files beside the output. Their names begin with '_', which hides
// them from most readers of the parent directory.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/base/strings.h"
#include "common/io/env.h"
#include "common/output/names.h"

namespace mr::submit {

inline constexpr std::string_view kWorkSuffix = ".work";

// _OUT + `suffix`, in the directory that holds OUT. A relative path stays relative if it can.
inline std::string BesideOutput(const std::string& output, std::string_view suffix) {
  const bool has_name = BaseName(output) != "." && BaseName(output) != "..";
  const std::string path = has_name ? output : AbsolutePath(output).value_or(output);
  const std::string name = StrCat("_", BaseName(path), suffix), parent = ParentPath(path);
  return parent == "." ? name : JoinPath(parent, name);
}

// `output_dir` is absolute.
inline Status CheckHasRoomBeside(const std::string& output_dir) {
  if (ParentPath(output_dir) != output_dir) return {};
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("--layout dataset keeps work files beside the output, but nothing is beside ",
                     output_dir, ". Choose an -o below it"));
}

inline std::string DefaultWorkDirectory(const std::string& output, bool dataset_layout) {
  return dataset_layout ? BesideOutput(output, kWorkSuffix) : JoinPath(output, kWorkDirectory);
}

}  // namespace mr::submit
