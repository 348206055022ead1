#include "common/base/shared_library.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <string>

extern "C" void MrAbsentFunction();

namespace mr {
namespace {

struct ProcessFunctions : SharedLibrary {
  explicit ProcessFunctions(const char* file_name) : SharedLibrary(file_name) {}
  MR_IMPORT(getpid);
};

struct IncompleteFunctions : SharedLibrary {
  IncompleteFunctions() : SharedLibrary("libc.so.6") {}
  MR_IMPORT(MrAbsentFunction);
  MR_IMPORT(getpid);
};

TEST(SharedLibrary, ImportsFunctions) {
  const ProcessFunctions library("libc.so.6");
  ASSERT_EQ(library.problem(), "");
  EXPECT_EQ(library.getpid(), ::getpid());
}

TEST(SharedLibrary, NamesAMissingFileOrFunction) {
  EXPECT_TRUE(ProcessFunctions("libabsent.so.1").problem().starts_with("libabsent.so.1: "));
  EXPECT_EQ(IncompleteFunctions().problem(), "the library lacks the function MrAbsentFunction");
}

}  // namespace
}  // namespace mr
