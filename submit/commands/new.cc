// new: creates a plugin project that is ready to build, test and run.
#include "common/base/strings.h"
#include "common/io/paths.h"
#include "submit/commands/commands.h"
#include "submit/local/new_directory.h"
#include "submit/project/project.h"

namespace mr::submit {
namespace {

// Where the project finds Millrace.
struct Installation {
  std::string prefix;
  std::string program;  // how to call mrsubmit
  std::string install;  // the command that installs Millrace first; empty if it is installed
};

// "mrsubmit" if the shell finds this program by that name, else its path.
std::string ProgramName(const Invocation& invocation, const std::string& programs) {
  constexpr std::string_view kProgram = "mrsubmit";
  const std::string own = JoinPath(programs, kProgram);
  const std::string variable = invocation.variables("PATH").value_or("");
  for (const std::string_view folder : Split(variable, ':')) {
    const std::string found = JoinPath(folder, kProgram);
    if (folder.empty() || !invocation.env.Exists(found)) continue;
    return RealPath(found) == RealPath(own) ? std::string(kProgram) : own;
  }
  return own;
}

Result<Installation> FindInstallation(const Invocation& invocation) {
  MR_ASSIGN_OR_RETURN(const std::string programs, ProgramDirectory());
  Installation found{ParentPath(programs), ProgramName(invocation, programs), ""};
  if (invocation.env.Exists(JoinPath(found.prefix, "include/mr/mr.hpp"))) return found;
  // Without the headers, it can be a build tree, or an installation of the programs alone.
  const std::string build = found.prefix;
  if (invocation.env.Exists(JoinPath(build, "CMakeCache.txt"))) {
    found.prefix = JoinPath(invocation.places.home, ".local");
    found.install =
        StrCat("cmake --install ", ShellWord(build), " --prefix ", ShellWord(found.prefix));
    return found;
  }
  return Fail(ErrorCode::kUnsupported,
              StrCat("the headers of Millrace are not in ", build,
                     "/include; install them there with: cmake --install BUILD --prefix ", build));
}

Result<const ProjectTemplate*> FindTemplate(const Settings& settings) {
  const std::span<const ProjectTemplate> all = ProjectTemplates();
  std::vector<std::string> names;
  for (const ProjectTemplate& one : all) names.emplace_back(one.name);
  return settings.Choice("template", names, 0).map([&](size_t index) { return &all[index]; });
}

int ListTemplates(const Console& console) {
  std::string text;
  for (const ProjectTemplate& one : ProjectTemplates())
    text += StrCat(one.name, std::string(12 - one.name.size(), ' '), one.summary, "\n");
  console.Out(console.json() ? DumpJson(TemplatesJson()) + "\n" : text);
  return kExitDone;
}

// All files, or none.
Status Write(Env& env, const std::string& directory, const std::vector<ProjectFile>& files) {
  MR_ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesIn(env, directory));
  if (!names.empty())
    return Fail(ErrorCode::kAlreadyExists,
                StrCat(directory, " is not empty; choose another --dir"));
  MR_ASSIGN_OR_RETURN(const std::unique_ptr<NewDirectory> made,
                      NewDirectory::Begin(env, directory));
  for (const ProjectFile& file : files) {
    const std::string path = JoinPath(made->draft(), file.path);
    MR_RETURN_IF_ERROR(env.CreateDirectories(ParentPath(path)));
    MR_RETURN_IF_ERROR(ReplaceFile(env, path, file.text));
  }
  return made->Publish();
}

// `shown`: the directory as the user has named it.
std::string CreatedText(const std::string& shown, const NewProject& project) {
  std::string text = StrCat("created ", shown, "/ (");
  for (const ProjectFile& file : project.files)
    if (file.path.find('/') == std::string::npos) text += file.path + ", ";
  text += "sample/)\nnext:\n";
  if (!project.install.empty()) {
    text += StrCat("  ", project.install,
                   "   # once: CMake finds Millrace only where it is installed\n");
  }
  text += StrCat("  cd ", ShellWord(shown), "\n");
  for (const std::string& command : project.next) text += StrCat("  ", command, "\n");
  return text;
}

// Everything about the project `name`; writes nothing.
Result<NewProject> PlanProject(const Invocation& invocation, const std::string& name,
                               const std::string& directory) {
  MR_RETURN_IF_ERROR(CheckProjectName(name));
  MR_ASSIGN_OR_RETURN(const ProjectTemplate* from, FindTemplate(invocation.settings));
  MR_ASSIGN_OR_RETURN(const Installation installation, FindInstallation(invocation));
  NewProject project;
  MR_ASSIGN_OR_RETURN(project.directory, AbsolutePath(directory));
  project.from = from->name;
  project.files = MakeProject(*from, name);
  project.next = NextCommands(*from, name, installation.prefix, installation.program);
  project.install = installation.install;
  return project;
}

}  // namespace

Result<int> NewCommand(Invocation& invocation) {
  const Console& console = invocation.console;
  if (invocation.settings.Flag("list")) return ListTemplates(console);
  if (invocation.arguments.empty())
    return UsageStop(invocation, "the name of the project is missing");
  const std::string& name = invocation.arguments.front();
  const std::string shown = invocation.settings.Get("dir", name);
  MR_ASSIGN_OR_RETURN(const NewProject project, PlanProject(invocation, name, shown));
  MR_RETURN_IF_ERROR(Write(invocation.env, project.directory, project.files));
  console.Out(console.json() ? DumpJson(ProjectJson(project)) + "\n" : CreatedText(shown, project));
  return kExitDone;
}

}  // namespace mr::submit
