// Recognises web archives (WARC, and its variants WET and WAT) by their content.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/io/env.h"
#include "common/wire/job.h"

namespace mr {

inline constexpr std::string_view kWarcMagic = "WARC/";

inline bool BeginsAsWarc(std::string_view head) { return head.starts_with(kWarcMagic); }

// Whether the file begins like a WARC record, after decompression. Compression::kAuto is fine.
// False if its beginning is damaged, which any reader of the file will report. Errors: those of
// opening and reading the file.
Result<bool> IsWarcFile(Env& env, const wire::InputFile& file);
Result<bool> IsWarcFile(Env& env, const std::string& path);

}  // namespace mr
