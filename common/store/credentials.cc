#include "common/store/credentials.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/clock.h"
#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/base/user_name.h"
#include "common/io/env.h"
#include "common/json/json.h"
#include "common/store/credential_process.h"
#include "common/store/http_client.h"
#include "common/store/s3_address.h"
#include "common/store/s3_answers.h"
#include "common/store/s3_xml.h"
#include "common/store/sigv4.h"

namespace mr {
namespace {

// No credentials in one place is not an error: nullopt.
using MaybeKeys = Result<std::optional<wire::S3Keys>>;

constexpr uint64_t kFileBytesMax = 1u << 20;
// Machines outside a cloud have no metadata service, and often no answer comes at all.
constexpr int64_t kMetadataMs = 1000;
constexpr int64_t kContainerMs = 2000;
constexpr int kSourceProfilesMax = 10;

tl::unexpected<Error> Unusable(std::string_view source, std::string_view why,
                               ErrorCode code = ErrorCode::kPermission) {
  return Fail(code, StrCat("no S3 credentials from ", source, ": ", why));
}

std::string VariableOfThisProcess(const std::string& name) { return VariableOr(name.c_str()); }

class KeySearch {
 public:
  KeySearch(std::string profile, const GetVariable& variable, const KeyRules& rules)
      : profile_(std::move(profile)),
        variable_(variable),
        rules_(rules),
        config_(AwsConfig::Read(variable)) {}

  Result<wire::S3Keys> Run() const {
    using Place = MaybeKeys (KeySearch::*)() const;
    for (const Place place :
         {&KeySearch::FromNamedProfile, &KeySearch::FromOwnVariables, &KeySearch::CheckUsualProfile,
          &KeySearch::FromVariables, &KeySearch::FromUsualProfile, &KeySearch::FromContainer,
          &KeySearch::FromMachine}) {
      MR_ASSIGN_OR_RETURN(std::optional<wire::S3Keys> keys, (this->*place)());
      if (!keys) continue;
      keys->profile = profile_;
      return std::move(*keys);
    }
    return Fail(ErrorCode::kPermission,
                "no S3 credentials on this machine: set AWS_ACCESS_KEY_ID and "
                "AWS_SECRET_ACCESS_KEY, or write them to ~/.aws/credentials; for a public bucket, "
                "submit with MR_S3_ANONYMOUS=true");
  }

 private:
  MaybeKeys FromVariablesWith(const std::string& prefix) const {
    wire::S3Keys keys;
    keys.access_key_id = variable_(StrCat(prefix, "ACCESS_KEY_ID"));
    keys.secret_access_key = variable_(StrCat(prefix, "SECRET_ACCESS_KEY"));
    keys.session_token = variable_(StrCat(prefix, "SESSION_TOKEN"));
    if (keys.session_token.empty())
      keys.session_token = variable_(StrCat(prefix, "SECURITY_TOKEN"));
    keys.source = StrCat("the variable ", prefix, "ACCESS_KEY_ID");
    if (keys.access_key_id.empty()) return std::nullopt;
    if (keys.secret_access_key.empty())
      return Unusable(keys.source, StrCat(prefix, "SECRET_ACCESS_KEY is missing"));
    return keys;
  }
  MaybeKeys FromOwnVariables() const { return FromVariablesWith("MR_S3_"); }
  MaybeKeys FromVariables() const { return FromVariablesWith("AWS_"); }

  // ---- profiles ---------------------------------------------------------------------------------

  tl::unexpected<Error> UnreadableProfiles() const {
    return Unusable("the profiles", config_.error().text);
  }
  static tl::unexpected<Error> MissingProfile(const AwsValue& name) {
    return Unusable(StrCat("the profile \"", Printable(name.text), "\""),
                    StrCat(name.origin,
                           " names it, but it is neither in ~/.aws/config nor in "
                           "~/.aws/credentials"));
  }
  bool HasNamedProfile() const { return config_ && config_->Profile(profile_) != nullptr; }

  MaybeKeys FromNamedProfile() const {
    if (profile_.empty()) return std::nullopt;
    if (!config_) return UnreadableProfiles();
    if (HasNamedProfile()) return FromProfile(profile_, 0);
    if (rules_.needs_profile) return MissingProfile({profile_, "the setting s3.profile"});
    return std::nullopt;
  }

  // A misspelt name must not lead on to another identity.
  MaybeKeys CheckUsualProfile() const {
    if (!config_ || HasNamedProfile()) return std::nullopt;
    const AwsValue name = config_->SelectedProfile();
    if (name.text == "default" || config_->Profile(name.text) != nullptr) return std::nullopt;
    return MissingProfile(name);
  }

