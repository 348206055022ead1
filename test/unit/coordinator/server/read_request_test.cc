#include "coordinator/server/read_request.h"

#include <gtest/gtest.h>

#include "common/wire/codec.h"
#include "common/wire/request_size.h"

namespace mr::coordinator {
namespace {

std::string UploadOf(size_t bytes) {
  wire::Request request;
  request.body = wire::PutBlobRequest{"", bytes, 0, std::string(bytes, 'x')};
  return wire::Encode(request);
}

TEST(ReadRequest, LongRequest_IsReadOnlyForThoseWhoNeedLongOnes) {
  const std::string bytes = UploadOf(wire::kMaxQuestionBytes);
  for (const wire::Role role : {wire::Role::kSubmit, wire::Role::kOperate, wire::Role::kWorker})
    EXPECT_TRUE(ReadRequest(bytes, {"ada", {role}}).has_value());
  const wire::Principal viewer{"bob", {wire::Role::kView}};
  EXPECT_EQ(ReadRequest(bytes, viewer).error().code, ErrorCode::kPermission);
  EXPECT_EQ(ReadRequest(bytes, {}).error().code, ErrorCode::kPermission);
  EXPECT_TRUE(ReadRequest(UploadOf(1000), viewer).has_value());
}

TEST(ReadRequest, LongJunkOfAViewer_IsNotLookedAt) {
  const std::string junk(1u << 20, '\xc1');
  EXPECT_EQ(ReadRequest(junk, {"bob", {wire::Role::kView}}).error().code, ErrorCode::kPermission);
  EXPECT_EQ(ReadRequest(junk, wire::Principal::Owner()).error().code, ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace mr::coordinator
