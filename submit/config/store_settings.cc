#include "submit/config/store_settings.h"

#include <algorithm>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "common/base/location.h"
#include "common/base/strings.h"
#include "submit/errors/exit_codes.h"

namespace mr::submit {
namespace {

using enum OptionKind;
using wire::S3Settings;

constexpr std::string_view kS3Begins = "s3.";
constexpr Range kPartBytes{Unit::kBytes, 5u << 20, 5ull << 30};  // those of Amazon

struct S3Row {
  Option option;
  std::variant<std::string S3Settings::*, uint64_t S3Settings::*, uint32_t S3Settings::*,
               bool S3Settings::*, wire::S3Addressing S3Settings::*>
      field;
};
constexpr S3Row kS3Rows[] = {
    {{"endpoint", 0, kValue, "URL",
      "address of the S3 service: http://HOST:PORT or https://HOST (default: Amazon's)"},
     &S3Settings::endpoint},
    {{"region", 0, kValue, "NAME", "region of the buckets", "us-east-1"}, &S3Settings::region},
    {{"addressing", 0, kValue, "HOW",
      "where the bucket's name goes: path, virtual (the host's name), or auto: path if there is an "
      "endpoint",
      "auto", "auto|path|virtual"},
     &S3Settings::addressing},
    {{"part-size", 0, kValue, "SIZE", "size of the parts of an upload", "16Mi", "", kPartBytes},
     &S3Settings::part_bytes},
    {{"connections", 0, kValue, "N", "how many connections each task may open", "8", "",
      Range{Unit::kCount, 1, 64}},
     &S3Settings::connections},
    {{"profile", 0, kValue, "NAME", "profile in ~/.aws/credentials of each worker"},
     &S3Settings::profile},
    {{"ca-file", 0, kValue, "FILE", "certificates to trust instead of the system's"},
     &S3Settings::ca_file},
    {{"verify-tls", 0, kFlag, "", "check the server's certificate", "true"},
     &S3Settings::verify_tls},
    {{"allow-plain-http", 0, kFlag, "", "allow http:// outside private networks", "false"},
     &S3Settings::allow_plain_http},
};

// "s3.BUCKET.region" if the bucket has its own value, else "s3.region".
std::string NameFor(const Settings& settings, const std::string& bucket, std::string_view key) {
  std::string own = StrCat(kS3Begins, bucket, ".", key);
  return !bucket.empty() && settings.Has(own) ? own : StrCat(kS3Begins, key);
}

tl::unexpected<Error> Wrong(const Settings& settings, const std::string& name, const Error& why) {
  const auto found = settings.values().find(name);
  const std::string origin = found == settings.values().end() ? "" : found->second.origin + ": ";
  return Fail(kUsage, StrCat(origin, name, ": ", why.text));
}

Status SetField(const S3Row& row, const std::string& text, S3Settings& s3) {
  const Option& option = row.option;
  if (const auto* field = std::get_if<std::string S3Settings::*>(&row.field)) {
    s3.** field = text;
    return {};
  }
  uint64_t number = 0;
  if (option.kind == kFlag) {
    number = MeansYes(text) ? 1 : 0;
  } else if (!option.choices.empty()) {
    MR_RETURN_IF_ERROR(CheckChoice(option.choices, text));
    const std::vector<std::string_view> words = Split(option.choices, '|');
    number = static_cast<uint64_t>(std::find(words.begin(), words.end(), text) - words.begin());
  } else {
    MR_ASSIGN_OR_RETURN(number, ParseNumber(option.range, text));
  }
  std::visit(
      [&](auto field) {
        using Value = std::remove_cvref_t<decltype(s3.*field)>;
        if constexpr (!std::is_same_v<Value, std::string>) s3.*field = static_cast<Value>(number);
      },
      row.field);
  return {};
}

Result<S3Settings> ReadS3(const Settings& settings, const std::string& bucket) {
  S3Settings s3;
  s3.bucket = bucket;
  for (const S3Row& row : kS3Rows) {
    const std::string name = NameFor(settings, bucket, row.option.name);
    if (!settings.Has(name)) continue;
    const Status set = SetField(row, settings.Get(name), s3);
    if (!set) return Wrong(settings, name, set.error());
  }
  return s3;
}

std::vector<Option> Options() {
  std::vector<Option> options;
  for (const S3Row& row : kS3Rows) options.push_back(row.option);
  return options;
}

}  // namespace

const std::vector<Option>& S3Keys() {
  static const std::vector<Option> keys = Options();
  return keys;
}

const std::vector<Option>& HdfsKeys() {
  static const std::vector<Option> keys = {
      {"user", 0, kValue, "NAME", "account in HDFS (default: the submitter's name)"}};
  return keys;
}

void AddAwsVariables(const Variables& variables, Settings& settings) {
  constexpr std::pair<const char*, const char*> kVariables[] = {
      {"s3.endpoint", "AWS_ENDPOINT_URL_S3"},
      {"s3.endpoint", "AWS_ENDPOINT_URL"},
      {"s3.region", "AWS_REGION"},
      {"s3.region", "AWS_DEFAULT_REGION"}};
  for (const auto& [name, variable] : kVariables) {
    const std::string value = variables(variable).value_or("");
    if (!value.empty()) settings.AddWeaker(name, Setting{{value}, variable});
  }
}

Result<wire::StoreSettings> StoresOf(const Settings& settings) {
  std::set<std::string> buckets{""};  // the general settings come first
  for (const auto& [name, setting] : settings.values()) {
    const size_t dot = name.rfind('.');
    if (name.starts_with(kS3Begins) && dot > kS3Begins.size())
      buckets.insert(name.substr(kS3Begins.size(), dot - kS3Begins.size()));
  }
  wire::StoreSettings stores;
  for (const std::string& bucket : buckets) {
    MR_ASSIGN_OR_RETURN(S3Settings s3, ReadS3(settings, bucket));
    stores.s3.push_back(std::move(s3));
  }
  stores.hdfs_user = settings.Get("hdfs.user");
  return stores;
}

wire::StoreSettings StoresFor(const wire::JobSpec& spec, const wire::StoreSettings& stores) {
  std::set<std::string> buckets;
  wire::StoreSettings needed;
  const auto add = [&](const std::string& path) {
    const Scheme place = PlaceOf(path);
    if (place == Scheme::kHdfs) needed.hdfs_user = stores.hdfs_user;
    if (place != Scheme::kS3) return;
    const std::string bucket = ParseLocation(path).value_or(Location{}).authority;
    const bool has_own = std::any_of(stores.s3.begin(), stores.s3.end(),
                                     [&](const S3Settings& s3) { return s3.bucket == bucket; });
    buckets.insert(has_own ? bucket : "");
  };
  add(spec.config.output_dir);
  for (const auto& [name, path] : spec.config.side_files) add(path);
  for (const wire::InputFile& file : spec.inputs) add(file.path);
  std::copy_if(stores.s3.begin(), stores.s3.end(), std::back_inserter(needed.s3),
               [&](const S3Settings& s3) { return buckets.contains(s3.bucket); });
  return needed;
}

}  // namespace mr::submit
