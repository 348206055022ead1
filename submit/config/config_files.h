// Configuration files and MR_* variables, as weaker layers under the command line:
// flag > variable > ./mr.toml (searched upwards) > ~/.config/mr/config.toml > /etc/mr/mr.toml.
//
// Keys: the names of global options at the top; [defaults] holds any long option of `run`;
// [cluster.NAME] holds ClusterKeys(); [local], [s3] and [hdfs] hold those of KeyTables(). The
// daemons' tables ([worker], [log], …) are ignored.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/io/env.h"
#include "common/options/toml_reader.h"
#include "submit/config/command_line.h"
#include "submit/config/settings.h"

namespace mr::submit {

using Variables = std::function<std::optional<std::string>(const std::string& name)>;

inline constexpr uint64_t kConfigBytesMax = 1u << 20;

struct ConfigPlaces {
  std::string working_directory;
  std::string home;
  std::string system_file = "/etc/mr/mr.toml";
};

// The existing configuration files, strongest first. --config replaces all others, and its file
// must exist. A ./mr.toml that others could change is left out: it could name their plugin, or
// their coordinator.
Result<std::vector<std::string>> ConfigFiles(Env& env, const ConfigPlaces& places,
                                             const Settings& flags, const Variables& variables);

// Which ./mr.toml was left out, and why, as a sentence; empty: none.
std::string IgnoredConfigFile(Env& env, const ConfigPlaces& places, const Settings& flags,
                              const Variables& variables);

// The file of this user, which may not exist.
std::string UserConfigFile(const ConfigPlaces& places, const Variables& variables);
// ./mr.toml, or the nearest one in a parent directory.
std::optional<std::string> ProjectConfigFile(Env& env, const ConfigPlaces& places);

const std::vector<std::string>& ClusterKeys();
// How much to keep of local runs.
const std::vector<Option>& LocalKeys();

// A table with keys of its own. Settings has them with the table's name: "local.history". Each also
// has a variable: MR_LOCAL_HISTORY.
struct KeyTable {
  std::string_view name;
  const std::vector<Option>& keys;
  bool for_each = false;  // tables below it have the same keys: "s3.BUCKET.region"
};
std::span<const KeyTable> KeyTables();

// The content of one file. Errors: kInvalidArgument with the file, the line and, for an unknown
// key, the nearest known name.
struct ConfigLayer {
  std::map<std::string, Setting> top;       // global options
  std::map<std::string, Setting> defaults;  // options of run
  std::map<std::string, std::map<std::string, Setting>> clusters;
};
Result<ConfigLayer> ParseConfig(std::string_view text, const std::string& path);
// The content of ConfigFiles(), in the same order.
Result<std::vector<ConfigLayer>> ReadConfigFiles(Env& env, const ConfigPlaces& places,
                                                 const Settings& flags, const Variables& variables);

// Parses a job file: long options of run, plugin, inputs, and a table [params].
Result<std::map<std::string, Setting>> ParseJobFile(std::string_view text, const std::string& path);
// The same for the table called `name` of a larger file, which may also have `other_keys`.
Result<Layer> ReadJobTable(TomlTable document, std::string_view name,
                           const std::vector<std::string>& other_keys);
// Parses a --param-file, which holds only lines `name = value`. Returns them as "name=value".
Result<std::vector<std::string>> ParseParamFile(std::string_view text, const std::string& path);

// Replaces --param-file in `layer` by the file's parameters, in front of those of --param. A
// parameter file is as strong as the layer that names it.
Status ReadParamFiles(Env& env, std::map<std::string, Setting>& layer);

// Adds variables and files as layers below `settings`. `for_run` adds [defaults] too.
Status AddWeakerLayers(Env& env, const ConfigPlaces& places, const Variables& variables,
                       bool for_run, Settings& settings);

}  // namespace mr::submit
