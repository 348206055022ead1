// The regular expression of --input-format start:REGEX. PCRE2 is loaded on first use.
#pragma once

#include <memory>
#include <string_view>

#include "common/base/result.h"

struct pcre2_real_code_8;
struct pcre2_real_match_data_8;

namespace mr {

// Copies share their state, so one thread at a time may use them.
class StartPattern {
 public:
  // Errors: kInvalidArgument; kUnsupported if PCRE2 is not installed.
  static Result<StartPattern> Compile(std::string_view pattern);

  // Whether the pattern occurs in `line`. Each byte that is not valid UTF-8 counts as U+FFFD.
  // Errors: kInvalidArgument if the search exceeds one of PCRE2's limits.
  Result<bool> Matches(std::string_view line) const;

 private:
  std::shared_ptr<pcre2_real_code_8> code_;
  std::shared_ptr<pcre2_real_match_data_8> match_;
};

}  // namespace mr
