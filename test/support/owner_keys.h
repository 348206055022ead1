// Key tables for tests that do not tell users apart.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/net/key_table.h"

namespace mr::net {

// Keys whose owners have all rights and no names.
inline KeyTable OwnerKeyTable(const std::vector<std::string>& public_keys) {
  std::map<std::string, KeyOwner, std::less<>> owners;
  for (const std::string& key : public_keys) owners[key] = {wire::Principal::Owner(), 0};
  return KeyTable(std::move(owners));
}

}  // namespace mr::net
