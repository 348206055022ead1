#include "coordinator/core/requests/trail.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace mr::coordinator {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

const JobId kTrailJob{42, 7};

std::vector<TrailLine> TrailOf(wire::RequestBody body, wire::ResponseBody answer,
                               std::vector<wire::Record> records = {}) {
  RequestReceived event;
  event.token = "t";
  event.request.body = std::move(body);
  event.principal.name = "alice";
  event.address = "10.0.0.7";
  Actions actions;
  actions.records = std::move(records);
  actions.replies.push_back({"t", {}});
  actions.replies.back().response.body = std::move(answer);
  AddTrail(event, actions);
  return actions.trail;
}

TEST(AddTrail, ChangeHasOneLine) {
  const wire::KillRequest kill{kTrailJob, {}, "a reason"};
  EXPECT_THAT(TrailOf(kill, wire::KillResponse{}), IsEmpty()) << "the job has been killed already";
  const auto trail = TrailOf(kill, wire::KillResponse{}, {wire::Record()});
  ASSERT_THAT(trail, SizeIs(1));
  EXPECT_EQ(trail[0].who, "alice");
  EXPECT_EQ(trail[0].address, "10.0.0.7");
  EXPECT_EQ(trail[0].request, "kill");
  EXPECT_EQ(trail[0].target, "j42");
  EXPECT_EQ(trail[0].refusal, "");
}

TEST(AddTrail, ReadingLeavesNone) {
  EXPECT_THAT(TrailOf(wire::ListJobsRequest{}, wire::ListJobsResponse{}), IsEmpty());
  EXPECT_THAT(TrailOf(wire::GetLogRequest{}, wire::ErrorResponse{ErrorCode::kNotFound, "no job"}),
              IsEmpty());
}

TEST(AddTrail, RefusalHasALine) {
  const wire::ErrorResponse no{ErrorCode::kPermission, "j42 belongs to bob"};
  wire::GetLogRequest log;
  log.task.job = kTrailJob;
  for (const auto& trail :
       {TrailOf(log, no), TrailOf(wire::GcRequest{}, no), TrailOf(wire::WorkRequest{}, no)}) {
    ASSERT_THAT(trail, SizeIs(1));
    EXPECT_EQ(trail[0].refusal, no.text);
  }
  EXPECT_THAT(TrailOf(wire::ReportRequest{}, wire::ErrorResponse{ErrorCode::kFenced, "no"}),
              SizeIs(1));
}

// The client repeats a request if the answer was lost.
TEST(AddTrail, RepeatedRequestHasNoSecondLine) {
  wire::SubmitJobResponse submitted;
  submitted.job = kTrailJob;
  const auto first = TrailOf(wire::SubmitJobRequest{}, submitted, {{wire::JobSubmitted{}}});
  ASSERT_THAT(first, SizeIs(1));
  EXPECT_EQ(first[0].target, "j42");
  EXPECT_THAT(TrailOf(wire::SubmitJobRequest{}, submitted), IsEmpty());
  EXPECT_THAT(TrailOf(wire::KillRequest{kTrailJob, {}, ""},
                      wire::KillResponse{wire::JobState::kKilled, /*already_ended=*/true}),
              IsEmpty());
}

TEST(AddTrail, NamesCannotForgeLines) {
  wire::DrainRequest drain;
  drain.worker = "w1\n{\"who\":\"bob\"}\x1b[2J";
  const auto trail = TrailOf(drain, wire::ErrorResponse{ErrorCode::kNotFound, "no\nworker"});
  ASSERT_THAT(trail, SizeIs(1));
  EXPECT_EQ(trail[0].target, "w1␊{\"who\":\"bob\"}\\x1b[2J");
  EXPECT_EQ(trail[0].refusal, "no␊worker");
}

TEST(AddTrail, PluginsComeAndGo) {
  Actions actions;
  actions.records.push_back({wire::PluginStored{"abc", 1, "alice"}});
  AddTrail(BlobStored{"abc", 1, "alice"}, actions);
  actions.removed_plugins.push_back("def");
  AddTrail(Tick{}, actions);
  ASSERT_THAT(actions.trail, SizeIs(2));
  EXPECT_EQ(actions.trail[0].who, "alice");
  EXPECT_EQ(actions.trail[1].request, "remove plugin");
}

}  // namespace
}  // namespace mr::coordinator
