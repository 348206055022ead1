// Control-plane messages for what is too large for one request: plugins, and long lists of inputs.
// control.h has the rules for all messages.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/wire/fields.h"
#include "common/wire/job.h"

namespace mr::wire {

inline constexpr uint64_t kBlobChunkBytes = 1u << 20;

// Stores a plugin, or a page of a job's inputs, in pieces. One client sends them in order; offset 0
// starts over. If the blob is already complete, the response says so at once.
struct PutBlobRequest {
  static constexpr uint8_t kTag = 2;
  std::string sha256;
  uint64_t total_bytes = 0;
  uint64_t offset = 0;
  std::string bytes;           // empty: only ask how much is stored
  bool is_input_page = false;  // an encoded InputPage, for a SubmitJobRequest that follows
  MR_FIELDS(PutBlobRequest, sha256, total_bytes, offset, bytes, is_input_page)
};

struct GetBlobRequest {
  static constexpr uint8_t kTag = 3;
  std::string sha256;
  uint64_t offset = 0;
  MR_FIELDS(GetBlobRequest, sha256, offset)
};

// A part of a job's inputs. A list that is too long for one request is sent as several blobs.
struct InputPage {
  std::vector<InputFile> inputs;
  MR_FIELDS(InputPage, inputs)
};

struct PutBlobResponse {
  static constexpr uint8_t kTag = 3;
  bool complete = false;
  uint64_t received_bytes = 0;  // offset of the next piece
  MR_FIELDS(PutBlobResponse, complete, received_bytes)
};

struct GetBlobResponse {
  static constexpr uint8_t kTag = 4;
  uint64_t total_bytes = 0;
  std::string bytes;
  MR_FIELDS(GetBlobResponse, total_bytes, bytes)
};

}  // namespace mr::wire
