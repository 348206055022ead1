// The receipt of a finished job, OUT/_SUCCESS: it lists the output files. The coordinator writes
// the text (coordinator/core/state/manifest.h). This parser extracts the parts that prove that a
// file belongs to a job.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/io/env.h"
#include "common/wire/job.h"

namespace mr {

struct Receipt {
  JobId job;
  std::string committed_at;  // "2025-11-23T09:14:10.123Z"; empty = unknown
  std::vector<wire::OutputFile> files;
  std::vector<wire::OutputFile> bad_records;  // in _bad
  bool changed = false;  // since the job wrote it; never set for receipts without "v"
};

// nullopt: Millrace did not write this text, or a newer version did.
std::optional<Receipt> ParseReceipt(std::string_view text);
// nullopt: the file does not exist, or is not a receipt. Errors: the file exists but cannot be
// read.
Result<std::optional<Receipt>> ReadReceipt(Env& env, const std::string& path);

}  // namespace mr
