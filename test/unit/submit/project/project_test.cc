#include "submit/project/project.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "common/base/strings.h"
#include "submit/commands/commands.h"

namespace mr::submit {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(CheckProjectName, ProposesAPossibleName) {
  for (const char* name : {"wordcount", "WordCount", "_x", "a1", "sort", "main"})
    EXPECT_TRUE(CheckProjectName(name).has_value()) << name;
  const std::map<std::string, std::string> proposals = {{"word-count", "word_count"},
                                                        {"2nd", "my_2nd"},
                                                        {"class", "my_class"},
                                                        {"test", "my_test"},
                                                        {"Emit", "my_Emit"},
                                                        {"value", "my_value"},
                                                        {"", "my_job"},
                                                        {"--", "my_job"},
                                                        {"_1", "my_1"},
                                                        {"../up", "up"},
                                                        {"caf\xc3\xa9 noir", "caf_noir"}};
  for (const auto& [name, proposal] : proposals) {
    const Status possible = CheckProjectName(name);
    ASSERT_FALSE(possible.has_value()) << name;
    EXPECT_THAT(possible.error().text, HasSubstr("; try " + proposal));
    EXPECT_TRUE(CheckProjectName(proposal).has_value()) << proposal;
  }
}

TEST(MakeProject, EveryTemplateIsComplete) {
  for (const ProjectTemplate& from : ProjectTemplates()) {
    std::map<std::string, std::string> files;
    uint64_t samples = 0;
    for (const ProjectFile& file : MakeProject(from, "spending_by_user")) {
      EXPECT_TRUE(files.emplace(file.path, file.text).second) << file.path;
      const bool sample = file.path.starts_with("sample/");
      samples += sample && file.text.size() >= 1024 ? 1 : 0;
      for (const char* name : {"my_job", "my_run", "my_input", "my_summary", "MyJob"})
        EXPECT_THAT(file.text, Not(HasSubstr(name))) << file.path;
    }
    for (const char* name : {".gitignore", "CMakeLists.txt", "README.md", "spending_by_user.cpp",
                             "spending_by_user.hpp", "spending_by_user_test.cpp"})
      EXPECT_FALSE(files[name].empty()) << from.name << " has no " << name;
    EXPECT_GE(samples, 2u) << from.name;
    EXPECT_THAT(files["README.md"],
                HasSubstr(NextCommands(from, "spending_by_user", "/usr", "mrsubmit").back()));
    EXPECT_THAT(files["README.md"], HasSubstr("mrsubmit test build/spending_by_user.so"));
  }
}

TEST(NextCommands, NameThePrefixOnlyIfCMakeNeedsIt) {
  const ProjectTemplate& from = ProjectTemplates().front();
  EXPECT_EQ(NextCommands(from, "x", "/usr/local", "mrsubmit"),
            (std::vector<std::string>{"cmake -B build", "cmake --build build",
                                      "ctest --test-dir build --output-on-failure",
                                      "mrsubmit run --local build/x.so sample -o out"}));
  EXPECT_EQ(NextCommands(from, "x", "/opt/mill race", "mrsubmit").front(),
            "cmake -B build -DCMAKE_PREFIX_PATH='/opt/mill race'");
}

// The command line offers exactly the templates that exist.
TEST(ProjectTemplates, AreTheChoicesOfNew) {
  const CommandSpec* command = FindCommand(Commands(), "new");
  ASSERT_NE(command, nullptr);
  std::string names;
  for (const ProjectTemplate& one : ProjectTemplates())
    names += StrCat(names.empty() ? "" : "|", one.name);
  EXPECT_EQ(command->options.front().choices, names);
  EXPECT_EQ(command->options.front().default_value, ProjectTemplates().front().name);
}

}  // namespace
}  // namespace mr::submit
