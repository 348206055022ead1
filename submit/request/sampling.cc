#include "submit/request/sampling.h"

#include <algorithm>

#include "common/base/limits.h"
#include "common/base/random.h"
#include "common/base/strings.h"
#include "common/options/input_format.h"
#include "common/wire/codec.h"
#include "common/wire/tables.h"
#include "submit/errors/error_codes.h"
#include "submit/errors/exit_codes.h"
#include "submit/local/child_process.h"

namespace mr::submit {
namespace {

constexpr size_t kSampleSplits = 64;
constexpr uint64_t kSampleBytes = 64u << 10;
// In Parquet, the splits only say how many rows each file gives, and a small file may have many.
constexpr uint64_t kParquetSampleBytes = 64;
constexpr size_t kCompressedFilesMax = 4;
constexpr std::chrono::seconds kSampleTimeout{120};

int HexDigit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  return -1;
}

Result<std::vector<std::string>> ReadHexLines(std::string_view text) {
  std::vector<std::string> keys;
  for (const std::string_view line : Split(text, '\n')) {
    const std::string_view hex = Trim(line);
    if (hex.empty()) continue;
    std::string key;
    for (size_t i = 0; i + 1 < hex.size(); i += 2) {
      const int high = HexDigit(hex[i]), low = HexDigit(hex[i + 1]);
      if (high < 0 || low < 0) {
        return Fail(ErrorCode::kInternal,
                    "mrtask sample printed something that is not hexadecimal");
      }
      key.push_back(static_cast<char>(high * 16 + low));
    }
    keys.push_back(std::move(key));
  }
  return keys;
}

// Why mrtask could not take a sample: user code "crashed with signal 11".
std::string HowItEnded(const CapturedRun& ran) {
  if (ran.exit_code > 128) return StrCat("crashed with signal ", ran.exit_code - 128);
  if (ran.exit_code != kExitFailed) return StrCat("exited with code ", ran.exit_code);
  return StrCat("failed (", Printable(Split(Trim(ran.err), '\n').back()), ")");
}

// Whether the file is known to be compressed. One that was not inspected (kAuto) may be, so it is
// sampled from its beginning.
bool IsCompressed(const wire::InputFile& file) {
  return file.compression != wire::Compression::kNone &&
         file.compression != wire::Compression::kAuto;
}

}  // namespace

std::vector<wire::Split> SampleSplits(const wire::JobSpec& spec, size_t count,
                                      uint64_t bytes_each) {
  std::vector<wire::Split> splits;
  uint64_t plain_bytes = 0;
  size_t compressed = 0;
  for (const wire::InputFile& file : spec.inputs) {
    if (!IsCompressed(file))
      plain_bytes += file.size_bytes;
    else if (compressed++ < kCompressedFilesMax)
      splits.push_back({file, 0, file.size_bytes});
  }
  if (plain_bytes == 0) return splits;
  const uint64_t record = std::max<uint64_t>(spec.config.record_bytes, 1);
  const uint64_t stride = std::max<uint64_t>(plain_bytes / count, bytes_each);
  uint64_t base = 0;  // offset of the file in all plain bytes
  // The job's seed determines the positions: they are the same for one job, but vary between jobs.
  uint64_t next =
      Random(spec.config.seed).Below(stride - std::min(stride, bytes_each) + 1) / record * record;
  for (const wire::InputFile& file : spec.inputs) {
    if (IsCompressed(file)) continue;
    // No task would confirm a guess of where a CSV row begins.
    const bool uncut = !CanBeCut(spec.config, file) || wire::IsCsvTable(spec.config, file.path) ||
                       FormatRow(spec.config.input_format).cuts == InputFormatRow::Cuts::kGuessed;
    if (uncut && next < base + file.size_bytes) {
      splits.push_back({file, 0, file.size_bytes});
      next = std::max(next + stride, base + file.size_bytes);
    }
    for (; next < base + file.size_bytes; next += stride) {
      const uint64_t begin = (next - base) / record * record;
      splits.push_back({file, begin, std::min(begin + bytes_each, file.size_bytes)});
    }
    base += file.size_bytes;
  }
  return splits;
}

std::vector<std::string> QuantileBounds(const std::vector<std::string>& sorted_keys,
                                        uint32_t reducers) {
  std::vector<std::string> bounds;
  if (sorted_keys.empty()) {
    // The sample is empty: one partition gets all keys.
    return std::vector<std::string>(reducers > 0 ? reducers - 1 : 0);
  }
  // Each step divides the remaining keys evenly among the remaining partitions, so a key that fills
  // a whole partition does not shrink the others. Cuts lie between different keys, at the nearer
  // end of a series of equal ones.
  const auto end = sorted_keys.end();
  auto done = sorted_keys.begin();
  for (uint32_t left = reducers; left > 1; --left) {
    const auto even = done == end ? done : done + (end - done) / left;
    auto cut = even;
    if (even != end) {
      const auto [first, last] = std::equal_range(done, end, *even);
      cut = first == done || last - even < even - first ? last : first;
    }
    bounds.push_back(cut == end ? sorted_keys.back() : *cut);
    done = cut;
  }
  return bounds;
}

Result<std::string> SetRangeBounds(Env& env, const std::string& plugin_path,
                                   const std::string& temporary_directory, wire::JobSpec& spec) {
  MR_ASSIGN_OR_RETURN(const std::string program, SiblingProgram("mrtask"));
  wire::RunAttempt run;
  run.assignment.attempt = AttemptId{TaskId{JobId{1}, Phase::kMap, 0}, 0, 1};
  run.assignment.map_count = 1;
  run.assignment.config = spec.config;
  const bool is_parquet = wire::ReadsTables(spec.config) &&
                          std::ranges::all_of(spec.inputs, [](const wire::InputFile& file) {
                            return file.path.ends_with(".parquet");
                          });
  run.assignment.work = wire::MapWork{
      SampleSplits(spec, kSampleSplits, is_parquet ? kParquetSampleBytes : kSampleBytes)};
  const std::string path = JoinPath(temporary_directory, "sample.spec");
  MR_RETURN_IF_ERROR(WriteFileAtomically(env, path, wire::Encode(wire::ToTaskMessage{run})));
  constexpr size_t kMaxHexBytes = 2 * kMaxSampledKeyBytes + kMaxSampledKeys;  // one line per key
  const Result<CapturedRun> ran = RunCaptured(
      {program, "sample", plugin_path, "--name", spec.config.plugin_name, "--spec", path},
      kSampleTimeout, kMaxHexBytes);
  if (!ran && ran.error().code == ErrorCode::kTimeout) {
    return Refuse(
        kCodePlugin, ErrorCode::kInvalidArgument,
        StrCat("cannot sample the keys of ", spec.config.job_name, " for its total order within ",
               kSampleTimeout.count(), " s: does map() of ", spec.config.plugin_name, " hang?"));
  }
  if (!ran) return Fail(ran.error());
  if (ran->exit_code == kExitRefused && !Trim(ran->err).empty()) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("cannot sample the keys of ", spec.config.job_name,
                       " for its total order: ", Trim(ran->err)));
  }
  const bool sampled = ran->exit_code == 0;
  MR_ASSIGN_OR_RETURN(std::vector<std::string> keys, ReadHexLines(sampled ? ran->out : ""));
  std::sort(keys.begin(), keys.end());
  spec.config.range_bounds = QuantileBounds(keys, spec.config.reducers);
  return sampled ? std::string()
                 : StrCat(spec.config.job_name, " ", HowItEnded(*ran),
                          " while its keys were sampled, so one part will get all records");
}

}  // namespace mr::submit
