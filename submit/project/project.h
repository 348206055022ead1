// The projects that `mrsubmit new` makes. Their files come from apps/templates, where they are
// called my_job, with the struct MyJob.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/embedded_file.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace mr::submit {

std::span<const EmbeddedFile> TemplateFiles();  // all files in apps/templates

struct ProjectTemplate {
  std::string_view name;  // of its folder
  std::string_view summary;
  std::string_view sample;  // the folder below "samples" with the input
  // The arguments of `mrsubmit COMMAND --local` in the project's directory. After `run`, `mrsubmit
  // test` takes the first part, too.
  std::string_view input;
  std::string_view options;
  std::string_view command = "run";
};
// The first one is the default.
std::span<const ProjectTemplate> ProjectTemplates();

// The name becomes part of file names, CMake targets and a C++ type. Errors: kUsage that proposes a
// valid name.
Status CheckProjectName(std::string_view name);

struct ProjectFile {
  std::string path;  // relative
  std::string text;
};
// `name` has passed CheckProjectName.
std::vector<ProjectFile> MakeProject(const ProjectTemplate& from, std::string_view name);

// Both as `mrsubmit new --json` prints them.
struct NewProject {
  std::string directory;  // absolute
  std::string_view from;  // its template's name
  std::vector<ProjectFile> files;
  std::vector<std::string> next;  // from NextCommands()
  std::string install;  // the command that installs Millrace first; empty if it is installed
};
Json ProjectJson(const NewProject& project);
Json TemplatesJson();  // with --list

// The commands that build, test and run the project, in its directory. `prefix`: where Millrace is
// installed. `program`: how to call mrsubmit.
std::vector<std::string> NextCommands(const ProjectTemplate& from, std::string_view name,
                                      const std::string& prefix, const std::string& program);

}  // namespace mr::submit
