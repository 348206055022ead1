// Tests the segment server and fetcher together, over real sockets.
#include <gmock/gmock.h>

#include <atomic>
#include <deque>
#include <thread>

#include "common/socket/handshakes.h"
#include "common/socket/socket.h"
#include "test/unit/worker/shuffle/raw_peer.h"
#include "test/unit/worker/shuffle/shuffle_testing.h"
#include "worker/shuffle/protocol.h"
#include "worker/shuffle/segment_store.h"

namespace mr::worker {
namespace {

using std::chrono::milliseconds;
using testing::HasSubstr;

constexpr std::chrono::seconds kPatience{20};

Time SteadyNow() { return SystemClock().Read().mono; }

TEST(Shuffle, Fetch_SeveralSourcesOfTwoServersInOrder) {
  TestWorker first;
  TestWorker second;
  TestWorker own;
  Reducer reducer(1);
  reducer.options.memory_bytes = 100 << 20;
  reducer.options.own_endpoint = own.server->endpoint();
  reducer.options.own_output_dirs = {own.outputs.path};
  std::vector<std::string> expected;
  std::vector<AttemptId> sources;
  for (uint32_t task = 0; task < 30; ++task) {
    TestWorker& worker = task % 3 == 0 ? first : task % 3 == 1 ? second : own;
    const AttemptId attempt = MapAttempt(task, task % 2);
    const bool empty = task % 5 == 0;
    WriteRun(worker.outputs.path, attempt, {2000, empty ? 0u : 3000u + task * 100, 500});
    reducer.From(attempt, worker.server->endpoint());
    if (empty) continue;
    expected.push_back(BytesInRun(worker.outputs.path, attempt, 1));
    sources.push_back(attempt);
  }

  auto segments = reducer.Fetch();

  ASSERT_TRUE(segments.has_value()) << segments.error().message;
  ASSERT_EQ(segments->size(), expected.size());
  uint64_t total = 0;
  for (size_t i = 0; i < expected.size(); ++i) {
    EXPECT_EQ((*segments)[i].source, sources[i]);
    EXPECT_EQ((*segments)[i].bytes, expected[i].size());
    EXPECT_EQ(BytesOf((*segments)[i]), expected[i]);
    EXPECT_EQ((*segments)[i].path, "") << "small local segments are read into memory too";
    total += expected[i].size();
  }
  EXPECT_EQ(reducer.black_box.shuffle_bytes_done, total);
  EXPECT_GT(reducer.black_box.beat, 0u);
}

TEST(Shuffle, Fetch_LargeLocalSegmentStaysInItsFile) {
  const TemporaryDirectory outputs;
  WriteRun(outputs.path, MapAttempt(0), {100'000});
  Reducer reducer;
  reducer.options = {"ipc:///own", {outputs.path}, 100 << 20};
  reducer.From(MapAttempt(0), "ipc:///own");
  const auto segments = reducer.Fetch();
  ASSERT_TRUE(segments.has_value()) << segments.error().message;
  EXPECT_EQ(segments->at(0).path, RunFilePath(outputs.path, MapAttempt(0)));
  EXPECT_EQ(segments->at(0).file, nullptr) << "a worker never replaces such a file";
}

TEST(Shuffle, Fetch_NothingFromNobody) {
  Reducer reducer;
  auto segments = reducer.Fetch();
  ASSERT_TRUE(segments.has_value());
  EXPECT_TRUE(segments->empty());
}

TEST(Shuffle, Fetch_BigSegmentInManyPieces) {
  TestWorker worker;
  WriteRun(worker.outputs.path, MapAttempt(0), {12 << 20});
  Reducer reducer;
  reducer.options.memory_bytes = 64 << 20;
  reducer.From(MapAttempt(0), worker.server->endpoint());

  auto segments = reducer.Fetch();

  ASSERT_TRUE(segments.has_value()) << segments.error().message;
  ASSERT_EQ(segments->size(), 1u);
  EXPECT_TRUE((*segments)[0].path.empty());
  EXPECT_TRUE(BytesOf((*segments)[0]) == BytesInRun(worker.outputs.path, MapAttempt(0), 0));
}

TEST(Shuffle, Fetch_SpillsWhatDoesNotFitIntoMemory) {
  TestWorker first;
  TestWorker second;
  Reducer reducer;
  reducer.options.memory_bytes = 3 << 20;
  for (uint32_t task = 0; task < 8; ++task) {
    TestWorker& worker = task % 2 == 0 ? first : second;
    WriteRun(worker.outputs.path, MapAttempt(task), {1 << 20});
    reducer.From(MapAttempt(task), worker.server->endpoint());
  }

  auto segments = reducer.Fetch();

  ASSERT_TRUE(segments.has_value()) << segments.error().message;
  ASSERT_EQ(segments->size(), 8u);
  uint64_t in_memory = 0;
  for (uint32_t task = 0; task < 8; ++task) {
    const Segment& segment = (*segments)[task];
    in_memory += segment.memory.size();
    const std::string& outputs = (task % 2 == 0 ? first : second).outputs.path;
    EXPECT_TRUE(BytesOf(segment) == BytesInRun(outputs, MapAttempt(task), 0)) << task;
  }
  EXPECT_GT(in_memory, 0u);
  EXPECT_LE(in_memory, 3u << 20);
  EXPECT_LE(PosixEnv().ListDirectory(reducer.scratch.path)->size(), 2u)
      << "one scratch file per server";
}

void ExpectFetchFailure(Reducer& reducer, const AttemptId& source, const std::string& reason) {
  auto segments = reducer.Fetch();
  ASSERT_FALSE(segments.has_value());
  EXPECT_EQ(segments.error().cause, wire::FailureCause::kFetch);
  EXPECT_EQ(segments.error().failed_source, source);
  EXPECT_THAT(segments.error().message, HasSubstr(ToString(source)));
  EXPECT_THAT(segments.error().message, HasSubstr(reason));
}

// The updates that a reduce receives if it starts before the maps are done. If it waits after the
// last update, the fetch fails.
struct News {
  explicit News(Reducer& reducer) {
    reducer.work.complete = false;
    reducer.context.next_sources = [this](Duration) -> Result<std::optional<wire::SourceUpdate>> {
      if (waits++ > 1000) return Fail(ErrorCode::kTimeout, "waits forever");
      if (updates.empty()) return std::nullopt;
      wire::SourceUpdate next = std::move(updates.front());
      updates.pop_front();
      return next;
    };
    reducer.context.sources_fetched = [this]() -> Status {
      ++fetched;
      return {};
    };
  }
  std::deque<wire::SourceUpdate> updates;
  int waits = 0;
  int fetched = 0;
};

TEST(Shuffle, Fetch_BeginsBeforeAllMapsAreDone) {
  TestWorker remote;
  TestWorker own;
  Reducer reducer;
  reducer.options.memory_bytes = 100 << 20;
  reducer.options.own_endpoint = own.server->endpoint();
  reducer.options.own_output_dirs = {own.outputs.path};
  std::vector<std::string> expected;
  for (uint32_t task = 0; task < 4; ++task) {
    WriteRun((task % 2 == 0 ? remote : own).outputs.path, MapAttempt(task), {5000 + task});
    expected.push_back(
        BytesInRun((task % 2 == 0 ? remote : own).outputs.path, MapAttempt(task), 0));
  }
  const auto at = [&](uint32_t task) {
    return wire::MapOutput{MapAttempt(task), {}, (task % 2 == 0 ? remote : own).server->endpoint()};
  };
  reducer.work.sources = {at(2)};
  News news(reducer);
  news.updates.push_back({{}, 1, {at(3)}, {}, false});
  news.updates.push_back({{}, 1, {at(3)}, {}, false});  // sent twice
  news.updates.push_back({{}, 2, {at(0)}, {}, false});
  news.updates.push_back({{}, 3, {at(1)}, {}, true});

  auto segments = reducer.Fetch();

  ASSERT_TRUE(segments.has_value()) << segments.error().message;
  ASSERT_EQ(segments->size(), 4u);
  for (uint32_t task = 0; task < 4; ++task) {
    EXPECT_EQ((*segments)[task].source, MapAttempt(task)) << "in the order of the maps";
    EXPECT_EQ(BytesOf((*segments)[task]), expected[task]);
  }
  EXPECT_EQ(news.fetched, 1);
}

TEST(Shuffle, Fetch_FailsIfTheNewsLeavesOutAMap) {
  TestWorker worker;
  WriteRun(worker.outputs.path, MapAttempt(0), {4000});
  Reducer reducer;
  reducer.assignment.map_count = 2;
  reducer.From(MapAttempt(0), worker.server->endpoint());
  News news(reducer);
  news.updates.push_back({{}, 1, {}, {}, true});

  auto segments = reducer.Fetch();

  ASSERT_FALSE(segments.has_value());
  EXPECT_THAT(segments.error().message, HasSubstr("only 1 of 2 map outputs"));
  EXPECT_EQ(news.fetched, 0);
}

TEST(Shuffle, Fetch_SourceThatIsGoneIsAwaitedAtItsNewPlace) {
  TestWorker dead;
  TestWorker alive;
  WriteRun(alive.outputs.path, MapAttempt(0), {4000});
  WriteRun(alive.outputs.path, MapAttempt(1, 1), {6000});
  Reducer reducer;
  reducer.options.memory_bytes = 100 << 20;
  reducer.From(MapAttempt(0), alive.server->endpoint());
  reducer.From(MapAttempt(1, 0), dead.server->endpoint());  // this worker does not have the output
  News news(reducer);
  reducer.work.complete = true;  // as it seemed at the start
  news.updates.push_back({{}, 3, {}, {1}, false});
  news.updates.push_back({{}, 4, {{MapAttempt(1, 1), {}, alive.server->endpoint()}}, {}, true});

  auto segments = reducer.Fetch();

  ASSERT_TRUE(segments.has_value()) << segments.error().message;
  ASSERT_EQ(segments->size(), 2u);
  EXPECT_EQ((*segments)[1].source, MapAttempt(1, 1));
  EXPECT_EQ(BytesOf((*segments)[0]), BytesInRun(alive.outputs.path, MapAttempt(0), 0));
  EXPECT_EQ(BytesOf((*segments)[1]), BytesInRun(alive.outputs.path, MapAttempt(1, 1), 0));
  EXPECT_EQ(reducer.black_box.shuffle_bytes_done, (*segments)[0].bytes + (*segments)[1].bytes)
      << "nothing counts twice";
}

TEST(Shuffle, Fetch_SourceThatNobodyCallsGoneStillFails) {
  TestWorker worker;
  Reducer reducer;
  reducer.From(MapAttempt(1), worker.server->endpoint());
  News news(reducer);
  news.updates.push_back({{}, 3, {}, {7}, false});
  ExpectFetchFailure(reducer, MapAttempt(1), "not there");
}

TEST(Shuffle, Fetch_UnknownAttemptIsNamed) {
  TestWorker worker;
  WriteRun(worker.outputs.path, MapAttempt(0), {5000});
  Reducer reducer;
  reducer.From(MapAttempt(0), worker.server->endpoint());
  reducer.From(MapAttempt(1), worker.server->endpoint());
  ExpectFetchFailure(reducer, MapAttempt(1), "not there");
}

TEST(Shuffle, Fetch_LocalOutputThatIsGoneIsNamed) {
  TemporaryDirectory outputs;
  Reducer reducer;
  reducer.options.own_endpoint = "tcp://127.0.0.1:9";
  reducer.options.own_output_dirs = {outputs.path};
  reducer.From(MapAttempt(3), "tcp://127.0.0.1:9");
  ExpectFetchFailure(reducer, MapAttempt(3), outputs.path);
}

TEST(Shuffle, Fetch_DamagedIndexAndMissingPartitionAreNamed) {
  TestWorker worker;
  ASSERT_TRUE(
      WriteFileAtomically(PosixEnv(), RunFilePath(worker.outputs.path, MapAttempt(0)), "no run")
          .has_value());
  WriteRun(worker.outputs.path, MapAttempt(1), {100});
  Reducer damaged;
  damaged.From(MapAttempt(0), worker.server->endpoint());
  ExpectFetchFailure(damaged, MapAttempt(0), "damaged");
  Reducer beyond(7);
  beyond.From(MapAttempt(1), worker.server->endpoint());
  ExpectFetchFailure(beyond, MapAttempt(1), "no partition 7");
}

TEST(Shuffle, Fetch_NobodyThereFailsAfterTheConnectTimeOut) {
  const std::string endpoint = TestWorker().server->endpoint();  // already stopped
  Reducer reducer;
  reducer.options.connect_timeout = milliseconds(200);
  reducer.From(MapAttempt(0), endpoint);
  ExpectFetchFailure(reducer, MapAttempt(0), "no connection");
}

TEST(Shuffle, Fetch_SilentServerFailsAfterTheStallTimeOut) {
  const auto silent = net::Listen(kAnyPort);
  Reducer reducer;
  reducer.options.stall_timeout = milliseconds(700);
  reducer.From(MapAttempt(0), silent->endpoint);
  ExpectFetchFailure(reducer, MapAttempt(0), "not answered");
}

TEST(Shuffle, Fetch_MalformedEndpointIsAFetchFailure) {
  Reducer reducer;
  reducer.From(MapAttempt(0), "nonsense");
  ExpectFetchFailure(reducer, MapAttempt(0), "nonsense");
}

// Runs a server that sends the first bytes of a segment and then dies.
std::thread DyingServer(net::Listener listener, std::string start, uint64_t segment_bytes) {
  return std::thread([listener = std::move(listener), start = std::move(start), segment_bytes] {
    RawPeer peer(AwaitConnection(listener));
    const std::string head = peer.Receive(kRequestHeadBytes);
    const std::string rest = peer.Receive(*RequestBytes(head) - head.size());
    EXPECT_TRUE(DecodeRequest(head + rest).has_value());
    peer.Send(Encode(Answer{AnswerStatus::kSegment, segment_bytes}) + start);
  });
}

TEST(Shuffle, Fetch_ResumesWhenTheServerComesBack) {
  TemporaryDirectory outputs;
  WriteRun(outputs.path, MapAttempt(0), {2 << 20});
  const std::string expected = BytesInRun(outputs.path, MapAttempt(0), 0);
  auto dying = net::Listen(kAnyPort);
  const std::string endpoint = dying->endpoint;
  // The bytes sent first differ from the file's, so only a fetch that resumes can keep them.
  const std::string marked(300'000, 'M');
  std::thread death = DyingServer(std::move(*dying), marked, expected.size());
  std::unique_ptr<SegmentServer> reborn;
  std::thread birth([&] {
    death.join();
    for (const Time end = SteadyNow() + kPatience; !reborn && SteadyNow() < end;) {
      if (auto server = SegmentServer::Start(PosixEnv(), endpoint, "", {outputs.path}))
        reborn = std::move(*server);
    }
  });
  Reducer reducer;
  reducer.options.memory_bytes = 10 << 20;
  reducer.From(MapAttempt(0), endpoint);

  auto segments = reducer.Fetch();
  birth.join();

  ASSERT_TRUE(segments.has_value()) << segments.error().message;
  ASSERT_EQ(segments->size(), 1u);
  EXPECT_TRUE(BytesOf((*segments)[0]) == marked + expected.substr(marked.size()));
  EXPECT_EQ(reducer.black_box.shuffle_bytes_done, expected.size());
}

TEST(Shuffle, Fetch_TwoReducersAtOnce) {
  TestWorker worker;
  constexpr uint32_t kTasks = 6;
  for (uint32_t task = 0; task < kTasks; ++task)
    WriteRun(worker.outputs.path, MapAttempt(task), {900'000, 700'000});
  Reducer reducers[2] = {Reducer(0), Reducer(1)};
  std::vector<std::thread> threads;
  std::atomic<int> right{0};
  for (uint32_t partition = 0; partition < 2; ++partition) {
    threads.emplace_back([&, partition] {
      Reducer& reducer = reducers[partition];
      reducer.options.memory_bytes = 1 << 20;
      for (uint32_t task = 0; task < kTasks; ++task)
        reducer.From(MapAttempt(task), worker.server->endpoint());
      auto segments = reducer.Fetch();
      if (!segments || segments->size() != kTasks) return;
      for (uint32_t task = 0; task < kTasks; ++task) {
        if (BytesOf((*segments)[task]) ==
            BytesInRun(worker.outputs.path, MapAttempt(task), partition))
          ++right;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(right, 2 * int{kTasks});
}

TEST(Shuffle, Fetch_ThousandsOfSmallSegments) {
  TestWorker worker;
  Reducer reducer;
  reducer.options.memory_bytes = 1 << 20;
  WriteRun(worker.outputs.path, MapAttempt(0), {50});
  const std::string run =
      *ReadWholeFile(PosixEnv(), RunFilePath(worker.outputs.path, MapAttempt(0)));
  constexpr uint32_t kTasks = 1500;  // more than fit one request
  for (uint32_t task = 0; task < kTasks; ++task) {
    if (task > 0) {
      auto copy = PosixEnv().CreateNew(RunFilePath(worker.outputs.path, MapAttempt(task)));
      ASSERT_TRUE((*copy)->Append(run).has_value());
    }
    reducer.From(MapAttempt(task), worker.server->endpoint());
  }
  auto segments = reducer.Fetch();
  ASSERT_TRUE(segments.has_value()) << segments.error().message;
  EXPECT_EQ(segments->size(), size_t{kTasks});
}

// ---- the server without the fetcher -------------------------------------------------------------

std::string RequestFor(const AttemptId& attempt) {
  return Encode(FetchRequest{0, 0, {{attempt, 0}}});
}

// A fetch that must succeed while others misbehave.
void ExpectServed(const TestWorker& worker) {
  Reducer reducer;
  reducer.options.memory_bytes = 20 << 20;
  reducer.From(MapAttempt(0), worker.server->endpoint());
  const auto segments = reducer.Fetch();
  ASSERT_TRUE(segments.has_value()) << segments.error().message;
  EXPECT_TRUE(BytesOf(segments->at(0)) == BytesInRun(worker.outputs.path, MapAttempt(0), 0));
}

TEST(SegmentServer, PeerThatDoesNotRead_HoldsUpNobody) {
  TestWorker worker;
  WriteRun(worker.outputs.path, MapAttempt(0), {16 << 20});
  RawPeer slow(worker.server->endpoint());
  slow.Send(RequestFor(MapAttempt(0)));
  const Answer answer = *DecodeAnswer(slow.Receive(kAnswerBytes));

  ExpectServed(worker);

  EXPECT_TRUE(slow.Receive(answer.bytes) == BytesInRun(worker.outputs.path, MapAttempt(0), 0))
      << "it gets everything as soon as it reads";
}

TEST(SegmentServer, SeveralRequestsOnOneConnection) {
  TestWorker worker;
  RawPeer peer(worker.server->endpoint());
  for (uint32_t task = 0; task < 3; ++task) {
    WriteRun(worker.outputs.path, MapAttempt(task), {size_t{100'000} * task});
    const std::string expected = BytesInRun(worker.outputs.path, MapAttempt(task), 0);
    const std::string request = RequestFor(MapAttempt(task));
    peer.Send(request.substr(0, 30));
    peer.Send(request.substr(30));
    EXPECT_EQ(*DecodeAnswer(peer.Receive(kAnswerBytes)),
              (Answer{AnswerStatus::kSegment, expected.size()}));
    EXPECT_TRUE(peer.Receive(expected.size()) == expected);
  }
}

TEST(SegmentServer, HostileBytes_HurtNobody) {
  TestWorker worker;
  WriteRun(worker.outputs.path, MapAttempt(0), {5000});
  Random random(7);
  const std::string good = RequestFor(MapAttempt(0));
  for (int round = 0; round < 200; ++round) {
    std::string bytes = good;
    for (int flips = 0; flips < 3; ++flips)
      bytes[random.Below(bytes.size())] = static_cast<char>(random.Next());
    RawPeer hostile(worker.server->endpoint());
    hostile.Send(round % 3 == 0 ? bytes.substr(0, random.Below(bytes.size())) : bytes);
  }
  ExpectServed(worker);
}

TEST(SegmentServer, JunkEndsTheConnection) {
  TestWorker worker;
  std::string too_many = RequestFor(MapAttempt(0));
  too_many[12] = too_many[13] = too_many[14] = '\x7f';  // the number of sources
  for (const std::string& junk :
       {std::string("GET / HTTP/1.1\r\nHost: worker\r\n\r\n"), too_many}) {
    RawPeer peer(worker.server->endpoint());
    peer.Send(junk);
    EXPECT_EQ(peer.ReceiveAll(), "");
  }
}

TEST(SegmentServer, OtherVersion_LearnsTheOneSpokenHere) {
  TestWorker worker;
  std::string request = RequestFor(MapAttempt(0)).substr(0, kRequestHeadBytes);
  request[4] = 9;
  RawPeer peer(worker.server->endpoint());
  peer.Send(request);
  EXPECT_TRUE(DecodeAnswer(peer.ReceiveAll()).has_value());
}

TEST(SegmentServer, SilentPeers_AreClosedWhenThereAreManyOfThem) {
  TestWorker worker;
  WriteRun(worker.outputs.path, MapAttempt(0), {5000});
  std::deque<RawPeer> silent;
  for (size_t i = 0; i < net::kMaxHandshakes + 50; ++i)
    silent.emplace_back(worker.server->endpoint());
  ExpectServed(worker);
  EXPECT_EQ(silent.front().ReceiveAll(), "") << "the oldest is closed first";
}

TEST(SegmentServer, WithKeys_StrangersLearnNothing) {
  JobKeys keys;
  keys.Add(JobId{1}, {"name", Secret("secret")});
  TestWorker worker(&keys);
  WriteRun(worker.outputs.path, MapAttempt(0), {5000});
  RawPeer stranger(worker.server->endpoint());
  stranger.Send(RequestFor(MapAttempt(0)));
  EXPECT_LE(stranger.ReceiveAll().size(), 7u) << "more than the alert of TLS";
}

TEST(SegmentServer, UnixSocket_ServesToo) {
  TemporaryDirectory directory;
  TestWorker worker(nullptr, "ipc://" + directory.path + "/s");
  WriteRun(worker.outputs.path, MapAttempt(0), {500'000});
  ExpectServed(worker);
}

// This happens if two workers have the same --advertise, or a port is forwarded to the wrong one.
TEST(SegmentServer, Fetch_OfAnotherWorkersSegments_SaysSo) {
  TestWorker wanted, other;
  WriteRun(wanted.outputs.path, MapAttempt(0), {5000});
  // The other server refuses, although it has an output with this name.
  WriteRun(other.outputs.path, MapAttempt(0), {5000});
  Reducer reducer;
  reducer.options.memory_bytes = 1 << 20;
  const uint64_t server = ParseServerAddress(wanted.server->address()).server;
  reducer.From(MapAttempt(0), ToString(ServerAddress{server, other.server->endpoint()}));
  const auto segments = reducer.Fetch();
  ASSERT_FALSE(segments.has_value());
  EXPECT_EQ(segments.error().type, ErrorCodeName(ErrorCode::kUnavailable));
  EXPECT_THAT(segments.error().message, testing::HasSubstr("another worker answers there"));
  Reducer right;
  right.options.memory_bytes = 1 << 20;
  right.From(MapAttempt(0), wanted.server->address());
  EXPECT_TRUE(right.Fetch().has_value());
}

TEST(SegmentServer, Start_AdvertisesTheHostThatOthersKnow) {
  TemporaryDirectory outputs;
  auto unnamed = SegmentServer::Start(PosixEnv(), "tcp://0.0.0.0:0", "", {outputs.path});
  ASSERT_FALSE(unnamed.has_value());
  EXPECT_EQ(unnamed.error().code, ErrorCode::kInvalidArgument);
  auto forwarded =
      SegmentServer::Start(PosixEnv(), "tcp://0.0.0.0:0", "gateway:4711", {outputs.path});
  ASSERT_TRUE(forwarded.has_value());
  EXPECT_EQ((*forwarded)->endpoint(), "tcp://gateway:4711");
  auto named = SegmentServer::Start(PosixEnv(), "tcp://0.0.0.0:0", "localhost", {outputs.path});
  ASSERT_TRUE(named.has_value());
  EXPECT_THAT((*named)->endpoint(), testing::StartsWith("tcp://localhost:"));
}

// ---- open runs ----------------------------------------------------------------------------------

TEST(RunFileCache, Open_KeepsABoundedNumber) {
  TemporaryDirectory outputs;
  RunFileCache cache(PosixEnv(), {outputs.path}, 2);
  const Time now = SteadyNow();
  for (uint32_t task = 0; task < 4; ++task) {
    WriteRun(outputs.path, MapAttempt(task), {100});
    EXPECT_TRUE(cache.Open(MapAttempt(task), now).has_value());
  }
  EXPECT_EQ(cache.open_count(), 2u);
  const auto first = cache.Open(MapAttempt(0), now);
  for (uint32_t task = 1; task < 4; ++task)
    EXPECT_TRUE(cache.Open(MapAttempt(task), now).has_value());
  EXPECT_EQ(*first, *cache.Open(MapAttempt(0), now)) << "the next reduce finds it open";
}

TEST(RunFileCache, Open_FindsRunsInEachOfSeveralDirectories) {
  TemporaryDirectory a, b;
  RunFileCache cache(PosixEnv(), {a.path, b.path}, 10);
  const Time now = SteadyNow();
  WriteRun(a.path, MapAttempt(0), {100});
  WriteRun(b.path, MapAttempt(1), {200});
  EXPECT_EQ((*cache.Open(MapAttempt(0), now))->file->path(), RunFilePath(a.path, MapAttempt(0)));
  EXPECT_EQ((*cache.Open(MapAttempt(1), now))->file->path(), RunFilePath(b.path, MapAttempt(1)));
  EXPECT_EQ(cache.Open(MapAttempt(2), now).error().code, ErrorCode::kNotFound);
}

TEST(RunFileCache, RemovedRun_IsSoonClosed) {
  TemporaryDirectory outputs;
  RunFileCache cache(PosixEnv(), {outputs.path}, 10);
  const Time now = SteadyNow(), later = now + 2 * RunFileCache::kKeepFor;
  for (uint32_t task = 0; task < 3; ++task) {
    WriteRun(outputs.path, MapAttempt(task), {100});
    ASSERT_TRUE(cache.Open(MapAttempt(task), now).has_value());
  }
  cache.Sweep(now);
  EXPECT_EQ(cache.open_count(), 3u);
  ASSERT_TRUE(PosixEnv().RemoveFile(RunFilePath(outputs.path, MapAttempt(1))).has_value());
  EXPECT_EQ(cache.Open(MapAttempt(1), later).error().code, ErrorCode::kNotFound);
  ASSERT_TRUE(cache.Open(MapAttempt(2), later).has_value());
  cache.Sweep(later);
  EXPECT_EQ(cache.open_count(), 1u);
}

TEST(MemoryBudget, SmallSegments_ShareSlabsThatOutliveIt) {
  std::vector<Segment> segments(100);
  {
    MemoryBudget budget(101'000);
    char filling = 0;
    for (Segment& segment : segments) {
      segment.bytes = 1000;
      ASSERT_TRUE(budget.Allocate(segment));
      segment.memory.Append(std::string(1000, ++filling));
    }
    EXPECT_FALSE(budget.Has(1000)) << "the unused end of the first slab counts";
  }
  EXPECT_TRUE(segments[0].memory.view().data() + 1000 == segments[1].memory.view().data());
  char filling = 0;
  for (const Segment& segment : segments)
    EXPECT_EQ(segment.memory.view(), std::string(1000, ++filling));
}

}  // namespace
}  // namespace mr::worker
