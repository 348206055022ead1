// How large a request may be. Lists that are longer travel in parts: inputs of jobs as InputPages,
// outcomes of attempts in several reports.
#pragma once

#include <cstdint>

#include "common/wire/control.h"

namespace mr::wire {

inline constexpr uint64_t kMaxRequestBytes = 4u << 20;  // encoded

// What each kind of request can need. A longer one is refused before its body is read.
inline constexpr uint64_t kMaxQuestionBytes = 64u << 10;
template <class Body>
inline constexpr uint64_t kMaxBytesOf = kMaxQuestionBytes;
template <>
inline constexpr uint64_t kMaxBytesOf<PutBlobRequest> = kBlobChunkBytes + kMaxQuestionBytes;
template <>
inline constexpr uint64_t kMaxBytesOf<SubmitJobRequest> = kMaxRequestBytes;
template <>
inline constexpr uint64_t kMaxBytesOf<GcRequest> = kMaxRequestBytes;
template <>
inline constexpr uint64_t kMaxBytesOf<RegisterRequest> = kMaxRequestBytes;
template <>
inline constexpr uint64_t kMaxBytesOf<WorkRequest> = kMaxRequestBytes;
template <>
inline constexpr uint64_t kMaxBytesOf<ReportRequest> = kMaxRequestBytes;

// The memory that a message from outside may take once it is decoded.
inline constexpr uint64_t kMemoryPerByte = 4;
inline constexpr uint64_t kMemoryPerMessage = 1u << 20;

// An InputPage has at most this many files, and at most kBlobChunkBytes.
inline constexpr size_t kMaxInputsPerPage = 4096;
inline constexpr size_t kMaxInputPages = 512;  // of one job

// How much of a message's room the value takes: its encoded bytes, or more if it is very short for
// the memory that it needs. Values of up to kMaxRequestBytes / 2 together are within both limits.
uint64_t RoomFor(const AttemptOutcome& outcome);

// The size of a value in a message, and the memory that it needs beyond kMemoryPerByte for each of
// these bytes. The values of one message share kMemoryPerMessage for that.
struct MessageCost {
  uint64_t bytes = 0;
  uint64_t extra_memory = 0;
};
MessageCost CostOf(const InputFile& input);
uint64_t RoomFor(const MessageCost& cost);

}  // namespace mr::wire
