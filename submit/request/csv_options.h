// The options that describe CSV input: --csv-separator, --csv-null, --decimal-comma, --date-format.
// Errors are kInvalidArgument, and name the option.
#pragma once

#include <string_view>

#include "common/wire/job.h"
#include "submit/config/settings.h"
#include "submit/request/plugin/plugin_info.h"

namespace mr::submit {

// Copies all options for reading tables (those that `cat` takes) to `config`, and checks these four.
Status ReadCsvOptions(const Settings& settings, wire::JobConfig& config);

// One of the last three options, which say how values are spelled. Empty if `reading` has none.
std::string_view CsvSpellingOption(const wire::ReadingConfig& reading);

// Fails if one of these three would have no effect on the job.
Status CheckCsvSpellingApplies(const PluginJob& job, const wire::JobSpec& spec);

// A filter writes CSV as it has read it. So `job`, which reads the output of the filter `writer`,
// gets the options that it can use and does not have.
void PassOnCsvOptions(const wire::JobConfig& writer, const PluginJob& job, wire::JobConfig& config);

}  // namespace mr::submit
