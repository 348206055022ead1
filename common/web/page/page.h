// The web page of a job and a cluster. It consists of the files in this folder, which the build
// embeds into the programs. The page loads nothing from elsewhere.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace mr::page {

struct File {
  std::string_view path;  // "/app.js"
  std::string_view type;  // the MIME type
  std::string_view text;
  std::string_view etag;  // a hash of the text, in quotes
};

// index.html is "/". All scripts are one file, /app.js, in their order.
std::span<const File> Files();

// The whole page with its data inline, as one file that needs no server. `saved`: JSON, see api.js.
std::string Report(std::string_view saved);

}  // namespace mr::page
