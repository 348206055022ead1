#include "worker/task/tools/sample.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <span>
#include <variant>

#include "common/base/strings.h"
#include "common/wire/tables.h"
#include "worker/input/file_input.h"
#include "worker/input/row_reader.h"
#include "worker/input/side_reader.h"
#include "worker/input/table_reader.h"
#include "worker/userjob/user_job.h"
#include "worker/userjob/window_sink.h"

namespace mr::worker {
namespace {

// Keeps every stride-th key; the stride doubles whenever a limit is reached.
class KeySample {
 public:
  explicit KeySample(const SampleLimits& limits) : limits_(limits) {}

  void Add(std::string_view key) {
    if (seen_++ % stride_ != 0) return;
    keys_.emplace_back(key);
    bytes_ += key.size();
    while (keys_.size() > 1 && (keys_.size() > limits_.keys_max || bytes_ > limits_.key_bytes_max))
      Halve();
  }

  std::vector<std::string> TakeSorted() {
    std::sort(keys_.begin(), keys_.end());
    return std::move(keys_);
  }

 private:
  void Halve() {
    bytes_ = 0;
    for (size_t i = 0; 2 * i < keys_.size(); ++i) {
      if (i > 0) keys_[i] = std::move(keys_[2 * i]);
      bytes_ += keys_[i].size();
    }
    keys_.resize((keys_.size() + 1) / 2);
    stride_ *= 2;
  }

