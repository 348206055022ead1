#include "worker/task/tools/table_optional.h"

#include <set>
#include <string>
#include <vector>

#include "common/base/strings.h"
#include "common/io/shared_fs.h"
#include "common/json/diagnostics.h"
#include "common/wire/diagnose.h"
#include "worker/input/optional_columns.h"
#include "worker/task/tools/column_import.h"

namespace mr::worker {
namespace {

// Empty for a file without rows.
Result<std::vector<std::string>> SampleNames(const TableFiles& tables, size_t index) {
  constexpr uint64_t kSampleBytes = 64u << 10;
  MR_ASSIGN_OR_RETURN(const auto reader, tables.Open(index, kSampleBytes));
  if (reader->format() == table::FileFormat::kJsonLines) {
    reader->NoteNames(SIZE_MAX);
    RecordReader::Batch batch;
    MR_RETURN_IF_ERROR(SelectNoColumns(*reader));
    MR_RETURN_IF_ERROR(reader->Next(batch));
  }
  return reader->Names();
}

}  // namespace

Result<Json> CheckOptionalColumns(const TableFiles& tables, std::string_view columns) {
  constexpr size_t kThreads = 32;
  const Json list = ParseJson(columns);
  const table::Column read =
      list.is_array()
          ? table::Column::Of("", "+s", false, ColumnsOfJson(list))
          : NamedColumns(table::InputSchema::FromText(columns).value_or(table::InputSchema()));
  std::vector<std::vector<std::string>> names(tables.files.size());
  MR_RETURN_IF_ERROR(RunOverFiles(names.size(), kThreads, [&](size_t index, size_t) {
    names[index] = SampleNames(tables, index).value_or(std::vector<std::string>());
    return Status();
  }));
  std::set<std::string> lines;
  std::string sampled;
  for (const std::vector<std::string>& each : names) {
    if (const auto [line, is_new] = lines.insert(NamesLine(each)); is_new) sampled += *line;
  }
  wire::Diagnostics warnings;
  std::set<std::string> reported;
  for (size_t i = 0; i < names.size(); ++i) {
    const wire::InputFile& file = tables.files[i];
    for (const auto& [optional, other, is_misspelt, is_guess] :
         FindSubstitutes(read, names[i], sampled, {tables.env, file, tables.config})) {
      if (!reported.insert(optional).second) continue;
      const wire::DiagnosticRow& row = is_misspelt ? wire::kDiagnostic<"optional-column-misspelt">
                                       : is_guess  ? wire::kDiagnostic<"optional-member-moved">
                                                   : wire::kDiagnostic<"optional-column-renamed">;
      warnings.push_back(wire::MakeDiagnostic(row, {optional, file.path, Printable(other)}));
    }
  }
  return Json{
      {"warnings", ToJson(warnings)}, {"names", sampled}, {"is_all", tables.has_all_members}};
}

}  // namespace mr::worker
