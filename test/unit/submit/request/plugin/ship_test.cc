#include "submit/request/plugin/ship.h"

#include <gtest/gtest.h>

#include "common/io/shipped_files.h"
#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

Settings With(const std::string& option, std::vector<std::string> values) {
  Settings settings;
  settings.Replace(option, Setting{std::move(values), "--" + option});
  return settings;
}
// The names behind the plugin, each with a space in front; the error if there is one.
std::string NamesIn(const std::vector<ShippedPath>& paths) {
  const PluginCopy plugin = PluginCopy::Make(PosixEnv(), "p.so", "code");
  const Result<PluginCopy> copy = AddFiles(PosixEnv(), plugin, paths);
  if (!copy) return copy.error().text;
  EXPECT_TRUE(copy->bytes().starts_with("code"));
  const auto file = PosixEnv().OpenForRead(copy->path().value_or(""));
  const auto files = ListShippedFiles(**file);
  std::string names;
  for (const ShippedFile& each : *files) names += " " + each.name;
  return names;
}

TEST(ReadShippedPaths, NamesAndArchives) {
  const auto paths = ReadShippedPaths(With("ship", {"/a/tool.py", "/a/b#c", "/x#y#z"}));
  ASSERT_TRUE(paths) << paths.error().text;
  EXPECT_EQ(*paths,
            (std::vector<ShippedPath>{{"/a/tool.py", "tool.py"}, {"/a/b", "c"}, {"/x#y", "z"}}));
  EXPECT_EQ(ReadShippedPaths(With("ship-archive", {"/a.zip"})).value(),
            (std::vector<ShippedPath>{{"/a.zip", "a.zip", true}}));
  EXPECT_FALSE(ReadShippedPaths(With("ship", {"/a#"})));
}

TEST(AddFiles, FilesAndDirectories) {
  TemporaryTree tree;
  const std::string file = tree.Write("one.txt", "1");
  tree.Write("lib/a.py", "a");
  tree.Write("lib/sub/b.py", "b");
  EXPECT_EQ(NamesIn({{file, "x"}, {tree.Path("lib"), "lib"}}), " x lib/a.py lib/sub/b.py");
}

TEST(AddFiles, ScriptsAreExecutable) {
  TemporaryTree tree;
  const PluginCopy plugin = PluginCopy::Make(PosixEnv(), "p.so", "code");
  const Result<PluginCopy> copy = AddFiles(
      PosixEnv(), plugin,
      {{tree.Write("script", "#!/bin/sh\n"), "script"}, {tree.Write("data", "x"), "data"}});
  ASSERT_TRUE(copy) << copy.error().text;
  const auto file = PosixEnv().OpenForRead(copy->path().value_or(""));
  const auto files = ListShippedFiles(**file);
  EXPECT_EQ((*files)[0].mode & 0111, 0111u);
  EXPECT_EQ((*files)[1].mode & 0111, 0u);
}

TEST(AddFiles, Errors) {
  TemporaryTree tree;
  const std::string file = tree.Write("one.txt", "1");
  EXPECT_NE(NamesIn({{tree.Path("none"), "x"}}).find("there is no"), std::string::npos);
  EXPECT_NE(NamesIn({{file, "x"}, {file, "x"}}).find("two files are called x"), std::string::npos);
  EXPECT_NE(NamesIn({{file, "x", true}}).find("cannot unpack"), std::string::npos);
  EXPECT_NE(NamesIn({{file, "../x"}}).find("cannot be the name"), std::string::npos);
}

TEST(AddFiles, Error_PointsToItsPath) {
  TemporaryTree tree;
  const PluginCopy plugin = PluginCopy::Make(PosixEnv(), "p.so", "code");
  const std::vector<ShippedPath> paths = {{tree.Write("one.txt", "1"), "x"},
                                          {tree.Path("none.zip"), "y", /*is_archive=*/true}};
  const ShippedPath* failed = nullptr;
  EXPECT_FALSE(AddFiles(PosixEnv(), plugin, paths, &failed));
  ASSERT_EQ(failed, &paths[1]);
  EXPECT_STREQ(failed->option(), "ship-archive");
}

TEST(AddFiles, UnwatchedFiles_TravelButDoNotCount) {
  TemporaryTree tree;
  const PluginCopy plugin = PluginCopy::Make(PosixEnv(), "p.so", "plugin");
  const auto copy_with = [&](const std::string& code, const std::string& lines) {
    const ShippedPath unwatched{tree.Write("lines", lines), "lines", false, /*is_watched=*/false};
    return AddFiles(PosixEnv(), plugin, {{tree.Write("code", code), "code"}, unwatched}).value();
  };
  const PluginCopy first = copy_with("a", "1");
  EXPECT_NE(copy_with("a", "2").sha256(), first.sha256());
  EXPECT_EQ(copy_with("a", "2").watched_sha256(), first.watched_sha256());
  EXPECT_NE(copy_with("b", "1").watched_sha256(), first.watched_sha256());
}

}  // namespace
}  // namespace mr::submit
