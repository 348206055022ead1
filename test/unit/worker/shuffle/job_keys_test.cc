#include "worker/shuffle/job_keys.h"

#include <gmock/gmock.h>

#include "test/unit/worker/shuffle/shuffle_testing.h"

namespace mr::worker {
namespace {

using testing::HasSubstr;

// For fetches that get no connection. A busy machine may need longer for one that does.
constexpr Duration kBriefly = std::chrono::milliseconds(300);

// A worker with a map output of the job 1.
class JobKeysTest : public testing::Test {
 protected:
  JobKeysTest() { WriteRun(worker_.outputs.path, MapAttempt(0), {5000}); }

  // What a reduce with this key gets when it asks for the output; empty if it gets it.
  std::string FetchWith(const wire::KeyPair& key, Duration patience = std::chrono::seconds(30)) {
    Reducer reducer;
    reducer.assignment.job_key = key;
    reducer.options.memory_bytes = 1 << 20;
    reducer.options.connect_timeout = patience;
    reducer.From(MapAttempt(0), worker_.server->address());
    const auto segments = reducer.Fetch();
    if (!segments) return segments.error().message;
    EXPECT_EQ(BytesOf(segments->at(0)), BytesInRun(worker_.outputs.path, MapAttempt(0), 0));
    return "";
  }

  const wire::KeyPair first_{"first", Secret("one secret")}, second_{"second", Secret("another")};
  JobKeys keys_;
  TestWorker worker_{&keys_};
};

TEST_F(JobKeysTest, OutputsAreServedToTheirOwnJobOnly) {
  keys_.Add(JobId{1}, first_);
  keys_.Add(JobId{2}, second_);
  EXPECT_EQ(FetchWith(first_), "");
  EXPECT_THAT(FetchWith(second_), HasSubstr("only tasks of the same job"));
  EXPECT_THAT(FetchWith({}, kBriefly), HasSubstr("no connection")) << "without a key";
}

TEST_F(JobKeysTest, TheNameOfAKeyIsNotEnough) {
  keys_.Add(JobId{1}, first_);
  EXPECT_THAT(FetchWith({"first", Secret("a guess")}, kBriefly),
              HasSubstr("does not accept the key"));
}

TEST_F(JobKeysTest, Remove_EndsTheAccess) {
  EXPECT_THAT(FetchWith(first_, kBriefly), HasSubstr("no connection"));
  keys_.Add(JobId{1}, first_);
  EXPECT_EQ(FetchWith(first_), "");
  keys_.Remove(JobId{1});
  EXPECT_THAT(FetchWith(first_, kBriefly), HasSubstr("no connection"));
}

TEST_F(JobKeysTest, Opens_ComparesTheWholeJobId) {
  const JobId job{1, 7}, of_another_life{1, 8};
  keys_.Add(job, first_);
  EXPECT_TRUE(keys_.Opens("first", job));
  EXPECT_FALSE(keys_.Opens("first", of_another_life));
  EXPECT_FALSE(keys_.Opens("", job));
  keys_.Remove(job);
  EXPECT_FALSE(keys_.Opens("first", job));
}

}  // namespace
}  // namespace mr::worker
