#include "coordinator/core/state/published_files.h"

#include <gtest/gtest.h>

namespace mr::coordinator {
namespace {

bool Fits(const wire::JobConfig& config, const TaskId& task,
          const std::vector<std::string>& names) {
  std::vector<wire::OutputFile> files;
  for (const std::string& name : names) files.push_back({name, 1, 1, 1});
  return PublishedAsItShould(config, task, files);
}

TEST(PublishedFiles, Reduce_HasItsMainPartAndNothingOfOthers) {
  wire::JobConfig config;
  const TaskId task{JobId{1}, Phase::kReduce, 3};
  EXPECT_TRUE(Fits(config, task, {"part-r-00003"}));
  EXPECT_TRUE(Fits(config, task, {"errors-r-00003", "part-r-00003"}));
  EXPECT_TRUE(Fits(config, task, {"chosen.txt", "part-r-00003"}));
  for (const std::vector<std::string>& names :
       std::vector<std::vector<std::string>>{{},
                                             {"errors-r-00003"},
                                             {"part-r-00002"},
                                             {"part-r-00003", "part-r-00003"},
                                             {"part-r-00003", "part-r-00004"},
                                             {"part-r-00003", "../x-r-00003"},
                                             {"part-r-00003", "-r-00003"},
                                             {"part-r-00003", "_SUCCESS"},
                                             {"part-m-00003"},
                                             {"part-r-00003.gz"}})
    EXPECT_FALSE(Fits(config, task, names)) << testing::PrintToString(names);
  config.writing.output_compression = wire::Compression::kGzip;
  EXPECT_TRUE(Fits(config, task, {"part-r-00003.gz"}));
  EXPECT_FALSE(Fits(config, task, {"part-r-00003"}));
}

TEST(PublishedFiles, Partitions_HaveOnlyMainParts) {
  wire::JobConfig config;
  const TaskId task{JobId{1}, Phase::kReduce, 3};
  const std::vector<std::string> two = {"k=a/part-r-00003", "k=b/part-r-00003", "errors-r-00003"};
  EXPECT_FALSE(Fits(config, task, {two[0]}));
  config.plan.keeps_partitions = true;
  EXPECT_TRUE(Fits(config, task, {two[0]}));
  EXPECT_FALSE(Fits(config, task, two));
  config.writing.partition_by = "k";
  EXPECT_TRUE(Fits(config, task, two));
  EXPECT_TRUE(Fits(config, task, {"part-r-00003"}));
  for (const char* name : {"k=a/part-r-00004", "k=a/errors-r-00003", "k=a/../part-r-00003"})
    EXPECT_FALSE(Fits(config, task, {two[1], name})) << name;
}

TEST(PublishedFiles, Map_PublishesOnlyWithoutReduces) {
  wire::JobConfig config;
  const TaskId task{JobId{1}, Phase::kMap, 120'000};
  EXPECT_TRUE(Fits(config, task, {}));
  EXPECT_FALSE(Fits(config, task, {"part-m-120000"}));
  config.shuffle.reducers = 0;
  EXPECT_TRUE(Fits(config, task, {"part-m-120000"}));
  EXPECT_FALSE(Fits(config, task, {}));
}

}  // namespace
}  // namespace mr::coordinator
