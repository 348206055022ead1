#include "common/store/credentials.h"

#include <cstdlib>
#include <optional>
#include <utility>

#include "common/base/clock.h"
#include "common/base/strings.h"
#include "common/base/user_name.h"
#include "common/io/env.h"
#include "common/json/json.h"
#include "common/store/http_client.h"
#include "common/store/s3_xml.h"
#include "common/store/sigv4.h"

namespace mr {
namespace {

// No credentials in one place is not an error: nullopt.
using MaybeKeys = Result<std::optional<wire::S3Keys>>;

constexpr uint64_t kFileBytesMax = 1u << 20;
// Machines outside a cloud have no metadata service, and often no answer comes at all.
constexpr int64_t kMetadataMs = 1000;

tl::unexpected<Error> Unusable(std::string_view source, std::string_view why,
                               ErrorCode code = ErrorCode::kPermission) {
  return Fail(code, StrCat("no S3 credentials from ", source, ": ", why));
}

class KeySearch {
 public:
  KeySearch(std::string profile, const GetVariable& variable)
      : profile_(std::move(profile)), variable_(variable) {}

  Result<wire::S3Keys> Run() const {
    using Place = MaybeKeys (KeySearch::*)() const;
    for (const Place place :
         {&KeySearch::FromNamedProfile, &KeySearch::FromOwnVariables, &KeySearch::FromVariables,
          &KeySearch::FromUsualProfile, &KeySearch::FromWebIdentity, &KeySearch::FromContainer,
          &KeySearch::FromMachine}) {
      MR_ASSIGN_OR_RETURN(std::optional<wire::S3Keys> keys, (this->*place)());
      if (!keys) continue;
      keys->profile = profile_;
      return std::move(*keys);
    }
    return Fail(ErrorCode::kPermission,
                "no S3 credentials on this machine: set AWS_ACCESS_KEY_ID and "
                "AWS_SECRET_ACCESS_KEY, or write them to ~/.aws/credentials");
  }

 private:
  MaybeKeys FromVariablesWith(const std::string& prefix) const {
    wire::S3Keys keys;
    keys.access_key_id = variable_(StrCat(prefix, "ACCESS_KEY_ID"));
    keys.secret_access_key = variable_(StrCat(prefix, "SECRET_ACCESS_KEY"));
    keys.session_token = variable_(StrCat(prefix, "SESSION_TOKEN"));
    keys.source = StrCat("the variable ", prefix, "ACCESS_KEY_ID");
    if (keys.access_key_id.empty()) return std::nullopt;
    if (keys.secret_access_key.empty())
      return Unusable(keys.source, StrCat(prefix, "SECRET_ACCESS_KEY is missing"));
    return keys;
  }
  MaybeKeys FromOwnVariables() const { return FromVariablesWith("MR_S3_"); }
  MaybeKeys FromVariables() const { return FromVariablesWith("AWS_"); }

  // The files, with the names by which users know them.
  std::vector<std::pair<std::string, std::string>> ProfileFiles() const {
    std::vector<std::pair<std::string, std::string>> files;
    for (const auto& [name, variable] : {std::pair{"credentials", "AWS_SHARED_CREDENTIALS_FILE"},
                                         std::pair{"config", "AWS_CONFIG_FILE"}}) {
      const std::string given = variable_(variable), home = variable_("HOME");
      if (!given.empty()) {
        files.emplace_back(given, given);
      } else if (!home.empty()) {
        files.emplace_back(JoinPath(home, StrCat(".aws/", name)), StrCat("~/.aws/", name));
      }
    }
    return files;
  }

