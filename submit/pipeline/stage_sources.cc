#include "submit/pipeline/stage_sources.h"

#include <algorithm>
#include <unordered_set>

#include "common/base/counter_values.h"
#include "common/base/logging.h"
#include "common/base/strings.h"
#include "common/io/paths.h"
#include "common/output/archive_kind.h"
#include "common/output/labels.h"
#include "common/output/names.h"
#include "common/output/receipt.h"
#include "common/wire/check_job.h"
#include "common/wire/read_request.h"
#include "submit/errors/error_codes.h"
#include "submit/request/inputs/input_receipts.h"
#include "submit/request/inputs/repeated_files.h"
#include "submit/request/job_inputs.h"

namespace mr::submit {
namespace {

constexpr size_t kSideTablePathBytesMax = 100'000;  // must fit in an environment variable

// The inputs from `at` up to the next reference or the next tag. They are expanded together,
// because a marker such as _SUCCESS is skipped only beside its parts. Advances `at`.
std::vector<InputPattern> TakeOwnInputs(const std::vector<StageInput>& inputs, size_t& at) {
  DCHECK(at < inputs.size() && !inputs[at].output) << "the caller's loop would not advance";
  std::vector<InputPattern> patterns;
  const std::string& tag = inputs[at].pattern.tag;
  for (; at < inputs.size() && !inputs[at].output && inputs[at].pattern.tag == tag; ++at)
    patterns.push_back(inputs[at].pattern);
  return patterns;
}

// The text with which "/MEMBER/" begins for every member that `pattern` selects.
std::string FixedMemberPrefix(const std::string& pattern) {
  if (!pattern.starts_with('/')) return "";
  const std::string text = pattern + "/";
  return text.substr(0, std::min({text.find_first_of("*?[\\"), text.find("//"), text.find("/./")}));
}

// Whether two inputs that name one file certainly read different members of it.
bool SelectDifferentMembers(const wire::ReadingConfig& reading, const wire::InputFile& a,
                            const wire::InputFile& b) {
  const auto of_a = MemberPatterns(reading, a.tag), of_b = MemberPatterns(reading, b.tag);
  for (const std::string& one : of_a) {
    for (const std::string& other : of_b) {
      const std::string x = FixedMemberPrefix(one), y = FixedMemberPrefix(other);
      if (x.starts_with(y) || y.starts_with(x)) return false;
    }
  }
  return !of_a.empty() && !of_b.empty();
}

}  // namespace

StageSources::StageSources(Env& env, std::string output_dir, std::vector<std::string> stage_dirs,
                           std::vector<std::string> stage_names, WarningSink warn,
                           bool keeps_dead_links)
    : env_(env),
      output_dir_(std::move(output_dir)),
      stage_names_(std::move(stage_names)),
      warn_(std::move(warn)),
      keeps_dead_links_(keeps_dead_links) {
  for (std::string& directory : stage_dirs) {
    if (IsWithin(directory, output_dir_)) continue;
    if (std::string real = RealPath(directory); real != directory)
      skipped_dirs_.push_back(std::move(real));
    skipped_dirs_.push_back(std::move(directory));
  }
}

void StageSources::SetResult(size_t stage, StoredOutput output) {
  StageResult& result = results_[stage];
  result.batches.resize(1);
  result.batches.front().output = std::move(output);
}

void StageSources::SetResult(size_t stage, const std::vector<Batch>& batches, bool per_file) {
  StageResult& result = results_[stage] = {{}, /*is_incremental=*/true, per_file};
  for (const Batch& batch : batches) {  // without the recipes, which are large
    Batch& kept = result.batches.emplace_back();
    kept.id = batch.id;
    kept.output = batch.output;
    kept.positions = batch.positions;
  }
}

const StoredOutput& StageSources::OutputOf(size_t stage) const {
  return results_.at(stage).batches.front().output;
}

Result<std::vector<wire::InputFile>> StageSources::Expand(const std::vector<InputPattern>& patterns,
                                                          DirectoryFilter* filter,
                                                          wire::Diagnostics& warnings) const {
  MR_ASSIGN_OR_RETURN(
      std::vector<wire::InputFile> files,
      ExpandInputs(env_, patterns, output_dir_, &warnings, {}, filter, keeps_dead_links_));
  std::erase_if(files, [&](const wire::InputFile& file) {
    return std::ranges::any_of(skipped_dirs_, [&](const std::string& directory) {
      return IsWithin(file.path, directory);
    });
  });
  if (files.empty()) {
    return Refuse(kCodeOutputExists, ErrorCode::kInvalidArgument,
                  StrCat("input ", patterns.front().text,
                         " is the output of one of the pipeline's own stages. Refer to it as "
                         "@STAGE, or choose another --work"));
  }
  return files;
}

Result<StageSources::Listing*> StageSources::List(const std::vector<InputPattern>& patterns,
                                                  const StageJob& job) {
  wire::JobConfig config = job.options.config;
  // The patterns have one tag. TableReader::Open() exempts the rows of its files.
  const std::string& tag = patterns.front().tag;
  if (!tag.empty() &&
      std::ranges::count(job.options.params, StrCat(wire::kUnfilteredTagParam, "=", tag)) > 0)
    config.reading.where.clear();
  const wire::ReadingConfig& reading = config.reading;
  std::vector<std::string> key = reading.where;
  if (!key.empty())
    key.insert(key.end(), {reading.csv_null, reading.date_format, StrCat(reading.decimal_comma)});
  for (Listing& listing : lists_) {
    if (listing.patterns == patterns && listing.where == key) return &listing;
  }
  const auto list = [&](DirectoryFilter* filter, wire::Diagnostics& warnings) {
    return Expand(patterns, filter, warnings);
  };
  MR_ASSIGN_OR_RETURN(SelectedInputs selected, SelectInputs(env_, config, list));
  warn_(selected.warnings);
  MR_ASSIGN_OR_RETURN(const wire::Diagnostics of_receipts,
                      CheckInputReceipts(env_, selected.files, config.code));
  warn_(of_receipts);
  return &lists_.emplace_back(
      Listing{patterns, std::move(key), IdentifyFiles(env_, std::move(selected.files)),
              std::move(selected.skipped), std::move(selected.condition_types)});
}

Status StageSources::SelectParts(wire::JobConfig& config, std::vector<RecipeFile>& parts,
                                 SkippedInputs& skipped) const {
  if (config.reading.where.empty()) return {};
  const auto list = [&](DirectoryFilter*,
                        wire::Diagnostics&) -> Result<std::vector<wire::InputFile>> {
    return InputFilesOf(parts);
  };
  MR_ASSIGN_OR_RETURN(const SelectedInputs selected, SelectInputs(env_, config, list));
  warn_(selected.warnings);
  skipped.Add(selected.skipped);
  where::MergeTypes(selected.condition_types, config.plan.condition_types);
  std::unordered_set<std::string_view> paths;
  for (const wire::InputFile& file : selected.files) paths.insert(file.path);
  std::erase_if(parts, [&](const RecipeFile& part) { return !paths.contains(part.file.path); });
  return {};
}

Status StageSources::AddListed(Listing& listing, RowReading reading,
                               std::vector<RecipeFile>& inputs) {
  const bool reads_rows = reading != RowReading::kNone;
  if (reads_rows && !listing.without_rows) {
    wire::Diagnostics warnings;
    MR_ASSIGN_OR_RETURN(listing.without_rows,
                        FindFilesWithoutRows(env_, listing.patterns, reading,
                                             InputFilesOf(listing.files), warnings));
    warn_(warnings);
  }
  const size_t first = inputs.size();
  inputs.reserve(first + listing.files.size());
  for (const RecipeFile& each : listing.files) {
    const std::string& path = each.file.path;
    if (!damaged_.contains(path) && !(reads_rows && listing.without_rows->contains(path)))
      inputs.push_back(each);
  }
  // Partitions mean nothing to a job that reads no rows, so they are no part of its recipe.
  for (size_t i = first; !reads_rows && i < inputs.size(); ++i) inputs[i].file.partition.clear();
  return {};
}

Result<std::vector<RecipeFile>> StageSources::AllOwnInputs(const std::vector<Stage>& stages) {
  for (const Stage& stage : stages) {
    if (stage.unique_inputs) MR_RETURN_IF_ERROR(CheckUniqueInputs(stage.job));
    MR_RETURN_IF_ERROR(ListOwnInputs(stage.job));
  }
  std::vector<RecipeFile> all;
  std::unordered_set<std::string_view> paths;
  std::set<std::pair<std::string_view, std::string>> selections;  // an archive and its tag
  for (const Listing& listing : lists_) {
    for (const RecipeFile& each : listing.files) {
      const std::string& path = each.file.path;
      for (const std::vector<std::string>& patterns : listing.member_patterns) {
        if (patterns.empty() && ArchiveByName(path) == wire::Archive::kNone) continue;
        paths.insert(path);
        const std::string tag = wire::CheckTag(true, listing.record_lines, patterns);
        if (selections.emplace(path, tag).second) all.emplace_back(each).file.tag = tag;
      }
      if (paths.insert(path).second)
        all.emplace_back(each).file.tag = wire::CheckTag(false, listing.record_lines);
    }
  }
  return all;
}

Status StageSources::LeaveOutDamaged(size_t check_stage) {
  for (const RecipeFile& part : Parts({check_stage}, "")) {
    if (part.file.size_bytes > 0)
      MR_RETURN_IF_ERROR(ReadDamagedFiles(env_, part.file.path, damaged_));
  }
  return {};
}

void StageSources::CheckCounter(size_t stage, const std::string& reference,
                                const StoredCounters& counters) {
  if (!checked_counters_.emplace(stage, reference).second) return;
  if (const auto warning = MissingCounterWarning(stage_names_.at(stage), reference, counters))
    warn_({*warning});
}

Status StageSources::ListOwnInputs(const StageJob& job) {
  for (size_t at = 0; at < job.inputs.size();) {
    if (job.inputs[at].output) {
      ++at;
      continue;
    }
    MR_ASSIGN_OR_RETURN(Listing* const listing, List(TakeOwnInputs(job.inputs, at), job));
    const std::string& tag = listing->patterns.front().tag;
    if (job.reads_members)
      listing->member_patterns.insert(MemberPatterns(job.options.config.reading, tag));
    listing->record_lines = std::max(listing->record_lines, job.record_lines);
  }
  return {};
}

Status StageSources::CheckUniqueInputs(const StageJob& job) {
  const std::string output = RealPath(output_dir_);
  std::vector<const wire::InputFile*> files;
  for (size_t at = 0; at < job.inputs.size();) {
    if (job.inputs[at].output) {
      ++at;
      continue;
    }
    const std::vector<InputPattern> patterns = TakeOwnInputs(job.inputs, at);
    for (const InputPattern& pattern : patterns) {
      const Result<std::string> path = OutputPath(pattern.text);
      if (!path || !IsWithin(output, RealPath(*path))) continue;
      return Refuse(kCodeOutputExists, ErrorCode::kInvalidArgument,
                    StrCat("the output ", output_dir_, " lies in the input ", pattern.text,
                           ", so whoever reads that directory later would get the data twice. "
                           "Choose an -o outside of it"));
    }
    MR_ASSIGN_OR_RETURN(const Listing* const listing, List(patterns, job));
    for (const RecipeFile& each : listing->files) files.push_back(&each.file);
  }
  const auto path_of = [&](size_t i) -> const std::string& { return files[i]->path; };
  for (const std::vector<size_t>& same : FindSameFiles(files.size(), path_of)) {
    for (size_t i = 1; i < same.size(); ++i) {
      for (size_t k = 0; k < i; ++k) {
        const wire::InputFile &file = *files[same[i]], &earlier = *files[same[k]];
        if (SelectDifferentMembers(job.options.config.reading, earlier, file)) continue;
        return Refuse(kCodePipeline, ErrorCode::kInvalidArgument,
                      StrCat("the input ", file.path, " is given twice",
                             earlier.path == file.path ? "" : StrCat(", also as ", earlier.path),
                             ". Name each file only once"));
      }
    }
  }
  return {};
}

std::vector<RecipeFile> StageSources::Parts(const OutputReference& output,
                                            const std::string& tag) const {
  const StageResult& result = results_.at(output.stage);
  return result.is_incremental ? PartsOfBatches(result.batches, result.per_file, output.named, tag)
                               : PartsOf(OutputOf(output.stage), output.named, tag);
}

Status StageSources::AddSideFile(const StageSideFile& side, wire::JobConfig& config) const {
  const std::vector<Batch>& batches = results_.at(side.output.stage).batches;
  if (!side.is_table || batches.empty()) {
    const std::vector<RecipeFile> parts = Parts(side.output, "");
    if (parts.empty() && !side.required) return {};
    if (parts.size() != 1) {
      return Refuse(kCodeSideFile, ErrorCode::kInvalidArgument,
                    StrCat(side.origin, ": the side file ", side.name,
                           " must be one file, but the output that it refers to has ",
                           Counted(parts.size(), "file"),
                           ". Let a stage with reducers = 1 write it as its main output"));
    }
    config.code.side_files[side.name] = parts.front().file.path;
    return {};
  }
  std::string& path = config.code.side_files[side.name] = batches.front().output.directory;
  if (batches.size() > 1) {
    // Naming each batch leaves out whatever else is in the stage's directory.
    std::vector<std::string> ids;
    ids.reserve(batches.size());
    for (const Batch& batch : batches) ids.push_back(batch.id);
    path = JoinPath(ParentPath(path), StrCat("batch-{", Join(ids, ","), "}"));
  }
  if (!side.output.named.empty()) path = JoinPath(path, side.output.named + "-*");
  if (path.size() <= kSideTablePathBytesMax) return {};
  return Refuse(kCodeSideFile, ErrorCode::kInvalidArgument,
                StrCat(side.origin, ": the side table ", side.name, " consists of ",
                       FormatCount(batches.size()),
                       " batches, which is too many to name. Let a stage that is not "
                       "incremental collect them, and refer to that stage"));
}

// The sum over all batches, as text; "0" if the counter was never incremented.
std::string StageSources::CounterValueOf(const CounterParam& param) {
  StoredCounters sums;
  for (const Batch& batch : results_.at(param.stage).batches) {
    for (const auto& [name, value] : batch.output.receipt.counters) {
      // Unsigned, because the sum may wrap around.
      sums[name] =
          static_cast<int64_t>(static_cast<uint64_t>(sums[name]) + static_cast<uint64_t>(value));
    }
  }
  CheckCounter(param.stage, param.counter, sums);
  return CounterText(ValueOfCounter(sums, CounterNameIn(param.counter, sums)));
}

Result<ResolvedJob> StageSources::Resolve(const StageJob& job) {
  ResolvedJob resolved{job.options};
  SkippedInputs skipped;
  bool has_lost_input = false;
  std::vector<InputPattern> patterns;  // a reference names each of its parts
  for (size_t at = 0; at < job.inputs.size();) {
    const StageInput& input = job.inputs[at];
    if (input.output) {
      std::vector<RecipeFile> parts = Parts(*input.output, input.pattern.tag);
      MR_RETURN_IF_ERROR(SelectParts(resolved.options.config, parts, skipped));
      resolved.inputs.insert(resolved.inputs.end(), parts.begin(), parts.end());
      for (const RecipeFile& part : parts) patterns.push_back({part.file.path, part.file.tag});
      resolved.has_empty_reference |= parts.empty();
      ++at;
      continue;
    }
    MR_ASSIGN_OR_RETURN(Listing* const listing, List(TakeOwnInputs(job.inputs, at), job));
    patterns.insert(patterns.end(), listing->patterns.begin(), listing->patterns.end());
    skipped.Add(listing->skipped);
    where::MergeTypes(listing->condition_types, resolved.options.config.plan.condition_types);
    const size_t before = resolved.inputs.size();
    MR_RETURN_IF_ERROR(AddListed(*listing, job.reading, resolved.inputs));
    has_lost_input |= resolved.inputs.size() == before;
  }
  // A job without any input left would succeed with an empty output.
  if (has_lost_input && resolved.inputs.empty()) return RefuseOnlyDamagedFiles(damaged_);
  wire::Diagnostics warnings;
  const auto file_of = [&](size_t i) -> const wire::InputFile& { return resolved.inputs[i].file; };
  EraseMarked(FindSurplusFiles(env_, patterns, resolved.inputs.size(), file_of,
                               KeepsOverlaps(job.options), warnings),
              resolved.inputs);
  warn_(warnings);
  wire::JobConfig& config = resolved.options.config;
  for (const StageSideFile& side : job.side_files) MR_RETURN_IF_ERROR(AddSideFile(side, config));
  for (const CounterParam& param : job.counters)
    resolved.options.params.push_back(StrCat(param.name, "=", CounterValueOf(param)));
  if (const std::string text = TellSkippedInputs(skipped); !text.empty())
    config.labels[kSkippedInputsLabel] = text;
  // For all batches together, so that they agree.
  if (job.needs_partition_types)
    DecidePartitionTypes(env_, InputFilesOf(resolved.inputs), skipped, config.plan);
  return resolved;
}

Status StageSources::CheckSideOutputs(const StageJob& job) const {
  for (const StageSideFile& side : job.side_files) {
    for (const Batch& batch : results_.at(side.output.stage).batches) {
      const StoredOutput& known = batch.output;
      MR_ASSIGN_OR_RETURN(const std::optional<Receipt> now,
                          ReadReceipt(env_, JoinPath(known.directory, kSuccessFile)));
      if (now && now->files == known.receipt.files) continue;
      return Refuse(
          kCodeOutputExists, ErrorCode::kAlreadyExists,
          StrCat("another command has replaced ", known.directory, ", which is the side file ",
                 side.name, ". Run this command again when the other one has ended"));
    }
  }
  return {};
}

}  // namespace mr::submit
