// Credential files: with them, the programs of an account reach its coordinator by address alone.
//
// With --auth auto, the coordinator writes a copy of its rendezvous file to
// RUN/mr/keys/HOST_PORT.json, or for ipc:// to RUN/mr/keys/ipc-DIGEST.json. RUN is
// $XDG_RUNTIME_DIR, or else $XDG_STATE_HOME (~/.local/state). The directory `keys` is open to its
// owner only. HOST is the machine's name for all addresses of the machine itself: the home
// directory may be shared with other machines.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/net/rendezvous.h"
#include "common/socket/endpoint.h"

namespace mr::net {

// The file's name for an endpoint. `machine`: this machine's name. Pure.
std::string CredentialName(const Endpoint& endpoint, const std::string& machine);

// Where they can be, the preferred directory first. Some may not exist.
std::vector<std::string> CredentialDirectories();

// The one for the files of a new coordinator; makes it if necessary. Errors: there is no directory
// that belongs to this account.
Result<std::string> CredentialDirectory();

// Removes the files at its end, unless another coordinator has replaced them since.
class CredentialFiles {
 public:
  // Writes one file for each name that `endpoints` have. Errors: there is no directory that belongs
  // to this account, or it cannot be written.
  static Result<CredentialFiles> Write(const std::vector<std::string>& endpoints,
                                       const Rendezvous& content);
  // Removes the files that coordinators at these endpoints have left. Call it only as their
  // successor.
  static void RemoveOld(const std::vector<std::string>& endpoints);

  CredentialFiles() = default;
  CredentialFiles(CredentialFiles&&) = default;
  CredentialFiles& operator=(CredentialFiles&&) = delete;
  ~CredentialFiles();

 private:
  std::vector<std::string> paths_;
  Rendezvous content_;
};

struct Credentials {
  std::string path;
  Rendezvous content;
};
// What a coordinator of this account has written for `endpoint`. Errors: kNotFound if there is
// nothing; kPermission, with the reason, if others could have changed it.
Result<Credentials> FindCredentials(const Endpoint& endpoint);

}  // namespace mr::net