  MaybeKeys FromProfile(const std::string& name) const {
    for (const auto& [path, shown] : ProfileFiles()) {
      const std::string source = StrCat("the profile \"", Printable(name), "\" of ", shown);
      const Result<std::string> text = ReadWholeFile(PosixEnv(), path, kFileBytesMax);
      if (!text && text.error().code == ErrorCode::kNotFound) continue;
      if (!text) return Unusable(source, text.error().text);
      Profiles profiles = ParseProfiles(*text);
      const auto found = profiles.find(name);
      if (found == profiles.end()) continue;
      auto& values = found->second;
      if (values["aws_access_key_id"].empty() || values["aws_secret_access_key"].empty()) {
        for (const char* other :
             {"sso_session", "sso_start_url", "role_arn", "credential_process"}) {
          if (!values[other].empty())
            return Unusable(source, StrCat(other,
                                           " is not supported; pass on the variables that \"aws "
                                           "configure export-credentials --format env\" prints"));
        }
        continue;
      }
      wire::S3Keys keys;
      keys.access_key_id = values["aws_access_key_id"];
      keys.secret_access_key = values["aws_secret_access_key"];
      keys.session_token = values["aws_session_token"];
      keys.source = source;
      return keys;
    }
    return std::nullopt;
  }
  MaybeKeys FromNamedProfile() const {
    return profile_.empty() ? MaybeKeys(std::nullopt) : FromProfile(profile_);
  }
  MaybeKeys FromUsualProfile() const {
    const std::string name = variable_("AWS_PROFILE");
    return FromProfile(name.empty() ? "default" : name);
  }

  MaybeKeys FromWebIdentity() const {
    const std::string file = variable_("AWS_WEB_IDENTITY_TOKEN_FILE");
    if (file.empty()) return std::nullopt;
    const std::string source = "the web identity of AWS_WEB_IDENTITY_TOKEN_FILE";
    const Result<std::string> token = ReadWholeFile(PosixEnv(), file, kFileBytesMax);
    if (!token) return Unusable(source, token.error().text);
    const std::string session = variable_("AWS_ROLE_SESSION_NAME");
    const std::string body =
        EncodeQuery({{"Action", "AssumeRoleWithWebIdentity"},
                     {"Version", "2011-06-15"},
                     {"RoleArn", variable_("AWS_ROLE_ARN")},
                     {"RoleSessionName", session.empty() ? "millrace" : session},
                     {"WebIdentityToken", std::string(Trim(*token))}});
    HttpRequest request{"POST", StsUrl()};
    request.headers = {"Content-Type: application/x-www-form-urlencoded"};
    request.body = body;
    MR_ASSIGN_OR_RETURN(const std::string answer, Ask(request, source));
    const Result<XmlElement> xml = ParseXml(answer);
    const XmlElement* const result = xml ? xml->Child("AssumeRoleWithWebIdentityResult") : nullptr;
    const XmlElement* const found = result == nullptr ? nullptr : result->Child("Credentials");
    if (found == nullptr) return Unusable(source, "the answer of STS has none");
    return Temporary(found->TextOf("AccessKeyId"), found->TextOf("SecretAccessKey"),
                     found->TextOf("SessionToken"), found->TextOf("Expiration"), source);
  }
  std::string StsUrl() const {
    const std::string given = variable_("AWS_ENDPOINT_URL_STS");
    if (!given.empty()) return StrCat(given, given.ends_with('/') ? "" : "/");
    std::string region = variable_("AWS_REGION");
    if (region.empty()) region = variable_("AWS_DEFAULT_REGION");
    return StrCat("https://sts.", region.empty() ? "us-east-1" : region, ".amazonaws.com/");
  }

