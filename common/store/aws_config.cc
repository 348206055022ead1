#include "common/store/aws_config.h"

#include <cstdint>
#include <initializer_list>
#include <utility>

#include "common/base/strings.h"
#include "common/io/env.h"

namespace mr {
namespace {

constexpr uint64_t kAwsFileBytesMax = 16u << 20;

AwsValue FirstAwsValue(std::initializer_list<AwsValue> values) {
  for (const AwsValue& value : values) {
    if (!value.text.empty()) return value;
  }
  return {};
}

// `header`: "[default]" or "[profile "a b"]"
std::string AwsSectionName(std::string_view header) {
  constexpr std::string_view kPrefix = "profile ";
  std::string_view name = Trim(header.substr(1, header.find(']') - 1));
  if (name.starts_with(kPrefix)) name = Trim(name.substr(kPrefix.size()));
  if (name.size() > 1 && (name.front() == '"' || name.front() == '\'') && name.back() == name[0])
    name = name.substr(1, name.size() - 2);
  return std::string(name);
}

}  // namespace

Profiles ParseProfiles(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  Profiles profiles;
  std::map<std::string, std::string>* section = nullptr;
  std::string parent;  // the last setting that was not nested
  size_t parent_indent = 0;
  for (const std::string_view line : Split(text, '\n')) {
    const std::string_view plain = Trim(line);
    if (plain.empty() || plain.front() == '#' || plain.front() == ';') continue;
    if (plain.front() == '[') {
      section = &profiles[AwsSectionName(plain)];
      parent.clear();
      continue;
    }
    const size_t separator = plain.find_first_of("=:");
    if (section == nullptr || separator == std::string_view::npos) continue;
    std::string name = Lowercase(Trim(plain.substr(0, separator)));
    const size_t indent = line.find_first_not_of(" \t");
    if (!parent.empty() && indent > parent_indent) {
      name = StrCat(parent, ".", name);
    } else {
      parent = name;
      parent_indent = indent;
    }
    (*section)[name] = Trim(plain.substr(separator + 1));
  }
  return profiles;
}

AwsValue AwsProfile::Find(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? AwsValue{} : found->second;
}

AwsConfig::AwsConfig(GetVariable variable) : variable_(std::move(variable)) {}

Result<AwsConfig> AwsConfig::Read(const GetVariable& variable) {
  AwsConfig config(variable);
  const std::string home = variable("HOME");
  // The values of the second file override those of the first.
  for (const auto& [file, file_variable] :
       {std::pair{"config", "AWS_CONFIG_FILE"},
        std::pair{"credentials", "AWS_SHARED_CREDENTIALS_FILE"}}) {
    std::string shown = variable(file_variable);
    if (shown.empty()) shown = StrCat("~/.aws/", file);
    const bool in_home = shown.starts_with("~/");
    if (in_home && home.empty()) continue;
    const std::string path = in_home ? JoinPath(home, shown.substr(2)) : shown;
    // A device holds no profiles: /dev/null is the usual way to turn a file off.
    if (const auto stat = PosixEnv().Stat(path); stat && !stat->is_regular) continue;
    const Result<std::string> text = ReadWholeFile(PosixEnv(), path, kAwsFileBytesMax);
    if (!text && text.error().code == ErrorCode::kNotFound) continue;
    if (!text) return Fail(text.error());
    for (const auto& [section, values] : ParseProfiles(*text)) {
      const std::string origin = StrCat("the profile \"", Printable(section), "\" of ", shown);
      std::map<std::string, AwsValue>& merged = config.profiles_[section].values_;
      // A token is valid only with the key that it was issued for.
      if (values.contains("aws_access_key_id")) merged.erase("aws_session_token");
      for (const auto& [name, value] : values) merged[name] = {value, origin};
    }
  }
  return config;
}

const AwsProfile* AwsConfig::Profile(const std::string& name) const {
  const auto found = profiles_.find(name);
  return found == profiles_.end() ? nullptr : &found->second;
}

AwsValue AwsConfig::SelectedProfile() const {
  return FirstAwsValue({Variable("AWS_PROFILE"), Variable("AWS_DEFAULT_PROFILE"), {"default", ""}});
}

AwsValue AwsConfig::Setting(const std::string& profile, const std::string& name) const {
  const AwsProfile* const found = Profile(profile);
  return found == nullptr ? AwsValue{} : found->Find(name);
}

AwsValue AwsConfig::Region(const std::string& profile) const {
  return FirstAwsValue(
      {Variable("AWS_REGION"), Variable("AWS_DEFAULT_REGION"), Setting(profile, "region")});
}

AwsValue AwsConfig::CaBundle(const std::string& profile) const {
  return FirstAwsValue({Variable("AWS_CA_BUNDLE"), Setting(profile, "ca_bundle")});
}

AwsValue AwsConfig::Endpoint(const std::string& profile, const std::string& service) const {
  const AwsValue ignore = FirstAwsValue({Variable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"),
                                         Setting(profile, "ignore_configured_endpoint_urls")});
  if (Lowercase(ignore.text) == "true") return {};
  const std::string nested = StrCat(service, ".endpoint_url");
  return FirstAwsValue({Variable(service == "s3" ? "AWS_ENDPOINT_URL_S3" : "AWS_ENDPOINT_URL_STS"),
                        Variable("AWS_ENDPOINT_URL"),
                        Setting(StrCat("services ", Setting(profile, "services").text), nested),
                        Setting(profile, "endpoint_url"), Setting(profile, nested)});
}

}  // namespace mr
