#include "common/web/page/page.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace mr::page {
namespace {

using testing::HasSubstr;
using testing::Not;

std::string_view TextAt(std::string_view path) {
  for (const File& file : Files())
    if (file.path == path) return file.text;
  return {};
}

size_t CountOf(std::string_view part, std::string_view text) {
  size_t count = 0;
  for (size_t at = text.find(part); at != text.npos; at = text.find(part, at + 1)) ++count;
  return count;
}

TEST(Page, Files_AreWhatThePageLoads) {
  const std::string_view html = TextAt("/");
  for (const char* path : {"/app.js", "/app.css", "/favicon.svg"}) {
    EXPECT_THAT(html, HasSubstr(std::string("\"") + path + "\""));
    EXPECT_FALSE(TextAt(path).empty()) << path;
  }
  EXPECT_EQ(CountOf("<script", html), 1u);
}

TEST(Page, Files_AreSmallTogether) {
  size_t bytes = 0;
  for (const File& file : Files()) bytes += file.text.size();
  EXPECT_GT(bytes, 10'000u);
  EXPECT_LE(bytes, 400'000u);  // half of it is Chart.js
}

TEST(Page, Files_HaveDifferentEtagsInQuotes) {
  for (const File& file : Files()) {
    EXPECT_TRUE(file.etag.starts_with('"') && file.etag.ends_with('"')) << file.etag;
    const auto same = [&](const File& other) { return other.etag == file.etag; };
    EXPECT_EQ(std::count_if(Files().begin(), Files().end(), same), 1);
  }
}

// `text` is defined before the scripts that use it.
TEST(Page, Files_JoinScriptsInTheirOrder) {
  const std::string_view script = TextAt("/app.js");
  EXPECT_LT(script.find("const saved ="), script.find("const kRoutes ="));
  EXPECT_LT(script.find("const kJobsPage ="), script.find("const kRoutes ="));
}

TEST(Page, Script_HasTheChartLibraryWithItsLicence) {
  EXPECT_THAT(TextAt("/app.js"), HasSubstr("Chart.js Contributors"));
  EXPECT_THAT(TextAt("/app.js"), HasSubstr("MIT License"));
}

TEST(Page, Files_NameNothingThatABrowserWouldLoad) {
  EXPECT_THAT(TextAt("/app.js"), Not(HasSubstr("sourceMappingURL")));
  EXPECT_THAT(TextAt("/app.css"), Not(HasSubstr("@import")));
  EXPECT_THAT(TextAt("/app.css"), Not(HasSubstr("url(http")));
  EXPECT_THAT(TextAt("/"), Not(HasSubstr("//")));
}

TEST(Page, Report_NeedsNoOtherFile) {
  const std::string html = Report(R"({"page":"/jobs/j1","answers":{}})");
  EXPECT_THAT(html, Not(HasSubstr("<link rel=\"stylesheet\"")));
  EXPECT_THAT(html, Not(HasSubstr("<script src")));
  EXPECT_THAT(html, Not(HasSubstr("href=\"/favicon.svg\"")));
  EXPECT_THAT(html, HasSubstr(R"({"page":"/jobs/j1","answers":{}})"));
  EXPECT_THAT(html, HasSubstr(TextAt("/app.css")));
  EXPECT_THAT(html, HasSubstr(TextAt("/app.js")));
  const size_t policy = html.find("Content-Security-Policy");
  EXPECT_LT(policy, html.find("<style"));
  EXPECT_LT(policy, html.find("<script"));
}

TEST(Page, Report_DataCannotEndItsElement) {
  const std::string html = Report(R"({"name":"</script><!--<script>alert(1)</script>"})");
  EXPECT_EQ(CountOf("</script", html), 2u);
  EXPECT_THAT(html, Not(HasSubstr("<!--")));
  EXPECT_THAT(html,
              HasSubstr(R"({"name":"\u003c/script>\u003c!--<script>alert(1)\u003c/script>"})"));
}

}  // namespace
}  // namespace mr::page
