// gen: generates test data with known results.
#include <algorithm>

#include "common/base/strings.h"
#include "common/io/given_file.h"
#include "common/output/data_manifest.h"
#include "submit/commands/commands.h"
#include "submit/gen/data_files.h"
#include "submit/gen/kinds.h"
#include "submit/local/new_directory.h"
#include "submit/views/byte_progress.h"

namespace mr::submit {
namespace {

// Options that only some kinds have.
struct OwnOption {
  std::string_view option;
  std::string_view kinds;
};
constexpr OwnOption kOwnOptions[] = {
    {"words", "text|small-files"},
    {"zipf", "text|small-files|tsv|skew"},
    {"share", "skew"},
    {"orphans", "tsv"},
    {"bad", "tsv"},
};

Result<const DataKind*> FindKind(const std::string& name) {
  const std::span<const DataKind> kinds = DataKinds();
  const auto found = std::ranges::find(kinds, name, &DataKind::name);
  if (found != kinds.end()) return &*found;
  std::vector<std::string> names;
  for (const DataKind& kind : kinds) names.emplace_back(kind.name);
  return Fail(kUsage, CheckChoice(Join(names, "|"), name).error().text);
}

Status CheckOptionsOf(const Settings& settings, std::string_view kind) {
  for (const auto& [option, kinds] : kOwnOptions) {
    if (settings.Has(option) && !IsChoice(kinds, kind))
      return settings.Wrong(option, StrCat(kind, " has no such option"));
  }
  return {};
}

// The words of the file that --words names.
Result<Vocabulary> ReadVocabulary(const Invocation& invocation) {
  constexpr uint64_t kBytesMax = 256u << 20;
  const Settings& settings = invocation.settings;
  const Result<std::string> path = AbsolutePath(settings.Get("words"));
  const Result<std::string> text = path ? ReadGivenFile(invocation.env, *path, kBytesMax) : path;
  if (!text) return settings.Wrong("words", text.error().text);
  Vocabulary vocabulary = VocabularyOf(*text);
  if (vocabulary.empty()) return settings.Wrong("words", StrCat(*path, " has no words"));
  return vocabulary;
}

struct Plan {
  const DataKind* kind = nullptr;
  DataRequest request;
  uint64_t parts = 0;
};

Result<Plan> ReadPlan(const Invocation& invocation) {
  const auto number = [&](std::string_view name) { return NumberOption(invocation, name); };
  Plan plan;
  MR_ASSIGN_OR_RETURN(plan.kind, FindKind(invocation.arguments[0]));
  MR_RETURN_IF_ERROR(CheckOptionsOf(invocation.settings, plan.kind->name));
  DataRequest& request = plan.request;
  MR_ASSIGN_OR_RETURN(request.size_bytes, number("size"));
  MR_ASSIGN_OR_RETURN(request.seed, number("seed"));
  MR_ASSIGN_OR_RETURN(const uint64_t zipf_percent, number("zipf"));
  request.zipf = static_cast<double>(zipf_percent) / 100;
  MR_ASSIGN_OR_RETURN(request.share_permille, number("share"));
  MR_ASSIGN_OR_RETURN(request.orphans_permille, number("orphans"));
  MR_ASSIGN_OR_RETURN(request.bad_permille, number("bad"));
  if (invocation.settings.Has("words")) {
    MR_ASSIGN_OR_RETURN(request.vocabulary, ReadVocabulary(invocation));
  }
  plan.parts = (request.size_bytes - 1) / plan.kind->file_bytes + 1;
  if (invocation.settings.Has("parts")) {
    MR_ASSIGN_OR_RETURN(plan.parts, number("parts"));
  }
  return plan;
}

// The entries of `directory`, which the new data replaces. Errors: kAlreadyExists if it must not.
Result<std::vector<std::string>> FindReplaced(const Invocation& invocation,
                                              const std::string& directory) {
  MR_ASSIGN_OR_RETURN(std::vector<std::string> names, NamesIn(invocation.env, directory));
  if (names.empty()) return names;
  if (!invocation.settings.Flag("overwrite")) {
    return Fail(
        ErrorCode::kAlreadyExists,
        StrCat(directory, " is not empty; --overwrite replaces data that this command wrote"));
  }
  MR_RETURN_IF_ERROR(CheckIsOldData(invocation.env, directory, names));
  return names;
}

// Writes the data and its manifest to `draft`, and returns the manifest.
Result<Json> WriteDraft(const Invocation& invocation, const Plan& plan, const std::string& draft) {
  const Dataset data = plan.kind->make(plan.request);
  const std::vector<DataFile> files =
      CutIntoFiles(data, plan.parts, plan.kind->sizes, plan.request.seed);
  ByteProgress progress(invocation.console, "writing", plan.request.size_bytes);
  MR_ASSIGN_OR_RETURN(const Json content, WriteData(invocation.env, draft, data, files,
                                                    [&](uint64_t bytes) { progress.Add(bytes); }));
  Json manifest = MakeManifest(plan.kind->name, plan.request.seed, content);
  MR_RETURN_IF_ERROR(
      ReplaceFile(invocation.env, JoinPath(draft, kManifestFile), DumpJson(manifest) + "\n"));
  return manifest;
}

// Returns the manifest.
Result<Json> Make(const Invocation& invocation, const Plan& plan, const std::string& directory) {
  MR_ASSIGN_OR_RETURN(const std::vector<std::string> replaced, FindReplaced(invocation, directory));
  MR_ASSIGN_OR_RETURN(const std::unique_ptr<NewDirectory> made,
                      NewDirectory::Begin(invocation.env, directory));
  MR_ASSIGN_OR_RETURN(Json manifest, WriteDraft(invocation, plan, made->draft()));
  // The old files may have changed in the meantime.
  if (!replaced.empty()) MR_RETURN_IF_ERROR(CheckIsOldData(invocation.env, directory, replaced));
  MR_RETURN_IF_ERROR(made->Publish(replaced));
  return manifest;
}

}  // namespace

Result<int> GenCommand(Invocation& invocation) {
  MR_ASSIGN_OR_RETURN(const Plan plan, ReadPlan(invocation));
  MR_ASSIGN_OR_RETURN(const std::string directory, AbsolutePath(invocation.arguments[1]));
  MR_ASSIGN_OR_RETURN(const Json manifest, Make(invocation, plan, directory));
  if (invocation.console.json()) {
    invocation.console.Out(DumpJson(manifest) + "\n");
    return kExitDone;
  }
  const auto number = [&](const char* name) { return manifest.at(name).get<uint64_t>(); };
  invocation.console.Out(
      StrCat("created ", invocation.arguments[1], ": ", FormatCounted(number("records"), "record"),
             " in ", FormatCounted(number("files"), "file"), " (", FormatSize(number("size_bytes")),
             "); manifest.json has the known results\n"));
  return kExitDone;
}

}  // namespace mr::submit