  MaybeKeys FromUsualProfile() const {
    if (!config_) return UnreadableProfiles();
    const std::string name = HasNamedProfile() ? profile_ : config_->SelectedProfile().text;
    const std::string file = variable_("AWS_WEB_IDENTITY_TOKEN_FILE");
    if (file.empty() || !config_->Setting(name, "role_arn").text.empty())
      return FromProfile(name, 0);
    return FromWebIdentity(file, variable_("AWS_ROLE_ARN"), variable_("AWS_ROLE_SESSION_NAME"),
                           name, "the web identity of AWS_WEB_IDENTITY_TOKEN_FILE");
  }

  // `depth`: through how many settings source_profile the search has come here.
  MaybeKeys FromProfile(const std::string& name, int depth) const {
    const AwsProfile* const profile = config_->Profile(name);
    if (profile == nullptr) return std::nullopt;
    const AwsValue id = profile->Find("aws_access_key_id");
    // The keys of a source profile override its role, so a profile can be its own source.
    if (!profile->Text("role_arn").empty() && (depth == 0 || id.text.empty()))
      return FromRole(name, *profile, depth);
    const AwsValue process = profile->Find("credential_process");
    for (const char* other : {"sso_account_id", "sso_session", "sso_start_url", "login_session"}) {
      const AwsValue login = profile->Find(other);
      if (login.text.empty()) continue;
      if (!process.text.empty()) return FromProcess(process);
      return Unusable(login.origin,
                      StrCat(other,
                             " is not supported; use another profile that has "
                             "\"credential_process = aws configure export-credentials "
                             "--profile ",
                             Printable(name), "\""));
    }
    // Keys in the file "credentials" override a process, and a process overrides those in "config".
    if (!process.text.empty() && (id.text.empty() || id.origin == process.origin))
      return FromProcess(process);
    if (id.text.empty()) return std::nullopt;
    wire::S3Keys keys;
    keys.access_key_id = id.text;
    keys.secret_access_key = profile->Text("aws_secret_access_key");
    keys.session_token = profile->Text("aws_session_token");
    if (keys.session_token.empty()) keys.session_token = profile->Text("aws_security_token");
    keys.source = id.origin;
    if (keys.secret_access_key.empty())
      return Unusable(keys.source, "aws_secret_access_key is missing");
    return keys;
  }

  MaybeKeys FromProcess(const AwsValue& command) const {
    if (rules_.commands && !rules_.commands->contains(command.text)) {
      return Unusable(command.origin,
                      "its credential_process has changed since this worker started; check the "
                      "file, and restart the worker");
    }
    const Result<std::string> output = RunCredentialProcess(command.text);
    if (!output) return Unusable(command.origin, output.error().text, output.error().code);
    const Json json = ParseJson(*output);
    if (!json.is_object() || !json.contains("Version") || json.at("Version") != 1)
      return Unusable(command.origin, "credential_process must print JSON with \"Version\": 1");
    return FromJson(*output, "SessionToken", StrCat("the credential_process of ", command.origin));
  }

  // ---- STS --------------------------------------------------------------------------------------

  MaybeKeys FromRole(const std::string& name, const AwsProfile& profile, int depth) const {
    const AwsValue role = profile.Find("role_arn");
    const std::string source = StrCat("the role of ", role.origin);
    const std::string session = profile.Text("role_session_name");
    if (const std::string file = profile.Text("web_identity_token_file"); !file.empty())
      return FromWebIdentity(file, role.text, session, name, source);
    if (!profile.Text("mfa_serial").empty())
      return Unusable(source, "mfa_serial is not supported; use a credential_process");
    MR_ASSIGN_OR_RETURN(const std::optional<wire::S3Keys> keys,
                        SourceOfRole(profile, source, depth));
    if (!keys) return Unusable(source, "its source_profile or credential_source has none");
    UriQuery form{{"Action", "AssumeRole"}, {"RoleArn", role.text}, {"RoleSessionName", session}};
    for (const auto& [field, setting] : {std::pair{"ExternalId", "external_id"},
                                         std::pair{"DurationSeconds", "duration_seconds"}}) {
      if (!profile.Text(setting).empty()) form[field] = profile.Text(setting);
    }
    return AskSts(std::move(form), &*keys, name, source);
  }

