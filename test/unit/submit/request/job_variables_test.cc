#include "submit/request/job_variables.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "test/unit/submit/temporary_tree.h"

namespace mr::submit {
namespace {

TEST(FindRelativeParameters, JobWithAParameterNamedMap_IsNotChecked) {
  const TemporaryTree tree;
  wire::JobCode code;
  code.params["table"] = std::filesystem::relative(tree.Write("table.txt", "a")).string();
  EXPECT_THAT(FindRelativeParameters(PosixEnv(), {}, code),
              testing::ElementsAre(testing::Field(&wire::Diagnostic::code, "MR3081")));
  code.params["map"] = "x";
  EXPECT_THAT(FindRelativeParameters(PosixEnv(), {}, code), testing::IsEmpty());
}

}  // namespace
}  // namespace mr::submit
