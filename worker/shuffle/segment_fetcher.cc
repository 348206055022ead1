#include "worker/shuffle/segment_fetcher.h"

#include <poll.h>

#include <algorithm>
#include <deque>
#include <map>
#include <optional>

#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/io/wait_meter.h"
#include "worker/shuffle/fetch_route.h"
#include "worker/shuffle/run_files.h"

namespace mr::worker {
namespace {

// How often to check deadlines and silent servers.
constexpr int kTickMs = 100;

// A source on this worker is not copied: the segment is a range of its run file.
Attempted<void> TakeLocal(AttemptContext& context, uint32_t partition, const FetchOptions& options,
                          FetchedSource& source) {
  const auto run = OpenRunFile(context.env, options.own_output_dirs, source.attempt);
  if (!run) return tl::unexpected(FetchFailure(source, run.error().code, run.error().text));
  const auto extent = ExtentOf(*run, partition);
  if (!extent)
    return tl::unexpected(FetchFailure(source, extent.error().code, extent.error().text));
  source.segment.path = run->file->path();
  source.segment.offset = extent->offset;
  source.segment.bytes = extent->bytes;
  context.black_box.shuffle_bytes_done.fetch_add(extent->bytes, std::memory_order_relaxed);
  context.black_box.Beat();
  source.fetched = true;
  return {};
}

// Fetches all known map outputs, then waits for updates about more, until it has the output of
// every map. Updates are read after each round of fetching, even a failed one: the output that
// could not be fetched may have been lost and rebuilt on another worker.
class Fetch {
 public:
  Fetch(AttemptContext& context, const wire::ReduceWork& work, const FetchOptions& options)
      : context_(context),
        partition_(work.partition),
        options_(options),
        budget_(options.memory_bytes) {
    for (const wire::MapOutput& output : work.sources) Learn(output);
    complete_ = work.complete;
  }

  Attempted<std::vector<Segment>> Run() {
    for (;;) {
      if (auto fetched = FetchKnown(); !fetched) {
        const AttemptId failed = fetched.error().failed_source.value_or(AttemptId{});
        if (auto heard = Hear({}); !heard) return tl::unexpected(std::move(heard.error()));
        if (IsWanted(failed) || failed == AttemptId{})
          return tl::unexpected(std::move(fetched.error()));
        continue;
      }
      if (complete_) break;
      if (auto heard = WaitForMaps(); !heard) return tl::unexpected(std::move(heard.error()));
      context_.black_box.Beat();  // waiting for maps is not a stall
    }
    if (context_.sources_fetched) {
      if (const Status told = context_.sources_fetched(); !told)
        return tl::unexpected(FailureOf(told.error()));
    }
    std::vector<Segment> segments;
    for (auto& [map, source] : sources_) {
      DCHECK(source.fetched) << ToString(source.attempt) << " is missing, and the reduce begins";
      if (source.segment.bytes > 0) segments.push_back(std::move(source.segment));
    }
    return segments;
  }

 private:
  using Sources = std::vector<FetchedSource*>;

  void Learn(const wire::MapOutput& output) {
    FetchedSource& source = sources_[output.attempt.task.index];
    if (source.fetched) return;  // the outputs of all attempts of a map are equivalent
    source.attempt = output.attempt;
    source.endpoint = output.endpoint;
    source.segment.source = output.attempt;
  }

  bool IsWanted(const AttemptId& attempt) const {
    const auto found = sources_.find(attempt.task.index);
    return found != sources_.end() && found->second.attempt == attempt;
  }

  // Handles all pending updates. Waits up to `wait` for the first.
  Attempted<void> Hear(Duration wait) {
    if (!context_.next_sources) {
      if (complete_) return {};
      return tl::unexpected(FailureOf(Error{
          ErrorCode::kInternal, "this reduce gets no updates on the maps that it waits for"}));
    }
    for (;; wait = {}) {
      const auto update = context_.next_sources(wait);
      if (!update) return tl::unexpected(FailureOf(update.error()));
      if (!*update) return {};
      for (const uint32_t map : (*update)->gone) {
        const auto found = sources_.find(map);
        if (found != sources_.end() && !found->second.fetched) sources_.erase(found);
      }
      for (const wire::MapOutput& output : (*update)->sources) Learn(output);
      complete_ = (*update)->complete;
    }
  }

