#include "common/net/key_table.h"

#include <utility>

namespace mr::net {

const wire::Principal* KeyTable::Find(std::string_view public_key, int64_t now_unix_ms) const {
  const auto found = owners_.find(public_key);
  if (found == owners_.end()) return nullptr;
  const KeyOwner& owner = found->second;
  return owner.until_unix_ms != 0 && owner.until_unix_ms <= now_unix_ms ? nullptr
                                                                        : &owner.principal;
}

}  // namespace mr::net
