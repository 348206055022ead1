// Directories that a daemon fills and cleans by itself. It deletes only in directories that carry
// its mark, and it marks only new or empty directories. So everything beside the mark was made by
// Millrace, or put there deliberately.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/io/env.h"

namespace mr {

struct DirectoryMark {
  std::string_view file;  // its name in the directory
  std::string_view what;  // for messages
  std::string_view program;
  uint64_t format = 1;  // the "v" that this program writes, and the newest that it accepts
};
inline constexpr DirectoryMark kScratchMark{"MR-SCRATCH", "scratch directory", "mrworker"};
inline constexpr DirectoryMark kStateMark{"MR-STATE", "state directory", "mrcoordinator"};

// kDurable: the directory and its mark survive a power loss. This costs one sync of every parent
// directory.
enum class Keep : uint8_t { kWhileRunning, kDurable };

// Creates `path`, or claims it if it is empty ("lost+found" does not count) or carries the mark.
// Errors: kAlreadyExists with the names that were found, for a directory with other content, which
// is left as it is; those of CheckMarkVersion.
Status ClaimDirectory(Env& env, const std::string& path, const DirectoryMark& mark,
                      std::string_view version, Keep keep);

// Whether ClaimDirectory has claimed `path` before.
bool CarriesMark(Env& env, const std::string& path, const DirectoryMark& mark);

// Errors: kUnsupported if `path` carries the mark in a newer format, so that this program must
// neither read nor change the directory; those of Env. A missing mark is not an error.
Status CheckMarkVersion(Env& env, const std::string& path, const DirectoryMark& mark);

// Marks a directory whatever it holds. The caller must have proved that Millrace made all of it.
Status MarkDirectory(Env& env, const std::string& path, const DirectoryMark& mark,
                     std::string_view version, Keep keep);

// Syncs every directory above `path`, so that all of them survive a power loss. Skips directories
// that this account may not open: the account that made them is responsible for them.
Status SyncParents(Env& env, const std::string& path);

// "main.c, notes and 3 more", for messages that say which files are in the way.
std::string NameSome(const std::vector<std::string>& names);

}  // namespace mr