  MaybeKeys FromContainer() const {
    const std::string relative = variable_("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    const std::string full = variable_("AWS_CONTAINER_CREDENTIALS_FULL_URI");
    if (relative.empty() && full.empty()) return std::nullopt;
    const std::string source = "the role of this container";
    HttpRequest request{"GET", relative.empty() ? full : StrCat("http://169.254.170.2", relative)};
    std::string token = variable_("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    const std::string file = variable_("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
    if (!file.empty()) {
      MR_ASSIGN_OR_RETURN(token, ReadWholeFile(PosixEnv(), file, kFileBytesMax));
    }
    if (!token.empty()) request.headers = {StrCat("Authorization: ", Trim(token))};
    MR_ASSIGN_OR_RETURN(const std::string answer, Ask(request, source));
    return FromJson(answer, source);
  }

  // Version 2 of the metadata service: a token first.
  MaybeKeys FromMachine() const {
    if (variable_("AWS_EC2_METADATA_DISABLED") == "true") return std::nullopt;
    std::string url = variable_("AWS_EC2_METADATA_SERVICE_ENDPOINT");
    if (url.empty()) url = "http://169.254.169.254";
    const std::string source = "the role of this machine";
    HttpRequest request{"PUT", StrCat(url, "/latest/api/token")};
    request.headers = {"X-aws-ec2-metadata-token-ttl-seconds: 60"};
    const Result<std::string> token = Ask(request, source);
    if (!token) return std::nullopt;  // not a machine in that cloud
    request = {"GET", StrCat(url, "/latest/meta-data/iam/security-credentials/")};
    request.headers = {StrCat("X-aws-ec2-metadata-token: ", *token)};
    const Result<std::string> role = Ask(request, source);
    if (!role) return std::nullopt;  // a machine without a role
    request.url += UriEncode(Trim(*role), Slashes::kEncode);
    MR_ASSIGN_OR_RETURN(const std::string answer, Ask(request, source));
    return FromJson(answer, source);
  }

  // The body of a good answer.
  static Result<std::string> Ask(HttpRequest& request, std::string_view source) {
    const bool is_local = request.url.starts_with("http:");
    if (is_local) request.connect_ms = request.quiet_ms = kMetadataMs;
    Result<HttpAnswer> answer = MakeHttpClient({})->Do(request);
    if (!answer) return Unusable(source, answer.error().text, answer.error().code);
    if (answer->status != 200) {
      return Unusable(source, StrCat("status ", answer->status),
                      answer->status < 500 ? ErrorCode::kPermission : ErrorCode::kUnavailable);
    }
    return std::move(answer->body);
  }

  static MaybeKeys FromJson(const std::string& text, const std::string& source) {
    const Json json = ParseJson(text);
    const auto field = [&json](const char* name) {
      const auto found = json.is_object() ? json.find(name) : json.end();
      return found != json.end() && found->is_string() ? found->get<std::string>() : "";
    };
    return Temporary(field("AccessKeyId"), field("SecretAccessKey"), field("Token"),
                     field("Expiration"), source);
  }

  static MaybeKeys Temporary(const std::string& id, const std::string& secret,
                             const std::string& token, const std::string& expires,
                             const std::string& source) {
    if (id.empty() || secret.empty()) return Unusable(source, "the answer has none");
    wire::S3Keys keys;
    keys.access_key_id = id;
    keys.secret_access_key = secret;
    keys.session_token = token;
    keys.source = source;
    keys.expires_unix_ms = ParseUtc(expires).value_or(0);
    return keys;
  }

  const std::string profile_;
  const GetVariable& variable_;
};

}  // namespace

Profiles ParseProfiles(std::string_view text) {
  constexpr std::string_view kSpaces = " \t";
  Profiles profiles;
  std::map<std::string, std::string>* current = nullptr;
  for (const std::string_view line : Split(text, '\n')) {
    const std::string_view plain = Trim(line);
    if (plain.empty() || plain.front() == '#' || plain.front() == ';') continue;
    if (plain.front() == '[') {
      std::string_view name = Trim(plain.substr(1, plain.find(']') - 1));
      if (name.starts_with("profile ")) name = Trim(name.substr(8));
      current = &profiles[std::string(name)];
      continue;
    }
    // An indented line belongs to the setting above it, of which no one here needs parts.
    const size_t equals = plain.find('=');
    if (current == nullptr || equals == std::string_view::npos ||
        kSpaces.find(line.front()) != std::string_view::npos)
      continue;
    (*current)[std::string(Trim(plain.substr(0, equals)))] = Trim(plain.substr(equals + 1));
  }
  return profiles;
}

Result<wire::S3Keys> FindS3Keys(const std::string& profile, const GetVariable& variable) {
  return KeySearch(profile, variable).Run();
}

Result<wire::S3Keys> FindS3Keys(const std::string& profile) {
  return FindS3Keys(profile, [](const std::string& name) { return VariableOr(name.c_str()); });
}

}  // namespace mr
