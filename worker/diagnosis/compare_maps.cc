#include "worker/diagnosis/compare_maps.h"

#include <limits>
#include <memory>
#include <new>
#include <utility>

#include "common/wire/codec.h"
#include "worker/process/limits.h"
#include "worker/process/tool_process.h"
#include "worker/run/run_difference.h"
#include "worker/run/segment_cursor.h"
#include "worker/shuffle/segment_fetcher.h"

namespace mr::worker {
namespace {

// One segment of wire::kMaxComparedBytes, the examples of run_difference.cc, and the network.
constexpr uint64_t kMemoryMax = 512u << 20;

// An empty segment if the map has emitted nothing for the partition.
Result<Segment> Fetch(Env& env, const wire::TaskHello& worker, const wire::MapComparison& question,
                      const wire::MapOutput& output, uint32_t partition) {
  if (output.endpoint.empty())
    return Fail(ErrorCode::kUnavailable, "the worker that had the map output has left");
  wire::Assignment assignment;
  assignment.job_key = question.job_key;
  const auto black_box = std::make_unique<BlackBox>();
  AttemptContext context{assignment, env, *black_box, "", "", "", {}, nullptr, nullptr};
  FetchOptions options;
  options.own_endpoint = worker.own_endpoint;
  options.own_output_dirs = worker.map_output_dirs;
  // There is no scratch directory. The memory of this process is limited as a whole.
  options.memory_bytes = std::numeric_limits<uint64_t>::max();
  wire::ReduceWork work;
  work.partition = partition;
  // Without its copy: this process has the worker's account, which must not open a user's files.
  work.sources = {wire::MapOutput{output.attempt, output.worker, output.endpoint}};
  auto segments = FetchSegments(context, work, options);
  if (!segments) return Fail(ErrorCode::kUnavailable, std::move(segments.error().message));
  return segments->empty() ? Segment() : std::move(segments->front());
}

// Returns nothing if the worker has closed the link.
template <class Message>
Result<std::optional<Message>> ReceiveOrder(FrameSocket& link) {
  MR_ASSIGN_OR_RETURN(std::optional<wire::ToTask> message, ReceiveFromWorker(link));
  if (!message) return std::nullopt;
  if (auto* order = std::get_if<Message>(&*message)) return std::move(*order);
  return Fail(ErrorCode::kInvalidArgument, "the worker sent something other than a comparison");
}

}  // namespace

Result<std::optional<wire::RecordDifference>> CompareMaps(Env& env, const wire::TaskHello& worker,
                                                          const wire::MapComparison& question) {
  const RecordTypes types{question.key_type, question.value_type};
  for (uint32_t i = 0; i < question.partition_count; ++i) {
    const uint32_t partition = question.partition + i;
    MR_ASSIGN_OR_RETURN(const Segment before,
                        Fetch(env, worker, question, question.before, partition));
    MR_ASSIGN_OR_RETURN(const Segment now, Fetch(env, worker, question, question.now, partition));
    MR_ASSIGN_OR_RETURN(
        std::optional<wire::RecordDifference> found,
        FindDifference(env, SegmentInput::From(before), SegmentInput::From(now), types));
    if (!found) continue;
    found->partition = partition;
    return found;
  }
  return std::nullopt;
}

Status ServeComparison(Env& env, FrameSocket& link) {
  LimitMemory(kMemoryMax);
  MR_ASSIGN_OR_RETURN(const auto worker, ReceiveOrder<wire::TaskHello>(link));
  MR_ASSIGN_OR_RETURN(const auto question, ReceiveOrder<wire::MapComparison>(link));
  if (!worker || !question) return {};
  try {
    MR_ASSIGN_OR_RETURN(auto difference, CompareMaps(env, *worker, *question));
    return link.Send(wire::Encode(
        wire::FromTaskMessage{wire::ComparedMaps{question->now.attempt, std::move(difference)}}));
  } catch (const std::bad_alloc&) {
    return Fail(ErrorCode::kUnavailable, "the map outputs need too much memory");
  }
}

wire::ComparedMaps AskForComparison(const std::string& program, const wire::TaskHello& worker,
                                    const wire::MapComparison& question,
                                    std::function<bool()> stopped) {
  wire::ComparedMaps compared{question.now.attempt, std::nullopt};
  CallTool({program, "compare", {{worker}, {question}}, kComparisonTime, std::move(stopped)},
           [&](wire::FromTaskMessage message) {
             if (auto* answer = std::get_if<wire::ComparedMaps>(&message.body))
               compared.difference = std::move(answer->difference);
             return false;
           });
  return compared;
}

}  // namespace mr::worker
