// What tests in a real browser share. Without chromium, they are skipped.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "test/support/browser.h"

// For a Status or a Result.
#define EXPECT_OK(expression)                                                                      \
  do {                                                                                             \
    const auto& status = (expression);                                                             \
    EXPECT_TRUE(status.has_value()) << #expression << ": " << (status ? "" : status.error().text); \
  } while (false)

namespace mr::test {

class BrowserTest : public testing::Test {
 protected:
  void SetUp() override {
    if (!Browser::IsInstalled()) GTEST_SKIP() << "needs chromium: apt-get install chromium";
    auto started = Browser::Start();
    ASSERT_TRUE(started.has_value()) << started.error().text;
    browser_ = std::move(*started);
  }
  void Open(const std::string& url) {
    const Status opened = browser_->Open(url);
    ASSERT_TRUE(opened.has_value()) << opened.error().text;
  }

  std::unique_ptr<Browser> browser_;
};

}  // namespace mr::test
