// Linked into the GoogleTest programs: keeps them away from the user's state directory.
//
// A coordinator that is killed leaves a credential file for its port. A test whose server got the
// same port by chance would connect with those keys, and be refused.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>

namespace mr {
namespace {

class OwnState : public testing::Environment {
  void SetUp() override {
    path_ = testing::TempDir() + "mr-state.XXXXXX";
    ASSERT_NE(::mkdtemp(path_.data()), nullptr) << path_;
    ::setenv("XDG_STATE_HOME", path_.c_str(), 1);
    ::unsetenv("XDG_RUNTIME_DIR");
  }
  void TearDown() override { std::filesystem::remove_all(path_); }

  std::string path_;
};

[[maybe_unused]] const testing::Environment* const kOwnState =
    testing::AddGlobalTestEnvironment(new OwnState);

}  // namespace
}  // namespace mr
