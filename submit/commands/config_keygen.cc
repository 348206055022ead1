// config keygen: makes the keys for encrypted connections.
#include "common/base/strings.h"
#include "common/net/key_file.h"
#include "common/socket/endpoint.h"
#include "submit/commands/commands.h"

namespace mr::submit {
namespace {

// The public key that `other` refers to: the one in the key file of this name, or `other` itself.
Result<std::string> PublicKeyOf(Env& env, const std::string& other) {
  if (other.size() == net::kKeyChars && !env.Exists(other)) return other;
  MR_ASSIGN_OR_RETURN(const net::Security security, net::ReadKeyFile(other));
  return security.own->public_key;
}

}  // namespace

// Without a second argument, makes one key file for the whole cluster: coordinator, workers and
// clients. With one, makes the key file of a client or worker that connects to the coordinator with
// that key.
Result<int> ConfigKeygen(Invocation& invocation) {
  const std::vector<std::string>& arguments = invocation.arguments;
  const std::string& path = arguments[1];
  MR_ASSIGN_OR_RETURN(const net::KeyPair keys, net::MakeKeyPair());
  net::Security security;
  security.own = keys;
  security.server_key = keys.public_key;
  if (arguments.size() > 2) {
    MR_ASSIGN_OR_RETURN(security.server_key, PublicKeyOf(invocation.env, arguments[2]));
  }
  MR_RETURN_IF_ERROR(net::WriteKeyFile(path, security));
  invocation.console.Out(keys.public_key + "\n");
  const std::string hint =
      arguments.size() > 2
          ? "the line above is its public key; let it in with: mrsubmit config grant KEY-FILE NAME "
            "ROLE --key PUBLIC-KEY"
          : "use this file for the coordinator (--auth curve --key-file), the workers and mrsubmit "
            "(--key-file or MR_KEY_FILE); the line above is its public key";
  invocation.console.Note(StrCat("wrote ", path, " (mode 0600, contains the secret key): ", hint));
  return kExitDone;
}

}  // namespace mr::submit
