#include "common/base/shared_library.h"

#include <dlfcn.h>

#include "common/base/strings.h"

namespace mr {

SharedLibrary::SharedLibrary(const char* file_name)
    : handle_(::dlopen(file_name, RTLD_NOW | RTLD_LOCAL)) {
  if (handle_ == nullptr) problem_ = ::dlerror();
}

void* SharedLibrary::Find(const char* function_name) {
  if (!problem_.empty()) return nullptr;
  void* const function = ::dlsym(handle_, function_name);
  if (function == nullptr) problem_ = StrCat("the library lacks the function ", function_name);
  return function;
}

}  // namespace mr
