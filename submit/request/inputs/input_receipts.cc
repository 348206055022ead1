#include "submit/request/inputs/input_receipts.h"

#include <algorithm>
#include <map>

#include "common/base/location.h"
#include "common/base/strings.h"
#include "common/io/shared_fs.h"
#include "common/output/names.h"
#include "common/output/partition_tree.h"
#include "common/output/receipt.h"
#include "common/output/request_threads.h"
#include "common/output/trial_labels.h"
#include "common/wire/diagnose.h"
#include "common/wire/partition_path.h"
#include "common/wire/python_jobs.h"
#include "common/wire/tables.h"
#include "submit/request/inputs/name_patterns.h"

namespace mr::submit {
namespace {

constexpr size_t kReceiptsMax = 100;  // each costs round trips on a network disk

using InputParts = std::vector<const wire::InputFile*>;

// Describes how the output in `directory` is incomplete; empty if nothing is wrong.
std::string CheckOneReceipt(Env& env, const std::string& directory,
                            const std::optional<Receipt>& receipt, const InputParts& inputs) {
  if (!receipt) {
    if (!env.Stat(JoinPath(directory, kHiddenDirectory))) return "";
    return "it has no _SUCCESS, and a job is writing to it or was interrupted";
  }
  std::map<std::string_view, uint64_t> parts;  // sizes, by the name in the receipt
  const size_t prefix_bytes = JoinPath(directory, "").size();
  for (const wire::InputFile* const input : inputs)
    parts.emplace(std::string_view(input->path).substr(prefix_bytes), input->size_bytes);
  std::map<std::string, Result<std::vector<std::string>>> listings;  // filled lazily
  for (const wire::OutputFile& file : receipt->files) {
    const auto part = parts.find(file.name);
    if (part != parts.end()) {
      if (part->second == file.size_bytes) continue;
      return StrCat(file.name, " has ", part->second, " bytes, but was written with ",
                    file.size_bytes);
    }
    if (file.size_bytes == 0) continue;  // an empty part has no rows to lose
    // The user may have chosen only some parts, and --where only some partitions.
    const std::string path = JoinPath(directory, file.name), parent = ParentPath(path);
    const std::string partition = file.name.substr(0, file.name.rfind('/') + 1);
    const auto neighbour = parts.lower_bound(partition);
    if (neighbour == parts.end() || !neighbour->first.starts_with(partition)) continue;
    if (!listings.contains(parent) && listings.size() >= kReceiptsMax) continue;
    if (!listings.contains(parent)) listings.emplace(parent, env.ListDirectory(parent));
    const Result<std::vector<std::string>>& names = listings.at(parent);
    if (names && !std::binary_search(names->begin(), names->end(), BaseName(path)))
      return StrCat(file.name, " is missing");
  }
  return "";
}

// `names` are paths below `directory`.
std::optional<wire::Diagnostic> DescribeUnlisted(const std::string& directory,
                                                 const Receipt& receipt,
                                                 const std::vector<std::string>& names) {
  std::set<std::string_view> listed;
  for (const wire::OutputFile& file : receipt.files) listed.insert(file.name);
  for (const std::string& name : names) {
    if (listed.contains(name) || !wire::FormatByName(name)) continue;
    if (BaseName(name).find_first_of("_.") == 0) continue;
    return wire::Diagnose<"files-added">(Printable(directory, 4096), Printable(name, 1000));
  }
  return std::nullopt;
}

}  // namespace

std::optional<wire::Diagnostic> DescribeAddedTables(Env& env, const std::string& directory,
                                                    const Receipt& receipt, bool counts_parts) {
  std::vector<std::string> names = ExpandPartitions(
      env, directory, env.ListDirectory(directory).value_or(std::vector<std::string>()));
  if (!counts_parts)
    std::erase_if(names, [](const auto& name) { return BaseName(name).starts_with("part-"); });
  return DescribeUnlisted(directory, receipt, names);
}

std::optional<wire::Diagnostic> DescribePartialOutput(const std::string& directory,
                                                      const std::optional<Receipt>& receipt) {
  if (receipt && receipt->failed_tasks > 0) {
    return wire::Diagnose<"input-lacks-tasks">(Printable(directory, 4096),
                                               FormatCounted(receipt->failed_tasks, "failed task"));
  }
  if (!receipt) return std::nullopt;
  if (!receipt->labels.contains(kTrialLabel)) return DescribeMixture(directory, *receipt);
  return wire::Diagnose<"input-is-trial">(Printable(directory, 4096),
                                          Printable(LabelOf(receipt->labels, kTrialLabel)));
}

tl::unexpected<Error> RefusePythonItems(const std::string& directory) {
  return Fail(ErrorCode::kInvalidArgument,
              StrCat(Printable(directory, 4096),
                     " holds Python's values, which only millrace.make() reads. Iterate over its "
                     "result, or give the directory to make() as the input of a class. For other "
                     "readers, give its job output_format=\"tsv\", \"jsonl\" or \"parquet\""));
}

std::string UnfinishedOutputMarker(const std::string& name, std::string_view pattern) {
  if (!name.starts_with('.')) return "";
  if (name == kHiddenDirectory) return MatchName(pattern, "part-r-00000") ? name : "";
  // A failed job may have removed its output, and parked its work beside it.
  const size_t end = name.find(kParkedSuffix, 1);
  const std::string output = name.substr(1, end - 1);
  return end != name.npos && MatchName(pattern, output) ? JoinPath(output, kHiddenDirectory) : "";
}

void WarnOfUnpublishedOutputs(Env& env, const std::set<std::string>& skipped,
                              const std::vector<wire::InputFile>& inputs,
                              const std::string& own_output, wire::Diagnostics& warnings) {
  size_t checked = 0;
  for (const std::string& path : skipped) {
    if (BaseName(path) != kHiddenDirectory) continue;
    if (++checked > kReceiptsMax) return;
    const std::string directory = ParentPath(path), prefix = JoinPath(directory, "");
    const auto is_inside = [&](const auto& file) { return file.path.starts_with(prefix); };
    if (directory == own_output || env.Exists(JoinPath(directory, kSuccessFile)) ||
        std::ranges::any_of(inputs, is_inside))
      continue;
    warnings.push_back(wire::Diagnose<"input-unpublished">(Printable(directory, 4096)));
  }
}

Result<wire::Diagnostics> CheckInputReceipts(Env& env, const std::vector<wire::InputFile>& inputs,
                                             const wire::JobCode& code) {
  std::map<std::string, InputParts> directories;
  std::pair<std::string_view, std::string_view> previous;  // a part's directory and partition
  std::vector<InputParts*> groups;  // the entries of `directories` that get such parts
  for (const wire::InputFile& file : inputs) {
    const std::string_view path = file.path, parent = path.substr(0, path.rfind('/') + 1);
    if (!path.substr(parent.size()).starts_with("part-") || !CapabilitiesOf(path).can_list)
      continue;
    if (parent != previous.first || file.partition != previous.second) {
      previous = {parent, file.partition};
      groups.clear();
      // The receipt may be above all partitions, or each partition may be a separate output.
      for (const std::string& directory :
           {wire::RootOfPartition(path, file.partition), ParentPath(path)}) {
        if (directories.size() < kReceiptsMax || directories.contains(directory))
          groups.push_back(&directories[directory]);
      }
    }
    for (InputParts* const group : groups) group->push_back(&file);
  }
  if (directories.empty()) return wire::Diagnostics();
  std::vector<std::string> paths;
  paths.reserve(directories.size());
  for (const auto& [directory, parts] : directories) paths.push_back(directory);
  std::vector<std::optional<wire::Diagnostic>> warnings(paths.size());
  const auto check = [&](size_t i, size_t) -> Status {
    const auto receipt = ReadReceipt(env, JoinPath(paths[i], kSuccessFile));
    if (!receipt) return Status();
    const auto is_misread = [&](const wire::InputFile* part) {
      return !wire::ReadsPythonItems(code, part->tag);
    };
    if (*receipt && wire::HasBinaryItems((*receipt)->labels) &&
        std::ranges::any_of(directories.at(paths[i]), is_misread))
      return RefusePythonItems(paths[i]);
    warnings[i] = DescribePartialOutput(paths[i], *receipt);
    const std::string problem = CheckOneReceipt(env, paths[i], *receipt, directories.at(paths[i]));
    if (!problem.empty()) {
      warnings[i] =
          wire::Diagnose<"input-incomplete">(Printable(paths[i], 4096), Printable(problem, 1000));
    }
    if (!*receipt || warnings[i]) return Status();
    const std::string prefix = JoinPath(paths[i], "");
    std::vector<std::string> names;
    for (const wire::InputFile& file : inputs) {
      if (file.path.starts_with(prefix) &&
          wire::RootOfPartition(file.path, file.partition).size() <= prefix.size())
        names.push_back(file.path.substr(prefix.size()));
    }
    warnings[i] = DescribeUnlisted(paths[i], **receipt, names);
    return Status();
  };
  MR_RETURN_IF_ERROR(
      RunOverFiles(paths.size(), RequestThreads(env, paths.back(), paths.size()), check));
  wire::Diagnostics found;
  for (std::optional<wire::Diagnostic>& each : warnings) {
    if (each) found.push_back(std::move(*each));
  }
  return found;
}

}  // namespace mr::submit
