// Access to a real HDFS for tests: test/system/stores/hdfs_test.sh starts one and sets MR_TEST_HDFS
// to hdfs://HOST:PORT.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "common/base/mutex.h"
#include "common/base/random.h"
#include "common/base/strings.h"
#include "common/store/store_clients.h"
#include "common/store/webhdfs.h"

namespace mr::test {

// Passes requests on. The answer to each change is lost once, so the change is made twice; answers
// to uploads are always lost.
class LossyHttp final : public HttpClient {
 public:
  Result<HttpAnswer> Do(const HttpRequest& request) override {
    Result<HttpAnswer> answer = http_->Do(request);
    const MutexLock lock(mutex_);
    if (request.method == "GET" || !lost_.insert(request.url).second) return answer;
    return Fail(ErrorCode::kUnavailable, "the answer is lost");
  }
  Result<std::unique_ptr<HttpUpload>> Begin(const HttpRequest& request) override {
    MR_ASSIGN_OR_RETURN(auto upload, http_->Begin(request));
    return std::make_unique<Upload>(std::move(upload));
  }

 private:
  class Upload final : public HttpUpload {
   public:
    explicit Upload(std::unique_ptr<HttpUpload> upload) : upload_(std::move(upload)) {}
    Status Append(std::string_view bytes) override { return upload_->Append(bytes); }
    Result<HttpAnswer> Finish() override {
      MR_RETURN_IF_ERROR(upload_->Finish());
      return Fail(ErrorCode::kUnavailable, "the answer is lost");
    }

   private:
    const std::unique_ptr<HttpUpload> upload_;
  };

  const std::unique_ptr<HttpClient> http_ = MakeHttpClient({});
  Mutex mutex_;
  std::set<std::string> lost_ MR_GUARDED_BY(mutex_);
};

// Each test has a directory of its own. Skipped without a server.
class HdfsTest : public testing::Test {
 protected:
  void SetUp() override {
    const char* const server = std::getenv("MR_TEST_HDFS");
    if (server == nullptr) GTEST_SKIP() << "MR_TEST_HDFS names no HDFS";
    authority_ = SplitHdfsPath(server).authority;
    root_ = StrCat(server, "/unit-", RandomSeed());
    env_ = MakeHdfsEnv(authority_, {});
    ASSERT_TRUE(env_->CreateDirectories(root_));
  }
  void TearDown() override {
    if (env_ == nullptr) return;
    EXPECT_TRUE(env_->RemoveTree(root_));
  }
  std::string Path(std::string_view name) const { return JoinPath(root_, name); }

  std::string authority_, root_;
  std::unique_ptr<Env> env_;
};

}  // namespace mr::test
