#include "common/daemon/config_table.h"

#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "common/io/given_file.h"
#include "common/options/client_options.h"
#include "common/options/toml_reader.h"

namespace mr {
namespace {

constexpr const char* kTables[] = {"coordinator", "worker",  "log",   "auth", "defaults",
                                   "scheduling",  "cluster", "local", "s3",   "hdfs"};

Result<TomlTable> ReadToml(const std::string& path) {
  const Result<std::string> text = ReadGivenFile(PosixEnv(), path, 1u << 20);
  if (text) return ParseToml(*text, path);
  if (text.error().code == ErrorCode::kNotFound)
    return Fail(ErrorCode::kNotFound, StrCat("there is no configuration file ", path));
  return Fail(text.error());
}

// Whether it is a key of mrsubmit, which may share the file.
bool IsForClients(const std::string& name, const TomlNode& node) {
  const std::span<const Option> options = ClientOptions();
  return node.kind != TomlNode::Kind::kTable &&
         std::any_of(options.begin(), options.end(),
                     [&](const Option& option) { return option.name == name; });
}

Status CheckTables(const TomlTable& root) {
  const std::vector<std::string> known(std::begin(kTables), std::end(kTables));
  for (const auto& [name, node] : root) {
    const bool is_table = node.kind == TomlNode::Kind::kTable;
    if (IsForClients(name, node) || std::find(known.begin(), known.end(), name) != known.end())
      continue;
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(node.origin, ": unknown ", is_table ? "table [" : "key '", name,
                       is_table ? "]" : "'", DidYouMean(name, known)));
  }
  return {};
}

Result<ConfigTable> ReadTable(const TomlTable& root, const std::string& path,
                              const std::string& table, const std::vector<std::string>& known) {
  const auto found = root.find(table);
  if (found == root.end() || IsForClients(table, found->second)) return ConfigTable();
  if (found->second.kind != TomlNode::Kind::kTable)
    return Fail(ErrorCode::kInvalidArgument, StrCat(path, ": '", table, "' must be a table"));
  return ReadLayer(found->second.table, table, known);
}

// In [scheduling.users], alice = 3 means --user-weights alice=3.
Status ReadUserWeights(const TomlTable& root, ConfigTable& config) {
  const auto scheduling = root.find("scheduling");
  if (scheduling == root.end()) return {};
  const auto require_table = [](const TomlNode& node) -> Status {
    if (node.kind == TomlNode::Kind::kTable) return {};
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(node.origin, ": write [scheduling.users], with lines like alice = 3"));
  };
  MR_RETURN_IF_ERROR(require_table(scheduling->second));
  for (const auto& [key, node] : scheduling->second.table) {
    if (key != "users") return UnknownKey(node.origin, key, "scheduling", {"users"});
    MR_RETURN_IF_ERROR(require_table(node));
    Setting weights{{}, node.origin};
    for (const auto& [user, weight] : node.table) {
      MR_ASSIGN_OR_RETURN(const std::vector<std::string> values,
                          ValuesOf(weight, user, "scheduling.users"));
      weights.values.push_back(StrCat(user, "=", Join(values, ",")));
    }
    if (!weights.values.empty()) config.emplace("user-weights", std::move(weights));
  }
  return {};
}

}  // namespace

const std::vector<SharedTable>& SharedTables() {
  static const std::vector<SharedTable> tables = {{"log", "log-", {"level", "format", "file"}},
                                                  {"auth", "", {"auth", "key-file", "insecure"}}};
  return tables;
}

Result<ConfigTable> ReadConfigTable(const std::string& path, const std::string& table) {
  MR_ASSIGN_OR_RETURN(const TomlTable root, ReadToml(path));
  MR_RETURN_IF_ERROR(CheckTables(root));
  MR_ASSIGN_OR_RETURN(ConfigTable config, ReadTable(root, path, table, {}));
  if (table == "coordinator") {
    MR_RETURN_IF_ERROR(ReadUserWeights(root, config));
  }
  for (const SharedTable& shared : SharedTables()) {
    MR_ASSIGN_OR_RETURN(ConfigTable values, ReadTable(root, path, shared.name, shared.keys));
    for (auto& [key, value] : values) config.emplace(StrCat(shared.prefix, key), std::move(value));
  }
  return config;
}

}  // namespace mr
