// Which public keys may connect to a server, and whose they are. A table never changes; NetContext
// replaces it as a whole.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/wire/principal.h"

namespace mr::net {

struct KeyOwner {
  wire::Principal principal;
  int64_t until_unix_ms = 0;  // the key is not valid from then on; 0 = no end
  friend bool operator==(const KeyOwner&, const KeyOwner&) = default;
};

class KeyTable {
 public:
  KeyTable() = default;  // no key may connect
  explicit KeyTable(std::map<std::string, KeyOwner, std::less<>> owners)
      : owners_(std::move(owners)) {}

  // Null if the key may not connect, or not any more.
  const wire::Principal* Find(std::string_view public_key, int64_t now_unix_ms) const;
  // By public key.
  const std::map<std::string, KeyOwner, std::less<>>& owners() const { return owners_; }
  friend bool operator==(const KeyTable&, const KeyTable&) = default;

 private:
  std::map<std::string, KeyOwner, std::less<>> owners_;
};

}  // namespace mr::net
