#include "submit/request/inputs/input_marks.h"

#include <algorithm>
#include <numeric>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/content.h"
#include "common/base/location.h"
#include "common/base/parallel.h"
#include "common/base/strings.h"
#include "common/codec/file_head.h"
#include "common/io/file_sample.h"
#include "common/io/real_path_cache.h"
#include "common/options/input_format.h"
#include "common/options/sizing.h"
#include "common/store/listed_input.h"
#include "common/wire/tables.h"
#include "submit/errors/error_codes.h"

namespace mr::submit {
namespace {

constexpr size_t kSampledMax = 300;              // each costs a round trip on a network disk
constexpr size_t kUsualHeaderBytes = 16u << 10;  // more is read only if it is needed

// Whether several tasks could read the file if they knew where its data begins. Files of stanzas
// rarely have a header, so it is not worth a search: one task reads them. In a CSV file, the first
// task tells the next one where to begin.
bool NeedsDataBegin(const wire::JobConfig& config, const wire::InputFile& file) {
  if (config.reading.skip_header == 0 || config.splits.per_file || IsReadFromStart(file))
    return false;
  const wire::Format& format = FormatOfFile(config.reading, file.path);
  const bool has_cheap_ends =
      format.cuts != wire::Format::Cuts::kNever && format.cuts != wire::Format::Cuts::kGuessed &&
      format.end != wire::Format::End::kOpaque && format.end != wire::Format::End::kBlankLine &&
      !GroupsLines(config.reading.input_format);
  return has_cheap_ends && file.size_bytes > config.splits.split_bytes &&
         file.compression == wire::Compression::kNone;
}

// Returns the offset of the first record behind the header, or 0 if there is none. Then one task
// reads the file.
Result<uint64_t> FindDataBegin(const ReadableFile& file, uint64_t size,
                               const wire::ReadingConfig& reading) {
  const uint64_t count = reading.skip_header;
  const auto unless_empty = [size](uint64_t begin) { return begin < size ? begin : 0; };
  if (FormatRow(reading.input_format).end == wire::Format::End::kFixedSize)
    return unless_empty(std::min(size / reading.record_bytes, count) * reading.record_bytes);
  const std::string end = RecordEnds(reading).front();
  const auto read = [&](uint64_t bytes) { return ReadStoredHead(file, std::min(size, bytes)); };
  MR_ASSIGN_OR_RETURN(std::string head, read(kUsualHeaderBytes));
  // Parquet has no header to skip, and its first row group follows the four bytes of its mark.
  if (wire::ReadsTables(reading) && BeginsAsParquet(head)) return unless_empty(4);
  size_t begin = 0;
  for (uint64_t i = 0; i < count; ++i) {
    size_t found = head.find(end, begin);
    if (found == std::string::npos && head.size() == kUsualHeaderBytes) {
      MR_ASSIGN_OR_RETURN(head, read(kHeaderBytesMax));
      found = head.find(end, begin);
    }
    if (found == std::string::npos && head.size() == size) return 0;
    if (found == std::string::npos) {
      return Refuse(
          kCodeInputContent, ErrorCode::kInvalidArgument,
          StrCat("--skip-header ", count, ": the first ", Counted(count, "record"), " of ",
                 file.path(), " would take more than ", FormatSize(kHeaderBytesMax)));
    }
    begin = found + end.size();
  }
  return unless_empty(begin);
}

// Calls visit(offset) with the offset after each line end in [begin, end), until it returns false.
Status ForEachLineEnd(const ReadableFile& file, uint64_t begin, uint64_t end, const auto& visit) {
  std::string buffer(std::min<uint64_t>(end - begin, 1u << 20), '\0');
  for (uint64_t offset = begin; offset < end; offset += buffer.size()) {
    MR_ASSIGN_OR_RETURN(const size_t got, file.ReadAt(offset, buffer));
    const std::string_view text(buffer.data(), std::min<uint64_t>(got, end - offset));
    for (size_t at = text.find('\n'); at != text.npos; at = text.find('\n', at + 1)) {
      if (!visit(offset + at + 1)) return {};
    }
  }
  return {};
}

// Cuts a file of lines:N at the first end of a record in each piece of `step` bytes but the first.
Status CutAtRecords(Env& env, const wire::ReadingConfig& reading, uint64_t step,
                    wire::InputFile& file) {
  MR_ASSIGN_OR_RETURN(const auto opened, OpenAsListed(env, file));
  opened->AdviseSequential();
  const auto scan = [&](size_t piece, const auto& visit) {
    return ForEachLineEnd(*opened, piece * step, std::min((piece + 1) * step, file.size_bytes - 1),
                          visit);
  };
  std::vector<uint64_t> lines((file.size_bytes - 1) / step);  // that end in each piece
  MR_RETURN_IF_ERROR(RunInParallel(lines.size(), ProcessorCount(), [&](size_t i, size_t) {
    uint64_t count = 0;
    const Status scanned = scan(i, [&](uint64_t) { return ++count > 0; });
    lines[i] = count;
    return scanned;
  }));
  std::partial_sum(lines.begin(), lines.end(), lines.begin());
  file.cuts.assign(lines.size(), 0);
  MR_RETURN_IF_ERROR(RunInParallel(lines.size(), ProcessorCount(), [&](size_t i, size_t) {
    return scan(i + 1, [&](uint64_t offset) {
      const bool ends_record = ++lines[i] % reading.record_lines == 0;
      if (ends_record && lines[i] / reading.record_lines > reading.skip_header)
        file.cuts[i] = offset;
      return file.cuts[i] == 0;
    });
  }));
  std::erase(file.cuts, uint64_t{0});
  return {};
}

// Counting reads a file once more. That pays only for a local file that would leave slots idle.
Status FindRecordCuts(Env& env, wire::JobSpec& spec, uint64_t slots) {
  const wire::SplitConfig& splits = spec.config.splits;
  if (splits.per_file || spec.inputs.size() >= splits.max_splits) return {};
  uint64_t total = 0;
  for (const wire::InputFile& file : spec.inputs) total += file.size_bytes;
  const uint64_t step = std::max<uint64_t>(splits.split_bytes, total / kLineCutsMax + 1);
  const uint64_t whole_bytes_max =
      std::max<uint64_t>(step, slots > 0 ? total / (2 * slots - 1) : 0);
  for (wire::InputFile& file : spec.inputs) {
    if (file.size_bytes > whole_bytes_max && file.compression == wire::Compression::kNone &&
        IsLocalPath(file.path) && !IsReadFromStart(file))
      MR_RETURN_IF_ERROR(CutAtRecords(env, spec.config.reading, step, file));
  }
  return {};
}

// Keeps the second, fourth, … cut of each file, and returns how many are left.
size_t ThinLineCuts(std::vector<wire::InputFile>& files) {
  size_t left = 0;
  for (wire::InputFile& file : files) {
    for (size_t i = 1; i < file.cuts.size(); i += 2) file.cuts[i / 2] = file.cuts[i];
    file.cuts.resize(file.cuts.size() / 2);
    left += file.cuts.size();
  }
  return left;
}

// Reads the uncompressed files, and notes where each group of split_lines lines begins. Groups are
// doubled as often as necessary to keep the number of tasks within its limits.
Status FindLineCuts(Env& env, wire::JobSpec& spec, uint64_t* task_lines) {
  const wire::JobConfig& config = spec.config;
  const uint32_t record_lines =
      IsLineFormat(config.reading.input_format) ? 1 : config.reading.record_lines;
  if (record_lines == 0 || config.splits.split_lines % record_lines != 0 ||
      config.reading.skip_header > 0) {
    return Fail(ErrorCode::kInvalidArgument,
                "--split-lines needs --input-format lines or blocks, and no --skip-header. With "
                "lines:N, it takes a multiple of N");
  }
  if (spec.inputs.size() >= config.splits.max_splits) return {};
  const size_t most = std::min(kLineCutsMax, config.splits.max_splits - spec.inputs.size());
  uint64_t group = config.splits.split_lines;
  size_t cuts = 0;
  for (wire::InputFile& file : spec.inputs) {
    if (file.compression != wire::Compression::kNone || IsReadFromStart(file) ||
        CapabilitiesOf(file.path).is_generated)
      continue;
    MR_ASSIGN_OR_RETURN(const auto opened, OpenAsListed(env, file));
    opened->AdviseSequential();
    opened->AdviseWillNeed(0, file.size_bytes);
    uint64_t lines = 0;
    MR_RETURN_IF_ERROR(ForEachLineEnd(*opened, 0, file.size_bytes, [&](uint64_t offset) {
      if (++lines % group != 0 || offset == file.size_bytes) return true;
      file.cuts.push_back(offset);
      for (++cuts; cuts > most; group *= 2) cuts = ThinLineCuts(spec.inputs);
      return true;
    }));
  }
  if (task_lines != nullptr) *task_lines = std::max(*task_lines, group);
  return {};
}

// A task reads the members that begin in its split, so any offset will do.
void CutZipArchive(const wire::SplitConfig& splits, wire::InputFile& file) {
  if (file.archive != wire::Archive::kZip || file.is_sequential) return;
  constexpr uint64_t kTasksMax = 1000;  // each one reads the central directory
  const uint64_t step = std::max(splits.split_bytes, file.size_bytes / kTasksMax + 1);
  file.cuts.clear();
  for (uint64_t cut = step; cut < file.size_bytes; cut += step) file.cuts.push_back(cut);
}

}  // namespace

Status MarkInputs(Env& env, wire::JobSpec& spec, const InputProgress& progress, uint32_t slots,
                  uint64_t* task_lines) {
  if (spec.config.splits.split_lines > 0 && !wire::ReadsTables(spec.config.reading))
    MR_RETURN_IF_ERROR(FindLineCuts(env, spec, task_lines));
  else if (spec.config.reading.input_format == wire::InputFormat::kLineGroups)
    MR_RETURN_IF_ERROR(FindRecordCuts(env, spec, slots));
  const wire::JobConfig& config = spec.config;
  std::set<std::string_view> sampled;  // directories
  std::vector<bool> is_sampled(spec.inputs.size());
  std::vector<size_t> marked;
  RealPathCache real_paths;
  size_t linked_samples_left = 1000;
  for (size_t i = 0; i < spec.inputs.size(); ++i) {
    const wire::InputFile& file = spec.inputs[i];
    CutZipArchive(config.splits, spec.inputs[i]);
    // Stores have their own marks.
    const bool is_local = IsLocalPath(file.path);
    const std::string_view parent = std::string_view(file.path).substr(0, file.path.rfind('/'));
    is_sampled[i] = is_local && (config.reading.growing_inputs ||
                                 (sampled.size() < kSampledMax && sampled.insert(parent).second));
    // A time in whole seconds was probably set by a tool, so the link's next target may have it
    // too.
    if (is_local && linked_samples_left > 0 && file.mtime_ns % 1'000'000'000 == 0 &&
        real_paths.Resolve(file.path) != file.path) {
      is_sampled[i] = true;
      --linked_samples_left;
    }
    if (is_sampled[i] || NeedsDataBegin(config, file)) marked.push_back(i);
  }
  const auto mark = [&](size_t index) -> Status {
    wire::InputFile& file = spec.inputs[index];
    MR_ASSIGN_OR_RETURN(const auto opened, OpenAsListed(env, file));
    if (is_sampled[index]) {
      MR_ASSIGN_OR_RETURN(file.sample_hash, SampleHash(*opened, file.size_bytes));
    }
    if (NeedsDataBegin(config, file)) {
      MR_ASSIGN_OR_RETURN(file.data_begin, FindDataBegin(*opened, file.size_bytes, config.reading));
    }
    return {};
  };
  return LookAtInputs(env, spec.inputs, marked, mark, progress);
}

}  // namespace mr::submit
