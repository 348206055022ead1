// Starts a program that answers through a descriptor: mrtask's autopsy, addr2line.
#pragma once

#include <unistd.h>

#include <string>
#include <vector>

namespace mr::worker {

struct ProgramStart {
  // The first one is the program: a path, or a name to look up in PATH.
  std::vector<std::string> arguments;
  char* const* environment = environ;
  int input = -1;          // becomes its standard input; -1: /dev/null
  int output = -1;         // becomes its standard output; -1: /dev/null
  bool own_group = false;  // in a new process group, with the process id as its id
};

// Returns the process id, or -1. The caller has to wait for the process. No signals are blocked in
// it, and its standard error goes to /dev/null.
int StartProgram(const ProgramStart& start);

}  // namespace mr::worker
