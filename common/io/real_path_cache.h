// RealPath() for long lists of files.
#pragma once

#include <cstddef>
#include <map>
#include <string>

namespace mr {

// Resolves each directory once, and needs no system call for a file in a directory without symbolic
// links. It does not notice later changes, so use it for one pass over a list. One thread.
class RealPathCache {
 public:
  // Returns the same as RealPath(path).
  std::string Resolve(const std::string& path);

 private:
  struct Directory {
    std::string real;
    size_t lookups = 0;
    size_t next_scan = 16;  // the number of lookups at which it is searched for links
    bool may_have_links = true;
  };
  std::map<std::string, Directory, std::less<>> directories_;
};

}  // namespace mr
