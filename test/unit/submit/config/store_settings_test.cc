#include "submit/config/store_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "common/io/env.h"
#include "common/store/store_env.h"
#include "submit/errors/exit_codes.h"

namespace mr::submit {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// The settings that the file's text and the variables give together.
Settings SettingsFrom(const std::string& text,
                      const std::map<std::string, std::string>& given = {}) {
  Settings settings;
  const Variables variables = [&](const std::string& name) -> std::optional<std::string> {
    const auto found = given.find(name);
    return found == given.end() ? std::nullopt : std::optional(found->second);
  };
  const ConfigLayer layer = ParseConfig(text, "f").value();
  for (const auto& [name, setting] : layer.top) settings.AddWeaker(name, setting);
  AddAwsVariables(variables, settings);
  return settings;
}

Result<wire::StoreSettings> Stores(const std::string& text) { return StoresOf(SettingsFrom(text)); }

TEST(StoresOf, NothingSet_GivesTheDefaults) {
  const wire::StoreSettings stores = Stores("").value();
  EXPECT_THAT(stores.s3, ElementsAre(wire::S3Settings{}));
  EXPECT_EQ(stores.hdfs_user, "");
}

TEST(StoresOf, Bucket_HasItsOwnValuesAndTheGeneralOnes) {
  const wire::StoreSettings stores =
      Stores(
          "[s3]\nendpoint = \"http://127.0.0.1:9000\"\nregion = \"eu-west-1\"\n"
          "part-size = \"8Mi\"\naddressing = \"virtual\"\n"
          "[s3.\"logs.example\"]\nregion = \"us-west-2\"\nprofile = \"logs\"\nverify-tls = false\n"
          "[hdfs]\nuser = \"etl\"\n")
          .value();
  ASSERT_EQ(stores.s3.size(), 2u);
  EXPECT_EQ(stores.s3[0].bucket, "");
  EXPECT_EQ(stores.s3[0].region, "eu-west-1");
  EXPECT_EQ(stores.s3[0].part_bytes, 8u << 20);
  EXPECT_EQ(stores.s3[0].addressing, wire::S3Addressing::kVirtual);
  EXPECT_EQ(stores.s3[1].bucket, "logs.example");
  EXPECT_EQ(stores.s3[1].endpoint, "http://127.0.0.1:9000");
  EXPECT_EQ(stores.s3[1].region, "us-west-2");
  EXPECT_EQ(stores.s3[1].profile, "logs");
  EXPECT_FALSE(stores.s3[1].verify_tls);
  EXPECT_EQ(stores.hdfs_user, "etl");
}

TEST(StoresOf, VariablesOfAws_AreTheWeakest) {
  const std::map<std::string, std::string> aws = {{"AWS_ENDPOINT_URL", "https://all.example"},
                                                  {"AWS_ENDPOINT_URL_S3", "https://s3.example"},
                                                  {"AWS_DEFAULT_REGION", "eu-north-1"}};
  const wire::StoreSettings weak = StoresOf(SettingsFrom("", aws)).value();
  EXPECT_EQ(weak.s3[0].endpoint, "https://s3.example");
  EXPECT_EQ(weak.s3[0].region, "eu-north-1");
  EXPECT_EQ(StoresOf(SettingsFrom("[s3]\nregion = \"mine\"\n", aws))->s3[0].region, "mine");
}

TEST(StoresOf, ProfilesOfAws_AreWeakerThanItsVariables) {
  const std::string directory = CreateTemporaryDirectory("/tmp/mr-profiles-").value();
  std::map<std::string, std::string> aws = {{"AWS_CONFIG_FILE", directory + "/config"}};
  ASSERT_TRUE(ReplaceFile(PosixEnv(), directory + "/config",
                          "[default]\nregion = one\nendpoint_url = https://one.example\n"
                          "ca_bundle = /one.pem\ns3 =\n  addressing_style = virtual\n"
                          "[profile two]\nservices = own\n"
                          "[services own]\ns3 =\n  endpoint_url = https://two.example\n"));
  const std::string text = "[s3.b]\nprofile = \"two\"\n";
  const wire::StoreSettings stores = StoresOf(SettingsFrom(text, aws)).value();
  EXPECT_EQ(stores.s3[0].region, "one");
  EXPECT_EQ(stores.s3[0].endpoint, "https://one.example");
  EXPECT_EQ(stores.s3[0].ca_file, "/one.pem");
  EXPECT_EQ(stores.s3[0].addressing, wire::S3Addressing::kVirtual);
  wire::S3Settings second;
  second.bucket = "b";
  second.profile = "two";
  second.endpoint = "https://two.example";
  EXPECT_EQ(stores.s3[1], second);
  aws["AWS_REGION"] = "variable";
  EXPECT_EQ(StoresOf(SettingsFrom(text, aws))->s3[1].region, "variable");
  EXPECT_TRUE(PosixEnv().RemoveTree(directory));
}

TEST(StoresOf, WrongValue_IsNamedWithItsPlace) {
  for (const char* line : {"part-size = \"1Mi\"", "addressing = \"host\"", "connections = 0"}) {
    const auto stores = Stores("[s3]\nregion = \"x\"\n" + std::string(line) + "\n");
    ASSERT_FALSE(stores.has_value()) << line;
    EXPECT_EQ(stores.error().code, kUsage);
    EXPECT_THAT(stores.error().text, HasSubstr("f:3: s3."));
  }
}

TEST(StoresFor, CopyDir_NeedsTheSettingsOfItsBucket) {
  wire::JobSpec spec;
  spec.config.writing.output_dir = "/out";
  spec.config.shuffle.copy_dir = "s3://a/copies";
  const wire::StoreSettings needed = StoresFor(spec, Stores("[s3.a]\nregion = \"a\"\n").value());
  ASSERT_EQ(needed.s3.size(), 1u);
  EXPECT_EQ(needed.s3[0].region, "a");
}

TEST(StoresFor, Job_TakesOnlyTheSettingsOfItsBuckets) {
  const wire::StoreSettings stores =
      Stores("[s3.a]\nregion = \"a\"\n[s3.b]\nregion = \"b\"\n[hdfs]\nuser = \"u\"\n").value();
  wire::JobSpec spec;
  spec.config.writing.output_dir = "/out";
  spec.inputs = {{"/in", "", 1, 1}};
  EXPECT_EQ(StoresFor(spec, stores), wire::StoreSettings());
  spec.inputs.push_back({"s3://a/x", "", 1, 1});
  spec.config.writing.output_dir = "s3://other/out";
  const wire::StoreSettings needed = StoresFor(spec, stores);
  ASSERT_EQ(needed.s3.size(), 2u);
  EXPECT_EQ(needed.s3[0].bucket, "");
  EXPECT_EQ(needed.s3[1].bucket, "a");
  EXPECT_EQ(needed.hdfs_user, "");
  spec.inputs.push_back({"hdfs://h:9870/x", "", 1, 1});
  EXPECT_EQ(StoresFor(spec, stores).hdfs_user, "u");
}

}  // namespace
}  // namespace mr::submit
