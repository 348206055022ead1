// Reads the first bytes of a file to recognise its format.
#pragma once

#include <optional>
#include <string>

#include "common/base/content.h"
#include "common/io/env.h"
#include "common/wire/tables.h"

namespace mr {

// Up to `bytes` bytes, without decompression.
Result<std::string> ReadStoredHead(const ReadableFile& file, size_t bytes = kContentHeadBytes);
Result<std::string> ReadStoredHead(Env& env, const std::string& path);

// wire::StreamFormatOf() for the decompressed file. None if its beginning is damaged, which any
// reader of the file will report. Errors: those of opening and reading the file.
Result<std::optional<wire::FileFormat>> FindStreamFormat(Env& env, const std::string& path,
                                                         wire::Compression compression);
// Whether FindStreamFormat() succeeds and finds a format.
bool IsStreamTable(Env& env, const std::string& path,
                   wire::Compression compression = wire::Compression::kAuto);

}  // namespace mr
