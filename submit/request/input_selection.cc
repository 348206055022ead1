#include "submit/request/input_selection.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/output/directory_kinds.h"
#include "common/output/receipt_tables.h"
#include "common/wire/output_name.h"
#include "submit/errors/error_codes.h"
#include "submit/request/table_tool.h"

namespace mr::submit {
namespace {

// Removes the conditions that directories cannot decide, because the files have that column too.
Status DropOverriddenConditions(const wire::JobConfig& config, SelectedInputs& selected,
                                std::vector<where::Condition>& conditions) {
  std::map<std::string, std::vector<wire::InputFile>> by_tag;
  for (const wire::InputFile& file : selected.files) by_tag[file.tag].push_back(file);
  for (auto& [tag, files] : by_tag) {
    // The check compares the first partitioned file with its directories. It should be one that
    // the job reads.
    std::stable_partition(files.begin(), files.end(), [&](const wire::InputFile& file) {
      return !where::RulesOut(conditions, file.partition);
    });
    const std::string which = tag.empty() ? "" : StrCat("input ", tag, ": ");
    const Result<ConditionReport> report = CheckConditions({config, std::move(files)});
    if (!report) return Fail(WithPrefix(which, report.error()));
    for (const std::string& warning : report->warnings)
      selected.warnings.push_back(which + warning);
    std::erase_if(conditions, [&](const where::Condition& condition) {
      return std::ranges::count(report->overridden, condition.column) > 0;
    });
  }
  return {};
}

// The first partitioned file of a tag stays if no other does, to show the columns.
void DropRuledOutFiles(const std::vector<where::Condition>& conditions, SelectedInputs& selected) {
  std::set<std::string> partitioned_tags;
  std::map<std::string, bool> is_ruled_out;  // by partition
  for (const wire::InputFile& file : selected.files) {
    const auto [known, is_new] = is_ruled_out.try_emplace(file.partition);
    if (is_new) known->second = where::RulesOut(conditions, file.partition);
    if (!known->second && !file.partition.empty()) partitioned_tags.insert(file.tag);
  }
  std::erase_if(selected.files, [&](const wire::InputFile& file) {
    if (!is_ruled_out.at(file.partition) || partitioned_tags.insert(file.tag).second) return false;
    ++selected.skipped.files;
    selected.skipped.bytes += file.size_bytes;
    if (file.table.empty()) selected.skipped.partitions.push_back(file.partition);
    return true;
  });
}

// In the Arrow C Data Interface.
std::string_view FormatOfPartitionValue(const std::string& value) {
  const std::optional<int64_t> integer = ParseAs<int64_t>(value);
  if (integer && StrCat(*integer) == value) return "l";
  const where::Reading reading = where::Reading::Of(value);
  if (reading.form != where::Reading::kTime || reading.has_offset || reading.key % 1000 != 0)
    return "u";
  return !reading.has_time_of_day ? "tdD" : reading.has_zone ? "tsu:UTC" : "tsu:";
}

// The columns of the outputs that partitioned files are parts of, by their names in lower case.
std::map<std::string, Json> RecordedPartitionColumns(Env& env,
                                                     const std::vector<wire::InputFile>& files) {
  constexpr size_t kReceiptsSoughtMax = 16;
  std::map<std::string, bool> is_output;  // by directory
  std::map<std::string, Json> recorded;
  for (const wire::InputFile& file : files) {
    if (file.partition.empty() || is_output.size() >= kReceiptsSoughtMax) continue;
    const std::string name(wire::OutputOfFile(BaseName(file.path)));
    if (name.empty()) continue;
    for (size_t levels = PartitionColumnsOf(file.path).size(); levels > 0; --levels) {
      std::string directory = file.path;
      for (size_t i = 0; i <= levels; ++i) directory = ParentPath(directory);
      const auto [known, is_new] = is_output.try_emplace(directory);
      if (is_new) {
        const Json formats = ReadOutputFormats(env, directory).value_or(Json::object());
        known->second = !formats.empty();
        for (const Json& column : TableOfOutput(formats, name).value("columns", Json::array())) {
          if (!column.is_object() || !column.contains("name") || !column["name"].is_string())
            continue;
          Json& first =
              recorded.emplace(Lowercase(column["name"].get<std::string>()), column).first->second;
          if (first.value("format", Json()) != column.value("format", Json()))
            first["format"] = "u";
        }
      }
      if (known->second) break;
    }
  }
  return recorded;
}

// A directory is compared as a number if the condition has one. That would be a guess for a column
// that was written as text, so the answer must then be the same for text. A receipt shows that a
// column is text, and so does a leading zero in any of its values.
Status CheckComparesAlikeAsText(Env& env, const where::Condition& condition,
                                const std::set<std::string_view>& partitions,
                                const std::vector<wire::InputFile>& files) {
  where::Condition as_text = condition;
  std::string number;  // the first one of the condition
  for (where::Literal& literal : as_text.values) {
    if (literal.is_quoted || literal.reading.form != where::Reading::kNumber) continue;
    literal.is_quoted = true;
    if (number.empty()) number = literal.text;
  }
  if (number.empty()) return {};
  std::optional<wire::PartitionValue> differing;
  bool is_text = false;
  for (const std::string_view partition : partitions) {
    const std::vector<wire::PartitionValue> values = wire::ParsePartitionPath(partition);
    const wire::PartitionValue* const given = where::FindPartitionValue(values, condition.column);
    if (given == nullptr || !given->value) continue;
    const std::string& value = *given->value;
    is_text |= value.size() > 1 && value[0] == '0' && value[1] >= '0' && value[1] <= '9';
    // The reader of a file reports a value that cannot be compared.
    const Result<bool> holds = where::HoldsForPartition(condition, values);
    if (!differing && holds && holds != where::HoldsForPartition(as_text, values))
      differing = *given;
  }
  if (!differing) return {};
  if (!is_text) {
    const std::map<std::string, Json> recorded = RecordedPartitionColumns(env, files);
    const auto column = recorded.find(Lowercase(differing->name));
    if (column == recorded.end()) return {};
    const Json format = column->second.value("format", Json());
    if (format != "u" && format != "U") return {};
  }
  return where::RefuseCondition(
      condition,
      StrCat("the column is text, and the directory ",
             Printable(wire::PartitionDirectory(*differing)),
             " compares differently as text and as a number. Spell the value as the directories "
             "do, with any leading zeros, or put quotes inside the condition to compare text: ",
             Printable(where::Quoted(number), 80)));
}

// The partitions that only the names of directories describe. A lake table's schema has the types
// of its own.
std::set<std::string_view> UntypedPartitions(const std::vector<wire::InputFile>& files,
                                             const SkippedInputs& skipped) {
  std::set<std::string_view> partitions(skipped.partitions.begin(), skipped.partitions.end());
  for (const wire::InputFile& file : files) {
    if (file.table.empty()) partitions.insert(file.partition);
  }
  return partitions;
}

}  // namespace

void SkippedInputs::Add(const SkippedInputs& other) {
  directories += other.directories;
  files += other.files;
  bytes += other.bytes;
  partitions.insert(partitions.end(), other.partitions.begin(), other.partitions.end());
}

std::string TellSkippedInputs(const SkippedInputs& skipped) {
  std::vector<std::string> parts;
  if (skipped.directories > 0) {
    parts.push_back(StrCat(FormatCount(skipped.directories),
                           skipped.directories == 1 ? " directory" : " directories"));
  }
  if (skipped.files > 0) {
    parts.push_back(
        StrCat(FormatCounted(skipped.files, "file"), " (", FormatSize(skipped.bytes), ")"));
  }
  return Join(parts, ", ");
}

Result<SelectedInputs> SelectInputs(Env& env, const wire::JobConfig& config,
                                    const InputLister& list) {
  MR_ASSIGN_OR_RETURN(std::vector<where::Condition> conditions,
                      where::ParseConditions(config.where));
  SelectedInputs selected;
  DirectoryFilter filter(conditions);
  MR_ASSIGN_OR_RETURN(selected.files,
                      list(conditions.empty() ? nullptr : &filter, selected.warnings));
  if (conditions.empty()) return selected;
  MR_RETURN_IF_ERROR(DropOverriddenConditions(config, selected, conditions));
  if (conditions.size() < config.where.size() && !filter.skipped().empty()) {
    filter = DirectoryFilter(conditions);
    std::vector<std::string> warnings;
    MR_ASSIGN_OR_RETURN(selected.files, list(&filter, warnings));
    std::erase_if(warnings, [&](const std::string& warning) {
      return std::ranges::count(selected.warnings, warning) > 0;
    });
    selected.warnings.insert(selected.warnings.end(), warnings.begin(), warnings.end());
  }
  selected.skipped.directories = filter.skipped().size();
  for (const auto& [path, partition] : filter.skipped())
    selected.skipped.partitions.push_back(partition);
  const std::set<std::string_view> partitions = UntypedPartitions(selected.files, selected.skipped);
  for (const where::Condition& condition : conditions)
    MR_RETURN_IF_ERROR(CheckComparesAlikeAsText(env, condition, partitions, selected.files));
  DropRuledOutFiles(conditions, selected);
  return selected;
}

void DecidePartitionTypes(Env& env, const std::vector<wire::InputFile>& files,
                          const SkippedInputs& skipped, wire::JobConfig& config) {
  if (!config.partition_types.empty()) return;
  std::map<std::string, std::string_view> formats;  // empty: only nulls so far
  for (const std::string_view partition : UntypedPartitions(files, skipped)) {
    for (const wire::PartitionValue& given : wire::ParsePartitionPath(partition)) {
      if (!IsValidUtf8(given.name)) continue;
      std::string_view& format = formats[Lowercase(given.name)];
      if (!given.value) continue;
      const std::string_view own = FormatOfPartitionValue(*given.value);
      format = format.empty() || format == own ? own : "u";
    }
  }
  if (formats.empty()) return;
  const std::map<std::string, Json> recorded = RecordedPartitionColumns(env, files);
  Json columns = Json::array();
  for (const auto& [name, format] : formats) {
    const Json inferred{
        {"name", name}, {"format", std::string(format.empty() ? "u" : format)}, {"nullable", true}};
    columns.push_back(recorded.contains(name) ? recorded.at(name) : inferred);
  }
  config.partition_types = DumpJson(columns);
}

}  // namespace mr::submit
