// Encrypted streams: TLS 1.3 between programs that have the same secret key (a pre-shared key, RFC
// 8446), without certificates. Only tls_stream.cc includes OpenSSL's TLS.
//
// Each side proves that it has the key before any byte of the caller is sent or accepted. Each
// connection has new keys (psk_dhe_ke), so whoever learns the secret later cannot read what was
// recorded.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/descriptor.h"
#include "common/base/secret.h"
#include "common/socket/byte_stream.h"

namespace mr::net {

struct SharedKey {
  std::string name;  // sent in plain text
  Secret secret;
};

// Returns the secret with this name; nothing if there is none.
using FindSecret = std::function<std::optional<Secret>(std::string_view name)>;

// Loads OpenSSL now instead of for the first stream. Errors: kUnsupported.
Status LoadTls();

// The side that has connected. Errors: kUnsupported if OpenSSL lacks something.
Result<std::unique_ptr<ByteStream>> TlsClient(Descriptor socket, SharedKey key);
// The side that has accepted the connection. `find` must outlive the stream.
Result<std::unique_ptr<ByteStream>> TlsServer(Descriptor socket, const FindSecret& find);

}  // namespace mr::net
