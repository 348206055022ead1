// Loads a shared library on first use. Each linked library slows down the start of every process,
// whether or not the process calls it.
#pragma once

#include <string>

namespace mr {

// The base of a struct that lists a library's functions, each with MR_IMPORT:
//
//   struct Zlib : SharedLibrary {
//     Zlib() : SharedLibrary("libz.so.1") {}
//     MR_IMPORT(crc32);
//   };
//
// The library is never unloaded.
class SharedLibrary {
 public:
  // Why the library or one of its functions is missing. Call the functions only if this is empty.
  const std::string& problem() const { return problem_; }

 protected:
  explicit SharedLibrary(const char* file_name);
  void* Find(const char* function_name);

 private:
  void* handle_;
  std::string problem_;
};

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names
#define MR_IMPORT_AS(member, function) \
  decltype(&::function) member = reinterpret_cast<decltype(&::function)>(Find(#function))
#define MR_IMPORT(function) MR_IMPORT_AS(function, function)
// NOLINTEND(bugprone-macro-parentheses)

}  // namespace mr
