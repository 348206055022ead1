// Converts messages to bytes and back. The format is msgpack: a struct is an array [version, field,
// …], a variant is [tag, value]. Only codec_fields.h includes msgpack.
//
// The decoder never trusts its input. It reads the bytes once, directly into the message. It
// refuses a value that does not fit before it reads the next one, and allocates memory only for
// elements that the remaining bytes can hold. These are errors, and their texts say where in the
// message: wrong types, unknown tags and versions, numbers out of range, and trailing bytes. The
// code is kInvalidArgument, or kUnsupported for a version or tag of a newer program. The last
// fields of a struct may be missing, or be unknown, because another version wrote it
// (common/wire/protocol.h). Every call builds a new object.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/wire/capsule.h"
#include "common/wire/control.h"
#include "common/wire/law_check.h"
#include "common/wire/records.h"
#include "common/wire/task_link.h"

namespace mr::wire {

// The largest encoded message, for writers and readers. A record holds the contents of one request
// plus a few fields, and must remain readable for as long as the log exists. So its limit is much
// higher than a request's.
template <class M>
inline constexpr uint64_t kMaxBytes = kMaxMessageBytes;
template <>
inline constexpr uint64_t kMaxBytes<Record> = 4 * kMaxMessageBytes;

// M: Request, RequestHead, Response, InputPage, FinishWork, ToTaskMessage, FromTaskMessage, Record,
// CapsuleOrder, CapsuleOutcome, LawOrder, LawReport, S3KeyRing, EarlierOutput, SampleOrder,
// SampleReport. Instantiated in codec.cc.
template <class M>
std::string Encode(const M& message);
// As a program of protocol 1.`minor` writes it: without fields that it does not know.
template <class M>
std::string EncodeAt(uint32_t minor, const M& message);
// Appends the message to `out`.
template <class M>
void EncodeTo(const M& message, std::string& out);
// `max_bytes` may be higher for a message that this program has saved in a file.
template <class M>
Result<M> Decode(std::string_view bytes, uint64_t max_bytes = kMaxBytes<M>);

// A message as one line of text, for logs and golden files: Name{field=value …}. Long byte strings
// are cut.
template <class M>
std::string Describe(const M& message);

}  // namespace mr::wire
