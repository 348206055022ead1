#include "common/output/receipt_tables.h"

#include <set>
#include <utility>

#include "common/base/strings.h"
#include "common/output/names.h"
#include "common/wire/output_name.h"
#include "common/wire/tables.h"

namespace mr {

Result<Json> ReadOutputFormats(Env& env, const std::string& directory) {
  const Result<std::string> text = ReadWholeFile(env, JoinPath(directory, kSuccessFile));
  if (!text && text.error().code != ErrorCode::kNotFound) return Fail(text.error());
  Json receipt = ParseJson(text.value_or("")), formats = Json::object();
  if (!receipt.contains("millrace")) return formats;
  for (const char* name : {"layout", "tables"}) {
    if (receipt.contains(name)) formats[name] = std::move(receipt[name]);
  }
  return formats;
}

Json TableOfOutput(const Json& formats, std::string_view output) {
  const std::string name(output);
  const bool has_table = formats.contains("tables") && formats["tables"].contains(name) &&
                         formats["tables"][name].is_object();
  return has_table ? formats["tables"][name] : Json::object();
}

Status CheckTablesHaveHeaders(Env& env, const std::vector<wire::InputFile>& files) {
  std::set<std::pair<std::string, std::string>> checked;  // directory and output
  for (const wire::InputFile& file : files) {
    const std::string name = BaseName(file.path), directory = ParentPath(file.path);
    const std::string_view output = wire::OutputOfFile(name);
    if (output.empty() || wire::CsvSuffixOf(name) != ".tsv") continue;
    if (!checked.emplace(directory, output).second) continue;
    MR_ASSIGN_OR_RETURN(const Json formats, ReadOutputFormats(env, directory));
    if (!formats.contains("layout") || TableOfOutput(formats, output).contains("filter")) continue;
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(file.path,
                       " has keys and values without a header row, so it is not a table. Write it "
                       "with --output-format jsonl, or read it as lines"));
  }
  return {};
}

}  // namespace mr
