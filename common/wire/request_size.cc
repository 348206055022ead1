#include "common/wire/request_size.h"

#include <algorithm>
#include <limits>

#include "common/base/logging.h"
#include "common/wire/codec_fields.h"

namespace mr::wire {
namespace {

// Values that need more than their bytes allow share half of kMemoryPerMessage.
constexpr uint64_t kRoomPerExtraByte = kMaxRequestBytes / kMemoryPerMessage;

template <class T>
uint64_t CountRoom(const T& value) {
  thread_local std::string out;  // its memory is used again: a job may have millions of inputs
  out.clear();
  fields::Appender appender{out};
  fields::Packer packer(appender);
  fields::Put(packer, value);

  constexpr uint64_t kUnlimited = std::numeric_limits<uint64_t>::max();
  fields::Decoder decoder(out, kUnlimited);
  T copy;
  CHECK(decoder.Get(copy)) << decoder.TakeError().text;
  const uint64_t memory = sizeof(T) + (kUnlimited - decoder.memory_left());
  const uint64_t extra = memory - std::min(memory, kMemoryPerByte * out.size());
  return out.size() + kRoomPerExtraByte * extra;
}

}  // namespace

uint64_t RoomFor(const AttemptOutcome& outcome) { return CountRoom(outcome); }
uint64_t RoomFor(const InputFile& input) { return CountRoom(input); }

}  // namespace mr::wire
