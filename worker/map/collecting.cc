#include "worker/map/collecting.h"

#include <algorithm>
#include <utility>

#include "common/base/logging.h"
#include "worker/map/emit_buffer.h"
#include "worker/map/fold_collector.h"
#include "worker/map/list_buffer.h"
#include "worker/map/map_output.h"
#include "worker/map/pack_buffer.h"

namespace mr::worker {

// Virtual calls are affordable here, because each takes a whole window of records.
class Collection {
 public:
  virtual ~Collection() = default;
  virtual Attempted<void> Consume(std::string_view frames) = 0;
  virtual Attempted<void> Consume(std::string_view input, std::span<const mr_input_key> keys) = 0;
  virtual bool prefers_keys() const = 0;
  virtual Attempted<wire::MapResult> Finish() = 0;
};

namespace {

template <Collector C>
class CollectionIn final : public Collection {
 public:
  CollectionIn(AttemptContext& context, UserJob& job, CombineMode mode, const FoldSpec& fold,
               uint64_t budget, Partitioner& partitioner)
      : counters_(context.counters),
        collector_(MakeCollector(budget, fold, partitioner, context.kept_memory)),
        output_(context, job, mode, fold, collector_) {}

  Attempted<void> Consume(std::string_view frames) override {
    return collector_.Consume(frames, spill_);
  }
  Attempted<void> Consume(std::string_view input, std::span<const mr_input_key> keys) override {
    if constexpr (KeyCollector<C>) return collector_.Consume(input, keys, spill_);
    LOG(FATAL) << "this collector takes only frames";
  }
  bool prefers_keys() const override {
    if constexpr (KeyCollector<C>) return collector_.prefers_keys();
    return false;
  }
  Attempted<wire::MapResult> Finish() override {
    if constexpr (std::is_same_v<C, ListBuffer>) {
      if (auto flushed = collector_.Flush(spill_); !flushed)
        return tl::unexpected(std::move(flushed).error());
    }
    counters_["mr.map_output_records"] += static_cast<int64_t>(collector_.stats().records);
    counters_["mr.map_output_bytes"] += static_cast<int64_t>(collector_.stats().bytes);
    auto result = output_.Finish();
    if (output_.combiner_off()) ++counters_["mr.combiner_off"];
    if (std::is_base_of_v<PackBuffer, C>) ++counters_["mr.packed_maps"];
    return result;
  }

 private:
  C MakeCollector(uint64_t budget, const FoldSpec& fold, Partitioner& partitioner, Arena* kept) {
    if constexpr (std::is_same_v<C, FoldCollector>) {
      const CombineBlock combine = [this](std::string_view key, std::string_view block) {
        return output_.combiner().Shorten(key, block);
      };
      return C(budget, fold, combine, partitioner, kept);
    } else {
      return C(budget, partitioner, kept);
    }
  }

  wire::Counters& counters_;
  C collector_;
  MapOutput<C> output_;
  const Spill spill_ = [this] { return output_.Spill(); };
};

CombineMode CombineModeOf(const wire::ShuffleConfig& shuffle, const mr_job_def& def) {
  if (!shuffle.combine) return CombineMode::kNone;
  if (FoldSpec::Of(def).kind != MR_FOLD_NONE) return CombineMode::kFold;
  return def.combine != nullptr ? CombineMode::kUser : CombineMode::kNone;
}

}  // namespace

Collecting::Collecting(AttemptContext& context, UserJob& job, const wire::MapWork& work,
                       uint64_t budget_bytes)
    : context_(context),
      job_(job),
      budget_(budget_bytes),
      fold_(FoldSpec::Of(job.def())),
      mode_(CombineModeOf(context.assignment.config.shuffle, job.def())),
      partitioner_(job, context.assignment.config.shuffle.reducers,
                   context.assignment.config.plan.range_bounds),
      choice_(context.assignment, work, job, mode_) {
  if (const auto layout = choice_.known()) CHECK(Begin(*layout)) << "nothing is kept";
}

Collecting::~Collecting() = default;

bool Collecting::lets_plugin_fold() const {
  const uint32_t flag = mode_ == CombineMode::kUser ? MR_JOB_FOLDS : MR_JOB_MAP_FOLDS;
  return mode_ != CombineMode::kNone && (job_.def().flags & flag) != 0;
}

uint64_t Collecting::plugin_fold_bytes() const {
  // The larger a table is, the more of its accesses miss the processor's caches.
  constexpr uint64_t kBytesMax = 64u << 20;
  return lets_plugin_fold() ? std::min(budget_ / 4, kBytesMax) : 0;
}

void Collecting::OfferFolding(mr_sink& sink) {
  sink.may_fold = plugin_fold_bytes();
  Arena* const memory = context_.fold_memory;
  if (memory == nullptr) return;
  try {
    *memory = Arena::Reuse(memory, sink.may_fold, sink.may_fold + 1);
  } catch (const std::bad_alloc&) {
    return;  // the plugin can do without
  }
  sink.fold_memory = memory->data();
}

// Creates the collector, and gives it the windows that were kept for the choice.
Attempted<void> Collecting::Begin(RunLayout layout) {
  DCHECK(collection_ == nullptr) << "the records of the first collector would be lost";
  const auto collect_in = [this]<class C>(std::type_identity<C>, uint64_t budget) {
    collection_ = std::make_unique<CollectionIn<C>>(context_, job_, mode_, fold_,
                                                    budget - plugin_fold_bytes(), partitioner_);
  };
  if (layout == RunLayout::kPackedLists) {
    collect_in(std::type_identity<ListBuffer>(), budget_);
  } else if (layout == RunLayout::kPacked) {
    const uint64_t table =
        mode_ == CombineMode::kFold
            ? BucketTable::ShareOf(
                  MapMemory::Of(context_.assignment.config.limits.task_memory_bytes)
                      .collector_bytes)
            : 0;
    collect_in(std::type_identity<PackBuffer>(), budget_ - std::min(budget_, table));
  } else if (mode_ == CombineMode::kFold || lets_plugin_fold()) {
    collect_in(std::type_identity<FoldCollector>(), budget_);
  } else {
    collect_in(std::type_identity<EmitBuffer>(), budget_);
  }
  return choice_.Replay([this](std::string_view frames) { return collection_->Consume(frames); });
}

Attempted<void> Collecting::Consume(std::string_view frames) {
  if (!collection_) {
    if (choice_.Keep(frames)) return Succeeded();
    if (auto begun = Begin(choice_.Decide(frames)); !begun) return begun;
  }
  return collection_->Consume(frames);
}

Attempted<void> Collecting::Consume(std::string_view input, std::span<const mr_input_key> keys) {
  DCHECK(collection_ != nullptr) << "keys are offered only after the collector is chosen";
  return collection_->Consume(input, keys);
}

bool Collecting::prefers_keys() const { return collection_ && collection_->prefers_keys(); }

Attempted<wire::MapResult> Collecting::Finish() {
  if (!collection_) {
    if (auto begun = Begin(choice_.Decide({})); !begun)
      return tl::unexpected(std::move(begun).error());
  }
  return collection_->Finish();
}

}  // namespace mr::worker
