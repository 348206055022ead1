#include "common/net/credentials.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "common/base/hash.h"
#include "common/base/strings.h"
#include "common/base/user_name.h"
#include "common/io/env.h"
#include "common/io/paths.h"
#include "common/io/private_files.h"

namespace mr::net {
namespace {

constexpr size_t kDigestChars = 16;

std::string HomeDirectory() {
  if (const char* home = std::getenv("HOME"); home != nullptr && *home == '/') return home;
  const passwd* entry = ::getpwuid(::geteuid());
  return entry == nullptr ? "" : entry->pw_dir;
}

Status CheckPrivate(const std::string& directory) {
  MR_ASSIGN_OR_RETURN(const FileStat stat, PosixEnv().Stat(directory));
  std::string_view problem;
  if (IsLink(directory)) problem = "is a link";
  if (stat.uid != ::geteuid()) problem = "belongs to another user";
  if ((stat.mode & 077) != 0) problem = "is open to other users (chmod 700)";
  if (problem.empty()) return {};
  return Fail(ErrorCode::kPermission, StrCat(directory, " ", problem));
}

// Whether this account owns `path`, or the nearest directory above it that exists. Under sudo, the
// variables may still name the directories of another account.
bool IsOwn(std::string path) {
  while (!PosixEnv().Exists(path) && path != "/") path = ParentPath(path);
  const auto stat = PosixEnv().Stat(path);
  return stat && stat->uid == ::geteuid();
}

std::vector<std::string> NamesOf(const std::vector<std::string>& endpoints) {
  std::vector<std::string> names;
  for (const std::string& text : endpoints) {
    if (const auto endpoint = ParseEndpoint(text))
      names.push_back(CredentialName(*endpoint, HostName()));
  }
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

}  // namespace

std::string CredentialName(const Endpoint& endpoint, const std::string& machine) {
  if (!endpoint.tcp) {
    const auto path = AbsolutePath(endpoint.path);
    return StrCat("ipc-", Sha256Hex(path ? *path : endpoint.path).substr(0, kDigestChars), ".json");
  }
  constexpr std::string_view kOwnNames[] = {"localhost", "127.0.0.1", "::1", "*", "0.0.0.0", "::"};
  const bool own =
      std::find(std::begin(kOwnNames), std::end(kOwnNames), endpoint.host) != std::end(kOwnNames);
  std::string host = own ? machine : endpoint.host;
  std::replace(host.begin(), host.end(), '/', '_');
  return StrCat(host, "_", endpoint.port, ".json");
}

std::vector<std::string> CredentialDirectories() {
  std::vector<std::string> found;
  const auto add = [&found](const char* base) {
    const bool given = base != nullptr && *base == '/';
    if (given) found.push_back(JoinPath(base, "mr/keys"));
    return given;
  };
  add(std::getenv("XDG_RUNTIME_DIR"));
  if (!add(std::getenv("XDG_STATE_HOME")) && !HomeDirectory().empty())
    found.push_back(JoinPath(HomeDirectory(), ".local/state/mr/keys"));
  return found;
}

Result<std::string> CredentialDirectory() {
  Env& env = PrivateEnv();
  for (const std::string& directory : CredentialDirectories()) {
    if (!IsOwn(ParentPath(directory))) continue;
    MR_RETURN_IF_ERROR(env.CreateDirectories(directory));
    MR_RETURN_IF_ERROR(CheckPrivate(directory));
    return directory;
  }
  return Fail(ErrorCode::kNotFound,
              "neither $XDG_RUNTIME_DIR nor the home directory belongs to this account");
}

Result<CredentialFiles> CredentialFiles::Write(const std::vector<std::string>& endpoints,
                                               const Rendezvous& content) {
  MR_ASSIGN_OR_RETURN(const std::string directory, CredentialDirectory());
  CredentialFiles files;
  files.content_ = content;
  for (const std::string& name : NamesOf(endpoints)) {
    const std::string path = JoinPath(directory, name);
    if (PosixEnv().Exists(path) && !ReadRendezvous(path))
      return Fail(ErrorCode::kAlreadyExists, StrCat(path, " is not a file of Millrace"));
    MR_RETURN_IF_ERROR(WriteRendezvous(path, content));
    files.paths_.push_back(path);
  }
  return files;
}

CredentialFiles::~CredentialFiles() {
  for (const std::string& path : paths_) RemoveRendezvous(path, content_);
}

void CredentialFiles::RemoveOld(const std::vector<std::string>& endpoints) {
  for (const std::string& directory : CredentialDirectories()) {
    if (!CheckPrivate(directory)) continue;
    for (const std::string& name : NamesOf(endpoints)) {
      const std::string path = JoinPath(directory, name);
      if (const auto old = ReadRendezvous(path)) RemoveRendezvous(path, *old);
    }
  }
}

Result<Credentials> FindCredentials(const Endpoint& endpoint) {
  const std::string name = CredentialName(endpoint, HostName());
  std::optional<Error> ignored;
  for (const std::string& directory : CredentialDirectories()) {
    const std::string path = JoinPath(directory, name);
    if (!PosixEnv().Exists(path)) continue;
    Result<Rendezvous> found = Fail(ErrorCode::kNotFound, "");
    if (const Status safe = CheckPrivate(directory); !safe)
      found = Fail(safe.error());
    else
      found = ReadPrivateRendezvous(path);
    if (found) return Credentials{path, std::move(*found)};
    if (found.error().code != ErrorCode::kNotFound) ignored = found.error();
  }
  if (ignored) return Fail(ErrorCode::kPermission, StrCat("ignored ", name, ": ", ignored->text));
  return Fail(ErrorCode::kNotFound, StrCat("there is no ", name));
}

}  // namespace mr::net
