#include "submit/config/config_keys.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "submit/errors/exit_codes.h"

namespace mr::submit {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;

TEST(FindConfigKey, Names_LeadToTheirTables) {
  EXPECT_THAT(FindConfigKey("coordinator")->path, ElementsAre("coordinator"));
  EXPECT_THAT(FindConfigKey("reducers")->path, ElementsAre("defaults", "reducers"));
  EXPECT_EQ(FindConfigKey("defaults.reducers")->name, "reducers");
  EXPECT_THAT(FindConfigKey("local.history")->path, ElementsAre("local", "history"));
  EXPECT_THAT(FindConfigKey("s3.region")->path, ElementsAre("s3", "region"));
  EXPECT_THAT(FindConfigKey("s3.my.logs.region")->path, ElementsAre("s3", "my.logs", "region"));
  const ConfigKey cluster = FindConfigKey("cluster.a.b.key-file").value();
  EXPECT_THAT(cluster.path, ElementsAre("cluster", "a.b", "key-file"));
  EXPECT_EQ(cluster.option->name, "key-file");
}

TEST(FindConfigKey, Unknown_IsAUsageError) {
  for (const char* name : {"", "x", "history", "worker.slots", "cluster.key-file",
                           "cluster..key-file", "cluster.prod.color", "local.reducers",
                           "defaults.coordinator", "s3..region", "hdfs.x.user"}) {
    const Result<ConfigKey> key = FindConfigKey(name);
    ASSERT_FALSE(key.has_value()) << name;
    EXPECT_EQ(key.error().code, kUsage) << name;
  }
}

TEST(FindSetting, EveryKey_IsFoundWhereItsPathLeads) {
  const ConfigLayer layer = ParseConfig(
                                "color = \"never\"\n[defaults]\nseed = 3\n[local]\nhistory = 5\n"
                                "[cluster.prod]\nkey-file = \"k\"\n",
                                "f")
                                .value();
  const auto value = [&](const char* name) {
    const Setting* setting = FindSetting(layer, FindConfigKey(name).value());
    return setting == nullptr ? "" : setting->values.front();
  };
  EXPECT_EQ(value("color"), "never");
  EXPECT_EQ(value("seed"), "3");
  EXPECT_EQ(value("local.history"), "5");
  EXPECT_EQ(value("cluster.prod.key-file"), "k");
  EXPECT_EQ(value("cluster.lab.key-file"), "");
  EXPECT_EQ(value("reducers"), "");
  EXPECT_THAT(ConfigKeyNames(), Contains("local.history-bytes"));
}

}  // namespace
}  // namespace mr::submit
