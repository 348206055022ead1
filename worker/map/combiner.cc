#include "worker/map/combiner.h"

#include <algorithm>
#include <utility>

#include "common/base/key_text.h"
#include "common/base/strings.h"
#include "common/wire/key_types.h"
#include "worker/map/collector.h"

namespace mr::worker {

Combiner::Combiner(UserJob& job, AttemptContext& context)
    : job_(job),
      context_(context),
      sink_(context.black_box, [this](std::string_view frames) { return Consume(frames); }) {}

tl::unexpected<wire::Failure> Combiner::Refuse(std::string message, std::string_view type,
                                               std::string_view key) {
  wire::Failure failure = FailureOf(wire::FailureCause::kBadOutput, std::move(message));
  failure.function = "combine";
  failure.excerpt = key.substr(0, 256);
  failure.key_text = DecodeKey(type, key).value_or("");
  return tl::unexpected(std::move(failure));
}

tl::unexpected<wire::Failure> Combiner::RefuseOtherGroup(std::string_view group,
                                                         std::string_view key) const {
  const wire::JobConfig& config = context_.assignment.config;
  const std::string type = wire::KeyTypeOf(config.code);
  return Refuse(StrCat("combine() was given the group \"",
                       KeyText(wire::GroupTypeOf(config.code), group), "\" and emitted the key \"",
                       KeyText(type, key), "\": a combiner must keep to its group"),
                type, key);
}

tl::unexpected<wire::Failure> Combiner::RefuseDisorder(std::string_view key) const {
  const std::string type = wire::KeyTypeOf(context_.assignment.config.code);
  return Refuse(StrCat("combine() emitted the key \"", KeyText(type, key), "\" after \"",
                       KeyText(type, last_key_.view()), "\": a combiner must emit keys in order"),
                type, key);
}

Attempted<void> Combiner::Consume(std::string_view frames) {
  const char* at = frames.data();
  const char* end = at + frames.size();
  uint64_t count = 0;
  Frame frame;
  for (; at != end; at += frame.size(), ++count) {
    if (!ReadFrame(at, end, frame)) {
      wire::Failure failure = TornFrame(static_cast<size_t>(at - frames.data()), frames.size());
      return Refuse(std::move(failure.message), wire::GroupTypeOf(context_.assignment.config.code),
                    group_);
    }
    if (run_ == nullptr) {
      if (auto added = AddToBlock(frame); !added) return added;
      continue;
    }
    if (!SameBytes(job_.GroupOf(frame.key()), group_)) return RefuseOtherGroup(group_, frame.key());
    if (any_ && frame.key() < last_key_.view()) return RefuseDisorder(frame.key());
    any_ = true;
    last_key_.Assign(frame.key());
    if (!run_->Append(frame)) return tl::unexpected(FailureOf(run_->status().error()));
  }
  (run_ == nullptr ? block_records_ : output_records_) += count;
  return Succeeded();
}

Attempted<void> Combiner::AddToBlock(const Frame& frame) {
  if (!SameBytes(frame.key(), last_key_.view())) {
    const std::string type = wire::KeyTypeOf(context_.assignment.config.code);
    return Refuse(StrCat("combine() was given the key \"", KeyText(type, last_key_.view()),
                         "\" and emitted the key \"", KeyText(type, frame.key()),
                         "\": a job with MR_JOB_FOLDS must keep its keys"),
                  type, frame.key());
  }
  const size_t size = block_.size();
  block_.resize(size + BytesInBlock(frame.value()));
  PutInBlock(block_.data() + size, frame.value());
  return Succeeded();
}

Attempted<std::string_view> Combiner::Shorten(std::string_view key, std::string_view block) {
  run_ = nullptr;
  block_.clear();
  block_records_ = 0;
  last_key_.Assign(key);
  BlockSource source(key, block);
  uint64_t records = 0;
  if (auto combined = CombineGroups(source, records); !combined)
    return tl::unexpected(std::move(combined).error());
  input_records_ += records - std::min(records, block_records_);
  return block_;
}

}  // namespace mr::worker
