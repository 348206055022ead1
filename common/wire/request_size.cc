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
MessageCost MeasureCost(const T& value) {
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
  return {out.size(), memory - std::min(memory, kMemoryPerByte * out.size())};
}

}  // namespace

MessageCost CostOf(const InputFile& input) { return MeasureCost(input); }
uint64_t RoomFor(const MessageCost& cost) {
  return cost.bytes + kRoomPerExtraByte * cost.extra_memory;
}
uint64_t RoomFor(const AttemptOutcome& outcome) { return RoomFor(MeasureCost(outcome)); }

}  // namespace mr::wire
