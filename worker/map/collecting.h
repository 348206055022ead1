// Takes what a map emits, gives it to the collector that suits it, and writes the map's output.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "worker/map/packing_choice.h"
#include "worker/map/partitioner.h"

namespace mr::worker {

// A collector with its MapOutput.
class Collection;

// One thread.
class Collecting {
 public:
  // `context` and `job` must outlive it.
  Collecting(AttemptContext& context, UserJob& job, const wire::MapWork& work,
             uint64_t budget_bytes);
  ~Collecting();
  Collecting(const Collecting&) = delete;
  Collecting& operator=(const Collecting&) = delete;

  // `frames` must be readable 16 bytes past its end.
  Attempted<void> Consume(std::string_view frames);
  // Only after prefers_keys() was true. See KeyCollector.
  Attempted<void> Consume(std::string_view input, std::span<const mr_input_key> keys);
  bool prefers_keys() const;
  // Sets mr_sink.may_fold, which is a part of the budget, and mr_sink.fold_memory.
  void OfferFolding(mr_sink& sink);
  // Writes the run file, and counts the records.
  Attempted<wire::MapResult> Finish();

 private:
  bool lets_plugin_fold() const;
  uint64_t plugin_fold_bytes() const;
  Attempted<void> Begin(RunLayout layout);

  AttemptContext& context_;
  UserJob& job_;
  const uint64_t budget_;
  const FoldSpec fold_;
  const CombineMode mode_;
  Partitioner partitioner_;
  PackingChoice choice_;
  std::unique_ptr<Collection> collection_;  // null until the choice is made
};

}  // namespace mr::worker