  MaybeKeys SourceOfRole(const AwsProfile& profile, const std::string& source, int depth) const {
    const std::string other = profile.Text("source_profile");
    const std::string place = Lowercase(profile.Text("credential_source"));
    if (other.empty() == place.empty())
      return Unusable(source, "role_arn needs either source_profile or credential_source");
    if (place == "environment") return FromVariables();
    if (place == "ecscontainer") return FromContainer();
    if (place == "ec2instancemetadata") return FromMachine();
    if (!place.empty()) {
      return Unusable(source,
                      "credential_source must be Environment, EcsContainer or Ec2InstanceMetadata");
    }
    if (config_->Profile(other) == nullptr) return MissingProfile({other, "source_profile"});
    if (depth == kSourceProfilesMax) return Unusable(source, "source_profile leads in a circle");
    return FromProfile(other, depth + 1);
  }

  MaybeKeys FromWebIdentity(const std::string& file, const std::string& role,
                            const std::string& session, const std::string& profile,
                            const std::string& source) const {
    const Result<std::string> token = ReadWholeFile(PosixEnv(), file, kFileBytesMax);
    if (!token) return Unusable(source, token.error().text);
    return AskSts({{"Action", "AssumeRoleWithWebIdentity"},
                   {"RoleArn", role},
                   {"RoleSessionName", session},
                   {"WebIdentityToken", std::string(Trim(*token))}},
                  nullptr, profile, source);
  }

  // Signs with `keys` unless that is null. `profile` may give the region and the endpoint.
  MaybeKeys AskSts(UriQuery form, const wire::S3Keys* keys, const std::string& profile,
                   const std::string& source) const {
    form["Version"] = "2011-06-15";
    if (form["RoleSessionName"].empty()) form["RoleSessionName"] = "millrace";
    std::string region = config_->Region(profile).text;
    if (region.empty()) region = "us-east-1";
    std::string url = config_->Endpoint(profile, "sts").text;
    if (url.empty()) url = StrCat("https://sts.", region, ".", AmazonDomain(region));
    if (!url.ends_with('/')) url += '/';
    const std::string body = EncodeQuery(form);
    HttpRequest request{"POST", url};
    request.headers = {"Content-Type: application/x-www-form-urlencoded"};
    request.body = body;
    if (keys != nullptr) SignForSts(*keys, region, request);
    MR_ASSIGN_OR_RETURN(
        const std::string answer,
        BodyOf(MakeHttpClient({config_->CaBundle(profile).text})->Do(request), source));
    const XmlElement xml = ParseXml(answer).value_or(XmlElement{});
    const XmlElement* const result = xml.Child(StrCat(form["Action"], "Result"));
    const XmlElement* const found = result == nullptr ? nullptr : result->Child("Credentials");
    if (found == nullptr) return Unusable(source, "the answer of STS has none");
    return Temporary(found->TextOf("AccessKeyId"), found->TextOf("SecretAccessKey"),
                     found->TextOf("SessionToken"), found->TextOf("Expiration"), source);
  }

  // The URL of `request` ends with a slash.
  static void SignForSts(const wire::S3Keys& keys, const std::string& region,
                         HttpRequest& request) {
    const size_t scheme = request.url.find("//");
    const size_t host = scheme == std::string::npos ? 0 : scheme + 2;
    const size_t path = std::min(request.url.find('/', host), request.url.size());
    RequestToSign sign{request.method, request.url.substr(path), {}, {}};
    sign.headers["host"] = request.url.substr(host, path - host);
    sign.headers["x-amz-date"] = AmzDate(SystemClock().Read().unix_ms);
    sign.headers["x-amz-content-sha256"] = Sha256Hex(request.body);
    if (!keys.session_token.empty()) sign.headers["x-amz-security-token"] = keys.session_token;
    request.headers.push_back(StrCat("authorization: ", Authorization(sign, keys, region, "sts")));
    for (const auto& [name, value] : sign.headers)
      request.headers.push_back(StrCat(name, ": ", value));
  }

  // ---- services of clouds -----------------------------------------------------------------------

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
    MR_ASSIGN_OR_RETURN(const std::string answer, BodyOf(AskNearby(request, kContainerMs), source));
    return FromJson(answer, "Token", source);
  }

