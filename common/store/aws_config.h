// The profiles in ~/.aws/config and ~/.aws/credentials, as Amazon's tools read them.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace mr {

// Returns the value of an environment variable, or an empty text.
using GetVariable = std::function<std::string(const std::string& name)>;

// A parsed AWS file: section -> name -> value. "[profile x]" is the section "x". A setting that is
// indented below "s3 =" has the name "s3.NAME". Malformed lines are ignored.
using Profiles = std::map<std::string, std::map<std::string, std::string>>;
Profiles ParseProfiles(std::string_view text);

struct AwsValue {
  std::string text;    // empty: not set
  std::string origin;  // for messages: a variable, or 'the profile "x" of ~/.aws/config'
};

class AwsProfile {
 public:
  AwsValue Find(const std::string& name) const;
  std::string Text(const std::string& name) const { return Find(name).text; }

 private:
  friend class AwsConfig;
  std::map<std::string, AwsValue> values_;
};

class AwsConfig {
 public:
  // Reads both files; either may be missing. Errors: those of Env.
  static Result<AwsConfig> Read(const GetVariable& variable);
  // Without files: only the variables apply.
  explicit AwsConfig(GetVariable variable);

  // Null if neither file has this profile.
  const AwsProfile* Profile(const std::string& name) const;
  const std::map<std::string, AwsProfile>& profiles() const { return profiles_; }
  // The profile that the environment selects, or "default" without an origin.
  AwsValue SelectedProfile() const;

  // These return the value from the environment, or else from `profile`, which need not exist.
  AwsValue Region(const std::string& profile) const;
  AwsValue CaBundle(const std::string& profile) const;
  // `service`: "s3" or "sts".
  AwsValue Endpoint(const std::string& profile, const std::string& service) const;
  AwsValue Setting(const std::string& profile, const std::string& name) const;

 private:
  AwsValue Variable(const std::string& name) const { return {variable_(name), name}; }

  GetVariable variable_;
  std::map<std::string, AwsProfile> profiles_;
};

}  // namespace mr
