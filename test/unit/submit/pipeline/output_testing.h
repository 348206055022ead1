// Outputs with recipes, as jobs leave them in a file system or in a store.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/json/seal.h"
#include "common/output/labels.h"
#include "common/output/store_output.h"
#include "common/store/object_store.h"
#include "common/store/store_clients.h"
#include "submit/pipeline/freshness.h"
#include "submit/pipeline/recipe.h"
#include "submit/pipeline/stored_output.h"
#include "test/support/memory_env.h"
#include "test/support/memory_store.h"

namespace mr::submit::outputs {

using Parts = std::map<std::string, std::string>;  // name -> content

template <class T>
T Must(Result<T> result) {
  EXPECT_TRUE(result.has_value()) << result.error().text;
  return result ? std::move(*result) : T();
}

inline RecipeFile File(std::string path, uint64_t size_bytes = 1, int64_t mtime_ns = 1) {
  return {{std::move(path), "", size_bytes, mtime_ns}};
}

inline PluginJob JobWithParam() {
  PluginJob job;
  job.name = "Job";
  job.params = {{"n", "int", "3", ""}};
  return job;
}

inline Recipe RecipeFor(std::vector<RecipeFile> inputs, const RunOptions& options = {},
                        const std::string& code = "code") {
  return Must(MakeRecipe(PosixEnv(), options, Sha256Hex(code), JobWithParam(), std::move(inputs)));
}

// Of j7, submitted on the first day of 2020. Parts whose names begin with _bad/ are bad records.
inline Json ReceiptFor(const Recipe& recipe, const Parts& parts) {
  Json files = Json::array(), bad = Json::array();
  for (const auto& [name, content] : parts) {
    (name.starts_with("_bad/") ? bad : files)
        .push_back({{"name", name},
                    {"size_bytes", content.size()},
                    {"records", 1},
                    {"checksum", JsonBits(Hash64(content))}});
  }
  Json receipt = ParseJson(R"({"v": 2, "job": "j7", "nonce": "77", "millrace": "1",
      "plugin_job": "Job", "submitted_at": "2020-01-01T00:00:00.000Z",
      "committed_at": "2020-01-01T00:00:01.000Z", "failed_tasks": [],
      "counters": {"user": {"pages": 5}, "engine": {}},
      "config": {"reducers": 1, "combine": true}})");
  receipt["plugin_sha256"] = recipe.plugin_sha256;
  receipt["files"] = std::move(files);
  receipt["bad_records"] = std::move(bad);
  receipt["config"]["params"] = recipe.params;
  receipt["config"]["labels"] =
      Labels{{kRecipeLabel, recipe.sha256}, {kRecipePartsLabel, ShortDigests(recipe)}};
  return receipt;
}

// Runs each test in a file system (false) and in an object store (true).
class InBothPlaces : public testing::TestWithParam<bool> {
 protected:
  Env& env() { return GetParam() ? *bucket_ : static_cast<Env&>(files_); }
  std::string Path(const std::string& name) const {
    return StrCat(GetParam() ? "s3://box/top/" : "/top/", name);
  }
  void Write(const std::string& name, const std::string& content) {
    if (GetParam())
      store_.Write(KeyOf(Path(name)), content);
    else
      files_.Write(Path(name), content);
  }
  void Remove(const std::string& name) {
    EXPECT_TRUE(GetParam() ? store_.Delete(std::vector{KeyOf(Path(name))})
                           : files_.RemoveFile(Path(name)));
  }
  void WriteOutput(const std::string& name, const Parts& parts, const Json& receipt) {
    for (const auto& [part, content] : parts) Write(JoinPath(name, part), content);
    Write(JoinPath(name, "_SUCCESS"), SealedText(receipt));
  }
  void Finish(const std::string& name, const Recipe& recipe,
              const Parts& parts = {{"part-r-00000", "zero"}, {"part-r-00001", "one"}}) {
    WriteOutput(name, parts, ReceiptFor(recipe, parts));
  }
  StoredOutput Read(const std::string& name) { return Must(ReadStoredOutput(env(), Path(name))); }
  // All files, and the empty directories of a file system, with a slash at their end.
  std::vector<std::string> Everything() {
    std::vector<std::string> names;
    for (const auto& [key, object] : store_.objects()) names.push_back(key.substr(4));
    for (const auto& [path, content] : files_.Tree("/top")) {
      if (path != "/top/") names.push_back(path.substr(5));
    }
    return names;
  }

  test::MemoryEnv files_;
  test::MemoryStore& store_ = *new test::MemoryStore;  // owned by bucket_
  const std::unique_ptr<Env> bucket_ = MakeS3Env(std::unique_ptr<ObjectStore>(&store_));
};

inline std::string PlaceName(const testing::TestParamInfo<bool>& place) {
  return place.param ? "Store" : "Files";
}

}  // namespace mr::submit::outputs
