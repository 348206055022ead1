// The report that a sanitizer has written to the log of a process before it ended that process.
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace mr::worker {

struct SanitizerFinding {
  std::string sanitizer;  // "AddressSanitizer"
  std::string message;    // "heap-use-after-free"
  std::string report;     // some lines: the access, and the innermost frames of each stack
};

// The first report in `log`, if there is one.
std::optional<SanitizerFinding> FindSanitizerReport(std::string_view log);

}  // namespace mr::worker
