#include "submit/project/project.h"

#include <algorithm>
#include <cctype>

#include "common/base/strings.h"
#include "common/options/option.h"
#include "submit/errors/exit_codes.h"

namespace mr::submit {
namespace {

constexpr std::string_view kName = "my_job", kType = "MyJob";

constexpr ProjectTemplate kTemplates[] = {
    {"wordcount", "counts the words of a text", "prose", "build/my_job.so sample", "-o out"},
    {"join", "joins lines by a field; for tables, table-join is simpler", "shop",
     "build/my_job.so -I users=sample/users.tsv -I orders=sample/orders.tsv", "-o out"},
    {"sort", "sorts rows by a column; the parts together are in order", "shop",
     "build/my_job.so sample/orders.tsv", "-o out -r 2"},
    {"csv", "reads CSV, and has a parameter and a counter", "prices", "build/my_job.so sample",
     "-o out -P most=5"},
    {"chain", "runs two jobs, the second on the output of the first", "shop",
     "build/my_job.so:Spent sample/orders.tsv",
     "-o out --then build/my_job.so:Largest -P k=5 -r 1"},
    {"empty", "has a map and a reduce to fill in", "prose", "build/my_job.so sample", "-o out"},
    {"table", "reads rows of Parquet, JSON lines or CSV, and writes Parquet", "visits",
     "build/my_job.so sample", "-o out --layout dataset"},
    {"table-join", "joins three tables with mr::Join and mr::Lookup", "store",
     "build/my_job.so -I left=sample/users.csv -I right=sample/orders.csv -f "
     "products=sample/products.csv",
     "-o out"},
    {"pagerank", "ranks the pages of a graph, in a pipeline with a loop", "links",
     "my_job.toml sample", "-o out --layout dataset", "make"},
};

constexpr std::string_view kKeywords =
    "alignas|alignof|and|and_eq|asm|auto|bitand|bitor|bool|break|case|catch|char|char8_t|char16_t|"
    "char32_t|class|compl|concept|const|consteval|constexpr|constinit|const_cast|continue|co_await|"
    "co_return|co_yield|decltype|default|delete|do|double|dynamic_cast|else|enum|explicit|export|"
    "extern|false|float|for|friend|goto|if|inline|int|long|mutable|namespace|new|noexcept|not|"
    "not_eq|nullptr|operator|or|or_eq|private|protected|public|register|reinterpret_cast|requires|"
    "return|short|signed|sizeof|static|static_assert|static_cast|struct|switch|template|this|"
    "thread_local|throw|true|try|typedef|typeid|typename|union|unsigned|using|virtual|void|"
    "volatile|wchar_t|while|xor|xor_eq";
constexpr std::string_view kTargetsOfCMake =
    "all|clean|depend|edit_cache|help|install|package|package_source|rebuild_cache|test";
// Members of mr::Job, which a struct of the same name would hide, and other types in the templates.
constexpr std::string_view kTakenTypes =
    "Combine|Emit|Group|GroupBy|Input|Key|OrderRow|Out|Output|Partition|ProductRow|Reduce|Table|"
    "Task|TotalRow|UserRow|Value|Values|View|VisitRow";

bool IsWordCharacter(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

// word_count -> WordCount
std::string TypeName(std::string_view name) {
  std::string type;
  for (const std::string_view word : Split(name, '_')) {
    if (word.empty()) continue;
    type += static_cast<char>(std::toupper(static_cast<unsigned char>(word.front())));
    type += word.substr(1);
  }
  return type;
}

bool IsPossible(std::string_view name) {
  const std::string type = TypeName(name);
  return std::all_of(name.begin(), name.end(), IsWordCharacter) && !type.empty() &&
         std::isalpha(static_cast<unsigned char>(type.front())) != 0 &&
         std::isdigit(static_cast<unsigned char>(name.front())) == 0 &&
         !IsChoice(kKeywords, name) && !IsChoice(kTargetsOfCMake, name) &&
         !IsChoice(kTakenTypes, type);
}

// The nearest possible name: "word-count" -> "word_count", "class" -> "my_class".
std::string ProposeName(std::string_view name) {
  std::string proposal;
  for (const char c : name) {
    if (IsWordCharacter(c) && c != '_')
      proposal += c;
    else if (!proposal.empty() && proposal.back() != '_')
      proposal += '_';
  }
  if (proposal.ends_with('_')) proposal.pop_back();
  if (proposal.empty()) return std::string(kName);
  return IsPossible(proposal) ? proposal : StrCat("my_", proposal);
}

std::string WithProjectName(std::string_view text, std::string_view name) {
  return ReplaceAll(ReplaceAll(text, kType, TypeName(name)), kName, name);
}

// The arguments of `mrsubmit COMMAND --local` in the project's directory.
std::string RunArguments(const ProjectTemplate& from) {
  return StrCat(from.input, " ", from.options);
}

}  // namespace

std::span<const ProjectTemplate> ProjectTemplates() { return kTemplates; }

Status CheckProjectName(std::string_view name) {
  if (IsPossible(name)) return {};
  return Fail(kUsage,
              StrCat("'", name, "' cannot be the name of a plugin; try ", ProposeName(name)));
}

std::vector<ProjectFile> MakeProject(const ProjectTemplate& from, std::string_view name) {
  const std::pair<std::string, std::string_view> folders[] = {
      {"every/", ""},
      {StrCat(from.name, "/"), ""},
      {StrCat("samples/", from.sample, "/"), "sample/"},
  };
  std::vector<ProjectFile> files;
  for (const auto& [folder, target] : folders) {
    for (const EmbeddedFile& file : TemplateFiles()) {
      if (!file.path.starts_with(folder)) continue;
      std::string text = ReplaceAll(file.text, "my_summary", from.summary);
      text = ReplaceAll(ReplaceAll(text, "my_run", RunArguments(from)), "my_input", from.input);
      std::string path = WithProjectName(StrCat(target, file.path.substr(folder.size())), name);
      // A template's own file replaces the one that every template gets.
      std::erase_if(files, [&](const ProjectFile& other) { return other.path == path; });
      files.push_back({std::move(path), WithProjectName(text, name)});
    }
  }
  return files;
}

Json ProjectJson(const NewProject& project) {
  Json paths = Json::array();
  for (const ProjectFile& file : project.files) paths.push_back(file.path);
  Json line = JsonLine("new");
  line.update({{"dir", project.directory},
               {"template", project.from},
               {"files", paths},
               {"next", project.next}});
  if (!project.install.empty()) line["install"] = project.install;
  return line;
}

Json TemplatesJson() {
  Json line = JsonLine("templates");
  Json& list = line["templates"] = Json::array();
  for (const ProjectTemplate& one : kTemplates)
    list.push_back({{"name", one.name}, {"summary", one.summary}});
  return line;
}

std::vector<std::string> NextCommands(const ProjectTemplate& from, std::string_view name,
                                      const std::string& prefix, const std::string& program) {
  // CMake looks in these two by itself.
  const bool usual = prefix == "/usr" || prefix == "/usr/local";
  return {StrCat("cmake -B build", usual ? "" : StrCat(" -DCMAKE_PREFIX_PATH=", ShellWord(prefix))),
          "cmake --build build", "ctest --test-dir build --output-on-failure",
          StrCat(ShellWord(program), " ", from.command, " --local ",
                 WithProjectName(RunArguments(from), name))};
}

}  // namespace mr::submit
