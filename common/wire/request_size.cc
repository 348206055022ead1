#include "common/wire/request_size.h"

#include "common/wire/codec_fields.h"

namespace mr::wire {
namespace {

template <class T>
uint64_t CountBytes(const T& value) {
  thread_local std::string out;  // its memory is used again: a job may have millions of inputs
  out.clear();
  fields::Appender appender{out};
  fields::Packer packer(appender);
  fields::Put(packer, value);
  return out.size();
}

}  // namespace

uint64_t EncodedBytes(const AttemptOutcome& outcome) { return CountBytes(outcome); }
uint64_t EncodedBytes(const InputFile& input) { return CountBytes(input); }

}  // namespace mr::wire