  Attempted<void> WaitForMaps() {
    const StageScope waiting(context_.stages, wire::Stage::kWait);
    return Hear(std::chrono::milliseconds(kTickMs));
  }

  Attempted<void> FetchKnown() {
    std::map<std::string, Sources> remote;
    // Take the local outputs before connecting anywhere, so that a missing one is noticed at once.
    for (auto& [map, source] : sources_) {
      if (source.fetched) continue;
      if (source.endpoint != options_.own_endpoint) {
        remote[source.endpoint].push_back(&source);
      } else if (auto taken = TakeLocal(context_, partition_, options_, source); !taken) {
        return taken;
      }
    }
    if (remote.empty()) return {};
    auto fetched =
        FetchRemote(std::deque<std::pair<std::string, Sources>>(remote.begin(), remote.end()));
    if (!fetched) {
      for (auto& [endpoint, sources] : remote) {
        for (FetchedSource* source : sources) Forget(*source);
      }
    }
    return fetched;
  }

  // Discards the bytes that arrived before the round failed.
  void Forget(FetchedSource& source) {
    if (source.fetched) return;
    context_.black_box.shuffle_bytes_done.fetch_sub(source.received, std::memory_order_relaxed);
    source.segment = {};
    source.segment.source = source.attempt;
    source.begun = false;
    source.received = 0;
  }

  struct Active {
    Sources sources;
    std::unique_ptr<FetchRoute> route;
  };

  Attempted<void> FetchRemote(std::deque<std::pair<std::string, Sources>> waiting) {
    // Each reduce begins with a different server, so that they do not all start with the same one.
    std::rotate(waiting.begin(),
                waiting.begin() + static_cast<std::ptrdiff_t>(partition_ % waiting.size()),
                waiting.end());
    std::vector<Active> active;
    while (!active.empty() || !waiting.empty()) {
      while (!waiting.empty() && active.size() < std::max(1u, options_.parallel)) {
        SegmentStore store(context_.env, budget_,
                           JoinPath(context_.scratch_dir, StrCat("fetch-", next_file_++, ".seg")));
        const Sources& sources = waiting.front().second;
        auto route = FetchRoute::Open(context_, options_, partition_, sources, std::move(store));
        if (!route) return tl::unexpected(std::move(route.error()));
        active.push_back({sources, std::move(*route)});
        waiting.pop_front();
      }
      if (auto stepped = StepAll(active); !stepped) return stepped;
      const bool may_start_another = active.size() < options_.parallel && !waiting.empty();
      if (!active.empty() && !may_start_another) Wait(active);
    }
    return {};
  }

  static Attempted<void> StepAll(std::vector<Active>& active) {
    for (size_t i = 0; i < active.size();) {
      auto stepped = active[i].route->Step(SystemClock().Read().mono);
      if (!stepped) return tl::unexpected(std::move(stepped.error()));
      if (!*stepped) {
        ++i;
        continue;
      }
      for (FetchedSource* source : active[i].sources) source->fetched = true;
      active.erase(active.begin() + static_cast<std::ptrdiff_t>(i));
    }
    return {};
  }

  // Until a route can move on, or it is time to look at the deadlines.
  static void Wait(const std::vector<Active>& active) {
    std::vector<pollfd> polls;
    for (const Active& each : active) {
      if (each.route->is_busy()) return;
      polls.push_back({each.route->descriptor(), each.route->events(), 0});
    }
    const WaitScope waiting(WaitKind::kShuffle);
    // A signal ends the wait early, which does no harm.
    ::poll(polls.data(), polls.size(), kTickMs);
  }

  AttemptContext& context_;
  const uint32_t partition_;
  const FetchOptions& options_;
  MemoryBudget budget_;
  std::map<uint32_t, FetchedSource> sources_;  // by map; elements have stable addresses
  bool complete_ = false;                      // all maps are done
  int next_file_ = 0;
};

}  // namespace

Attempted<std::vector<Segment>> FetchSegments(AttemptContext& context, const wire::ReduceWork& work,
                                              const FetchOptions& options) {
  return Fetch(context, work, options).Run();
}

}  // namespace mr::worker
