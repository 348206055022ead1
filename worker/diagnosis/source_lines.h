// Finds the source lines of addresses in a plugin with binutils' addr2line.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/io/env.h"

namespace mr::worker {

struct SourceLine {
  std::string text;  // "FILE:LINE", without the file's directory; empty = unknown
  // The author's function that contains the line, mangled, if it was inlined into a function of a
  // library. Otherwise empty: the module's symbols name it.
  std::string inlined;
  friend bool operator==(const SourceLine&, const SourceLine&) = default;
};

// Returns the line of each of `addresses`, which are relative to the load base of the ELF file
// `module`. Where a library function was inlined, it is the line that calls it. All lines are
// unknown if the file has no debug information, if `program` is not on PATH, or if it takes longer
// than 2 seconds. Blocks.
std::vector<SourceLine> SourceLines(Env& env, const std::string& module,
                                    const std::vector<uint64_t>& addresses,
                                    const char* program = "addr2line");

}  // namespace mr::worker
