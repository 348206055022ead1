// How to reach S3 and HDFS: the tables [s3], [s3.BUCKET] and [hdfs] of configuration files, and the
// variables MR_S3_… and MR_HDFS_USER. The settings travel with a job; credentials never do.
#pragma once

#include <string_view>
#include <vector>

#include "common/options/option.h"
#include "common/wire/job.h"
#include "common/wire/store.h"
#include "submit/config/config_files.h"
#include "submit/config/settings.h"

namespace mr::submit {

const std::vector<Option>& S3Keys();
const std::vector<Option>& HdfsKeys();

// Where the AWS command line looks, too: adds its variables (AWS_REGION, …), and then the settings
// of the profiles in ~/.aws, as the weakest values.
void AddAwsVariables(const Variables& variables, Settings& settings);

// The settings for all buckets (first, with no bucket's name), and for those that have a table of
// their own. Errors: kUsage naming the key and its origin.
Result<wire::StoreSettings> StoresOf(const Settings& settings);

}  // namespace mr::submit
