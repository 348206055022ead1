// Decides whether this program can use a state directory, before anything in it is changed.
#pragma once

#include <memory>
#include <string>

#include "common/base/result.h"
#include "common/io/env.h"
#include "common/io/marked_directory.h"

namespace mr::coordinator {

// Creates or claims the directory, takes its lock, and resumes an interrupted migration. The
// directory of a release that wrote no mark stays unmarked until PrepareState has accepted it.
// Errors: those of ClaimDirectory, which refuses a newer mark, of Env::Lock and of ResumeMigration.
Result<std::unique_ptr<FileLock>> LockState(Env& env, const std::string& root, Keep keep);

// Checks that every record in the log and its snapshot can be decoded, and migrates records of an
// older layout. The caller holds the lock. Errors: kDataLoss and kUnsupported, after which the
// directory is as it was; kNoSpace, kIo.
Status PrepareState(Env& env, const std::string& root);

}  // namespace mr::coordinator
