#include "common/output/receipt.h"

#include <gtest/gtest.h>

#include "common/json/seal.h"
#include "test/support/memory_env.h"

namespace mr::test {
namespace {

constexpr char kText[] =
    R"({"v": 2, "job": "j42", "nonce": "0000000000000abc", "millrace": "1",
  "committed_at": "2025-12-01T09:14:18.250Z",
  "bad_records": [{"name": "_bad/part-m-00003.jsonl", "size_bytes": 9, "records": 2, "checksum": "0a"}],
  "files": [{"name": "part-r-00000", "size_bytes": 6, "records": 1, "checksum": "00000000000000ff"}]})";
constexpr char kOldText[] =
    R"({"format": 1, "job": "j42", "nonce": "0000000000000abc", "millrace": "1",
  "skipped_records": {"count": 1, "files": ["_bad/part-m-00003.jsonl"]},
  "output": {"files": [{"name": "part-r-00000", "bytes": 6, "records": 1, "xxh3": "00000000000000ff"}]}})";

TEST(Receipt, Parse_TakesWhatProvesAFile) {
  const auto receipt = ParseReceipt(kText);
  ASSERT_TRUE(receipt.has_value());
  EXPECT_EQ(receipt->job, (JobId{42, 0xabc}));
  EXPECT_EQ(receipt->files, (std::vector<wire::OutputFile>{{"part-r-00000", 6, 1, 0xff}}));
  EXPECT_EQ(receipt->bad_records,
            (std::vector<wire::OutputFile>{{"part-m-00003.jsonl", 9, 2, 10}}));
  EXPECT_EQ(receipt->committed_at, "2025-12-01T09:14:18.250Z");
}

TEST(Receipt, Parse_KnowsTheFirstFormat) {
  const auto receipt = ParseReceipt(kOldText);
  ASSERT_TRUE(receipt.has_value());
  EXPECT_EQ(receipt->job, (JobId{42, 0xabc}));
  EXPECT_EQ(receipt->files, (std::vector<wire::OutputFile>{{"part-r-00000", 6, 1, 0xff}}));
  EXPECT_EQ(receipt->bad_records, (std::vector<wire::OutputFile>{{"part-m-00003.jsonl"}}));
}

TEST(Receipt, Changed_IsKnownOfTextsWithAChecksum) {
  std::string sealed = SealedText(Json::parse(kText));
  EXPECT_FALSE(ParseReceipt(sealed)->changed);
  sealed.replace(sealed.find("09:14"), 5, "09:15");
  EXPECT_TRUE(ParseReceipt(sealed)->changed);
  EXPECT_TRUE(ParseReceipt(kText)->changed) << "its checksum was removed";
  EXPECT_FALSE(ParseReceipt(kOldText)->changed);
}

TEST(Receipt, Parse_OfOtherTexts_GivesNone) {
  std::string newer = kText;
  newer.replace(newer.find('2'), 1, "3");
  std::string escapes = kText;
  escapes.replace(escapes.find("part-r-00000"), 12, "../../secret");
  for (const std::string& text :
       {std::string(), std::string("{}"), std::string("[1]"), std::string("{\"millrace\": \"1\"}"),
        std::string(kText).substr(0, 100), escapes, newer})
    EXPECT_FALSE(ParseReceipt(text)) << text;
}

TEST(Receipt, Read_TellsMissingFromUnreadable) {
  MemoryEnv env;
  env.Write("/out/_SUCCESS", kText);
  env.Write("/hadoop/_SUCCESS", "");
  EXPECT_TRUE((*ReadReceipt(env, "/out/_SUCCESS")).has_value());
  EXPECT_FALSE((*ReadReceipt(env, "/hadoop/_SUCCESS")).has_value());
  EXPECT_FALSE((*ReadReceipt(env, "/none/_SUCCESS")).has_value());
}

TEST(Receipt, Nonce_IsOptionalOnlyInTheFirstFormat) {
  const auto without_nonce = [](const char* text) {
    Json json = Json::parse(text);
    json.erase("nonce");
    return ParseReceipt(json.dump());
  };
  EXPECT_FALSE(without_nonce(kText).has_value());
  const Receipt receipt = without_nonce(kOldText).value_or(Receipt{});
  EXPECT_EQ(receipt.job, (JobId{42, 0}));
  EXPECT_FALSE(receipt.bad_records_have_sums);
  EXPECT_TRUE(receipt.MayBeOf({42, 7}));
  EXPECT_FALSE(receipt.MayBeOf({43, 7}));
  EXPECT_FALSE(ParseReceipt(kText)->MayBeOf({42, 7}));
}

}  // namespace
}  // namespace mr::test