  SampleLimits limits_;
  std::vector<std::string> keys_;
  size_t bytes_ = 0;
  uint64_t seen_ = 0;
  uint64_t stride_ = 1;
};

// Returns false if the frames are torn.
bool AddFrames(std::string_view frames, KeySample& sample) {
  while (!frames.empty()) {
    uint32_t sizes[2];
    if (frames.size() < sizeof sizes) return false;
    std::memcpy(sizes, frames.data(), sizeof sizes);
    frames.remove_prefix(sizeof sizes);
    if (uint64_t{sizes[0]} + sizes[1] > frames.size()) return false;
    sample.Add(frames.substr(0, sizes[0]));
    frames.remove_prefix(size_t{sizes[0]} + sizes[1]);
  }
  return true;
}

// Continues after a record at which user code fails. `rows`: the same records, if they are rows.
Attempted<void> MapBatch(UserJob& job, WindowSink& sink, mr_records records, ArrowArray rows,
                         std::optional<wire::Failure>& first_failure) {
  if (records.schema != nullptr) records.batch = &rows;
  while (records.count > 0) {
    auto mapped = job.Map(records, sink.abi());
    if (sink.failure()) return tl::unexpected(*sink.failure());
    if (mapped) break;
    const wire::Failure& failure = mapped.error();
    const uint64_t done = failure.record_no - records.first_no + 1;
    const bool continues = failure.at_record && done < records.count;
    if (!first_failure) first_failure = failure;
    if (!continues) break;
    const mr_bytes* rest = records.records + done;
    records.first_offset += static_cast<uint64_t>(rest->data - records.records->data);
    records.first_no += done;
    records.count -= static_cast<uint32_t>(done);
    records.records = rest;
    rows = SliceOfRows(rows, done, records.count);
  }
  return {};
}

// User code reads the file itself, in one call.
Attempted<void> SampleFile(UserJob& job, WindowSink& sink, AttemptContext& context,
                           const wire::Split& split, std::optional<wire::Failure>& first_failure) {
  const auto file = FileInput::Open(context, split);
  if (!file) return tl::unexpected(FailureOf(file.error()));
  mr_records records{};
  records.size = sizeof records;
  records.input_name = {split.file.path.data(), split.file.path.size()};
  records.input_tag = {split.file.tag.data(), split.file.tag.size()};
  records.file = &(*file)->abi();
  auto mapped = job.Map(records, sink.abi());
  if (sink.failure()) return tl::unexpected(*sink.failure());
  if (const Status read = (*file)->Check(split.file); !read)
    return tl::unexpected(FailureOf(read.error()));
  if (!mapped && !first_failure) first_failure = std::move(mapped).error();
  return {};
}

// Which records of a split are mapped.
struct SampledSplit {
  wire::Split split;
  uint64_t records_max = 0;
  uint64_t stride = 1;             // every stride-th record
  uint64_t last_row = UINT64_MAX;  // Parquet: no batch is read that begins behind it
};

// Parquet can be entered only at a row group, and its rows are often sorted, so the first rows of
// the splits would be a poor sample. Takes as many rows as `splits` splits would give, spread over
// row groups of the whole file and over as much of each as can be read quickly.
void SpreadOverRowGroups(const wire::InputFile& file, std::span<const table::RowGroup> groups,
                         uint64_t splits, const SampleLimits& limits,
                         std::vector<SampledSplit>& sampled) {
  const auto add = [&](const table::RowGroup& group, uint64_t end, uint64_t share) {
    uint64_t rows = std::min(group.rows, share * limits.parquet_rows_per_split);
    if (const uint64_t bytes = share * limits.parquet_bytes_per_split; group.stored_bytes > bytes)
      rows = std::min(rows, group.rows / (group.stored_bytes / bytes));
    const uint64_t records = share * limits.records_per_split;
    const uint64_t stride = std::max<uint64_t>((rows + records - 1) / records, 1);
    sampled.push_back({{file, group.first_byte, end},
                       records,
                       stride,
                       group.first_row + std::max<uint64_t>(rows, 1)});
  };
  table::RowGroup all;
  for (const table::RowGroup& group : groups) {
    all.rows += group.rows;
    all.stored_bytes += group.stored_bytes;
  }
  if (all.rows <= splits * limits.parquet_rows_per_split &&
      all.stored_bytes <= splits * limits.parquet_bytes_per_split)
    return add(all, file.size_bytes, splits);
  // Row groups differ in size, so each split stands for an equal number of rows.
  uint64_t done = 0;
  for (const table::RowGroup& group : groups) {
    const uint64_t before = done;
    while (done < splits && all.rows / (2 * splits) * (2 * done + 1) < group.first_row + group.rows)
      ++done;
    if (done > before) add(group, group.first_byte + 1, done - before);
  }
}

Result<std::vector<SampledSplit>> PlanSample(Env& env, const wire::JobConfig& config,
                                             const std::vector<wire::Split>& splits,
                                             const SampleLimits& limits) {
  std::vector<SampledSplit> sampled;
  for (auto first = splits.begin(); first != splits.end();) {
    const wire::InputFile& file = first->file;
    const auto end = std::find_if(first, splits.end(),
                                  [&](const wire::Split& split) { return split.file != file; });
    std::unique_ptr<TableReader> reader;
    if (wire::ReadsTables(config)) {
      MR_ASSIGN_OR_RETURN(reader, TableReader::Open(env, *first, config));
    }
    if (reader != nullptr && reader->parquet() != nullptr) {
      SpreadOverRowGroups(file, reader->parquet()->row_groups(), static_cast<uint64_t>(end - first),
                          limits, sampled);
    } else if (reader != nullptr && reader->format() == table::FileFormat::kWarc) {
      sampled.push_back({{file, 0, file.size_bytes},
                         static_cast<uint64_t>(end - first) * limits.records_per_split});
    } else {
      for (; first != end; ++first) sampled.push_back({*first, limits.records_per_split});
    }
    first = end;
  }
  return sampled;
}

Attempted<void> SampleSplit(UserJob& job, WindowSink& sink, AttemptContext& context,
                            const SampledSplit& sampled,
                            std::optional<wire::Failure>& first_failure) {
  const wire::Split& split = sampled.split;
  const wire::JobConfig& config = context.assignment.config;
  if (config.input_format == wire::InputFormat::kFile)
    return SampleFile(job, sink, context, split, first_failure);
  mr_records records{};
  records.size = sizeof records;
  records.input_name = {split.file.path.data(), split.file.path.size()};
  records.input_tag = {split.file.tag.data(), split.file.tag.size()};
  auto reader = OpenForJob(context.env, split, config, job.def(), records);
  if (!reader) return tl::unexpected(FailureOf(reader.error()));
  // A block has many rows.
  const uint64_t stride = config.input_format == wire::InputFormat::kBlocks ? 1 : sampled.stride;
  uint64_t taken = 0;
  RecordReader::Batch batch;
  for (uint64_t seen = 0; taken < sampled.records_max; seen += batch.records->size()) {
    auto more = (*reader)->Next(batch);
    if (!more) return tl::unexpected(FailureOf(more.error()));
    if (!*more || batch.first_row > sampled.last_row) break;
    if (!batch.why_bad.empty()) continue;
    const size_t size = batch.records->size();
    for (size_t i = (stride - seen % stride) % stride; i < size && taken < sampled.records_max;) {
      const uint64_t count = stride > 1 ? 1 : std::min<uint64_t>(size, sampled.records_max - taken);
      records.count = static_cast<uint32_t>(count);
      records.records = batch.records->data() + i;
      records.first_no = seen + i;
      records.first_offset = batch.OffsetOf(i);
      auto mapped = MapBatch(job, sink, records, SliceOfRows(batch.rows, i, count), first_failure);
      if (!mapped) return mapped;
      taken += count;
      i += count * stride;
    }
  }
  return {};
}

}  // namespace

Attempted<SampledKeys> SampleKeys(Env& env, const mr_job_def& job,
                                  const wire::Assignment& assignment,
                                  const std::string& scratch_dir, const SampleLimits& limits) {
  const auto* work = std::get_if<wire::MapWork>(&assignment.work);
  if (work == nullptr)
    return tl::unexpected(
        FailureOf(Error{ErrorCode::kInvalidArgument, "the sample's work is not a map"}));
  const auto black_box = std::make_unique<BlackBox>();
  AttemptContext context{assignment, env, *black_box, "sample", scratch_dir,
                         "",         {},  nullptr,    nullptr};
  context.read_side = ReadSideTable;
  KeySample sample(limits);
  WindowSink sink(*black_box, [&](std::string_view frames) -> Attempted<void> {
    if (AddFrames(frames, sample)) return {};
    wire::Failure failure;
    failure.cause = wire::FailureCause::kBadOutput;
    failure.message = "map() left a torn record in its output window";
    return tl::unexpected(std::move(failure));
  });
  auto user_job = UserJob::Create(job, context);
  if (!user_job) return SampledKeys{{}, std::move(user_job).error()};
  std::optional<wire::Failure> failure;
  const auto splits = PlanSample(env, assignment.config, work->splits, limits);
  if (!splits) return tl::unexpected(FailureOf(splits.error()));
  for (const SampledSplit& split : *splits) {
    auto sampled = SampleSplit(**user_job, sink, context, split, failure);
    if (!sampled) return tl::unexpected(std::move(sampled).error());
  }
  auto finished = (*user_job)->Finish(sink.abi());
  if (!finished && !failure) failure = std::move(finished).error();
  if (!sink.Flush()) return tl::unexpected(*sink.failure());
  return SampledKeys{sample.TakeSorted(), std::move(failure)};
}

}  // namespace mr::worker
