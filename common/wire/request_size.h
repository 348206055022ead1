// How large a request may be. Lists that are longer travel in parts: inputs of jobs as InputPages,
// outcomes of attempts in several reports.
#pragma once

#include <cstdint>

#include "common/wire/control.h"

namespace mr::wire {

inline constexpr uint64_t kMaxRequestBytes = 4u << 20;  // encoded

// An InputPage has at most this many files, and at most kBlobChunkBytes.
inline constexpr size_t kMaxInputsPerPage = 4096;
inline constexpr size_t kMaxInputPages = 512;  // of one job

// How many bytes the value takes in a request.
uint64_t EncodedBytes(const AttemptOutcome& outcome);
uint64_t EncodedBytes(const InputFile& input);

}  // namespace mr::wire
