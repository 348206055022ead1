// Finds the files that a job's inputs lead to more than once.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "common/io/env.h"
#include "common/wire/diagnostic.h"
#include "common/wire/job.h"
#include "submit/request/inputs/input_files.h"

namespace mr::submit {

// Returns the ascending indexes of each file that occurs several times among `count` paths, also
// through symbolic links. Hard links count as separate files, because tools that save space
// hard-link files with equal content.
std::vector<std::vector<size_t>> FindSameFiles(
    size_t count, const std::function<const std::string&(size_t)>& path_of);

// Marks the files to leave out, so that overlapping `patterns` with one tag yield each file once.
// file_of() returns the `count` files that were expanded from them.
//
// A repetition that may be deliberate stays, and gets a warning: the very same argument, a file and
// a link to it that are both named, files of lake tables, and everything if `keeps_all` is set.
std::vector<bool> FindSurplusFiles(Env& env, const std::vector<InputPattern>& patterns,
                                   size_t count,
                                   const std::function<const wire::InputFile&(size_t)>& file_of,
                                   bool keeps_all, wire::Diagnostics& warnings);

template <class File>
void EraseMarked(const std::vector<bool>& is_marked, std::vector<File>& files) {
  std::erase_if(files, [&](const File& file) { return is_marked[&file - files.data()]; });
}

}  // namespace mr::submit
