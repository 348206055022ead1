#include "submit/request/inputs/input_lists.h"

#include <algorithm>
#include <cctype>
#include <string>
#include <utility>

#include "common/base/content.h"
#include "common/base/location.h"
#include "common/base/strings.h"
#include "submit/request/inputs/name_patterns.h"

namespace mr::submit {
namespace {

// Whether `text` names something that exists. In a pattern such as date=*/f.txt, only the first
// name with a wildcard must match.
bool InputExistsWithoutBraces(Env& env, std::string_view text) {
  const size_t wildcard = text.find_first_of("*?[");
  const Result<std::string> path = AbsolutePath(text);
  if (path && env.Exists(*path)) return true;
  if (wildcard == std::string_view::npos) return false;
  const size_t begin = text.rfind('/', wildcard) + 1;  // npos + 1 is 0
  const std::string_view name = text.substr(begin, text.find('/', wildcard) - begin);
  const Result<std::string> directory = AbsolutePath(begin == 0 ? "." : text.substr(0, begin));
  if (!directory) return false;
  const Result<std::vector<std::string>> names = env.ListDirectory(*directory);
  return names && std::any_of(names->begin(), names->end(),
                              [&](const auto& one) { return MatchName(name, one); });
}

bool InputExists(Env& env, std::string_view text) {
  if (InputExistsWithoutBraces(env, text)) return true;
  if (text.find('{') == std::string_view::npos) return false;
  const Result<std::vector<std::string>> texts = ExpandBraces(text);
  return texts && std::any_of(texts->begin(), texts->end(),
                              [&](const auto& one) { return InputExistsWithoutBraces(env, one); });
}

// People leave spaces around a name in a list, and file managers copy it with quotes.
void TidyListedName(Env& env, std::string& name) {
  std::string_view bare = Trim(name);
  if (bare.size() > 2 && bare.front() == '"' && bare.back() == '"')
    bare = bare.substr(1, bare.size() - 2);
  if (bare.size() < name.size() && !InputExists(env, name) && InputExists(env, bare))
    name = std::string(bare);
}

}  // namespace

Result<InputPattern> ParseTaggedInput(Env& env, std::string_view text, char separator) {
  const size_t end = text.find(separator);
  const bool tagged =
      end != std::string_view::npos && IsPlainWord(text.substr(0, end)) && !InputExists(env, text);
  const std::string_view path = tagged ? text.substr(end + 1) : text;
  const Result<std::string> local = ParseDataPath(path);
  if (!local && path.empty())
    return Fail(ErrorCode::kInvalidArgument, StrCat("'", text, "': the path is missing"));
  if (!local) return Fail(local.error());
  return InputPattern{std::string(path), std::string(tagged ? text.substr(0, end) : "")};
}

Result<std::vector<InputPattern>> ParseInputList(Env& env, std::string_view text, char end) {
  std::vector<InputPattern> inputs;
  if (text.starts_with(kUtf8Mark)) text.remove_prefix(kUtf8Mark.size());
  const bool has_lines = end == '\n';
  const Content content = JudgeContent(has_lines ? text.substr(0, kContentHeadBytes) : "");
  if (content.kind != ContentKind::kPlain) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("the list looks like ", content.name, ". ",
                       content.remedy.empty() ? "Decompress it first" : content.remedy));
  }
  if (has_lines && FindTextFlaw(text, "\n") == TextFlaw::kOnlyCr) end = '\r';
  for (std::string_view name : Split(text, end)) {
    // Lists written on Windows end their lines with CR LF.
    if (end == '\n' && name.ends_with('\r') && !InputExists(env, name)) name.remove_suffix(1);
    if (name.empty() || (has_lines && Trim(name).empty() && !InputExists(env, name))) continue;
    MR_ASSIGN_OR_RETURN(InputPattern input, ParseTaggedInput(env, name, '\t'));
    if (has_lines) TidyListedName(env, input.text);
    input.is_listed = true;
    inputs.push_back(std::move(input));
  }
  return inputs;
}

}  // namespace mr::submit
