#include "common/wire/output_name.h"

#include <cstdio>

#include "common/base/strings.h"

namespace mr::wire {
namespace {

std::string_view Extension(Compression compression) {
  switch (compression) {
    case Compression::kGzip:
    case Compression::kBgzf:
      return ".gz";
    case Compression::kZstd:
      return ".zst";
    default:
      return "";
  }
}

}  // namespace

std::string OutputFileName(std::string_view output, const TaskId& task, Compression compression,
                           PartFormat format) {
  char number[24];
  std::snprintf(number, sizeof number, "-%c-%05u", task.phase == Phase::kMap ? 'm' : 'r',
                task.index);
  if (format == PartFormat::kParquet) return StrCat(output, number, ".parquet");
  const char* suffix = format == PartFormat::kCsv   ? ".csv"
                       : format == PartFormat::kTsv ? ".tsv"
                                                    : "";
  return StrCat(output, number, suffix, Extension(compression));
}

std::optional<PartFormat> MainPartFormat(const JobConfig& config) {
  if (config.input_format == InputFormat::kRows && config.output_format == OutputFormat::kPlugins)
    return std::nullopt;
  return config.output_format == OutputFormat::kParquet ? PartFormat::kParquet : PartFormat::kText;
}

}  // namespace mr::wire