  // Version 2 of the metadata service needs a token. Version 1 is tried if there is none: the
  // answer with the token does not reach a container behind a bridge.
  MaybeKeys FromMachine() const {
    if (Lowercase(variable_("AWS_EC2_METADATA_DISABLED")) == "true") return std::nullopt;
    std::string url = variable_("AWS_EC2_METADATA_SERVICE_ENDPOINT");
    if (url.empty()) url = "http://169.254.169.254";
    if (url.ends_with('/')) url.pop_back();
    const std::string source = "the role of this machine";
    HttpRequest request{"PUT", StrCat(url, "/latest/api/token")};
    request.headers = {"X-aws-ec2-metadata-token-ttl-seconds: 60"};
    const Result<HttpAnswer> answered = AskNearby(request, kMetadataMs);
    const Result<std::string> token = BodyOf(answered, source);
    request = {"GET", StrCat(url, "/latest/meta-data/iam/security-credentials/")};
    if (token) {
      request.headers = {StrCat("X-aws-ec2-metadata-token: ", Trim(*token))};
    } else if (answered && token.error().code == ErrorCode::kUnavailable) {
      return Fail(token.error());
    } else if (Lowercase(variable_("AWS_EC2_METADATA_V1_DISABLED")) == "true") {
      return std::nullopt;
    }
    const Result<std::string> role = BodyOf(AskNearby(request, kMetadataMs), source);
    if (!role && token && role.error().code == ErrorCode::kUnavailable) return Fail(role.error());
    if (!role) return std::nullopt;  // a machine without a role, or not in that cloud
    request.url += UriEncode(Trim(*role), Slashes::kEncode);
    MR_ASSIGN_OR_RETURN(const std::string answer, BodyOf(AskNearby(request, kMetadataMs), source));
    return FromJson(answer, "Token", source);
  }

  Result<HttpAnswer> AskNearby(HttpRequest request, int64_t limit_ms) const {
    if (request.url.starts_with("http:")) request.connect_ms = request.quiet_ms = limit_ms;
    return MakeHttpClient({variable_("AWS_CA_BUNDLE")})->Do(request);
  }

  // ---- answers ----------------------------------------------------------------------------------

  // The body of a good answer.
  static Result<std::string> BodyOf(const Result<HttpAnswer>& answer, std::string_view source) {
    if (!answer) return Unusable(source, answer.error().text, answer.error().code);
    if (answer->status == 200) return answer->body;
    const XmlElement xml = ParseXml(answer->body).value_or(XmlElement{});
    const XmlElement* const nested = xml.Child("Error");
    const XmlElement& error = nested == nullptr ? xml : *nested;
    const std::string &name = error.TextOf("Code"), &message = error.TextOf("Message");
    std::string why = StrCat("status ", answer->status);
    if (!name.empty()) why += StrCat(" ", Printable(name, 80));
    // Further lines may quote the request, with its token.
    if (!message.empty()) why += StrCat(": ", Printable(message.substr(0, message.find('\n'))));
    const bool passes = S3ErrorCode(answer->status, name) == ErrorCode::kUnavailable;
    return Unusable(source, why, passes ? ErrorCode::kUnavailable : ErrorCode::kPermission);
  }

  static MaybeKeys FromJson(const std::string& text, const char* token_field,
                            const std::string& source) {
    const Json json = ParseJson(text);
    const auto field = [&json](const char* name) {
      const auto found = json.is_object() ? json.find(name) : json.end();
      return found != json.end() && found->is_string() ? found->get<std::string>() : "";
    };
    return Temporary(field("AccessKeyId"), field("SecretAccessKey"), field(token_field),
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
    keys.expires_unix_ms = ParseIsoTime(expires);
    return keys;
  }

  const std::string profile_;
  const GetVariable& variable_;
  const KeyRules& rules_;
  const Result<AwsConfig> config_;
};

}  // namespace

Result<wire::S3Keys> FindS3Keys(const std::string& profile, const GetVariable& variable,
                                const KeyRules& rules) {
  return KeySearch(profile, variable, rules).Run();
}

Result<wire::S3Keys> FindS3Keys(const std::string& profile) {
  return FindS3Keys(profile, VariableOfThisProcess);
}

Result<wire::S3Keys> FindSubmitterS3Keys(const std::string& profile) {
  return FindS3Keys(profile, VariableOfThisProcess, {.needs_profile = true});
}

std::function<Result<wire::S3Keys>(const std::string& profile)> MakeWorkerKeyFinder() {
  KeyRules rules;
  std::set<std::string>& commands = rules.commands.emplace();
  if (const Result<AwsConfig> config = AwsConfig::Read(VariableOfThisProcess)) {
    for (const auto& [name, profile] : config->profiles())
      commands.insert(profile.Text("credential_process"));
  }
  return [rules](const std::string& profile) {
    return FindS3Keys(profile, VariableOfThisProcess, rules);
  };
}

}  // namespace mr
