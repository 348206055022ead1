#include "coordinator/core/components/trials.h"

#include <gtest/gtest.h>

#include <cmath>

#include "common/base/random.h"
#include "test/unit/coordinator/support/one_job.h"
#include "test/unit/coordinator/support/script.h"

namespace mr::coordinator {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

// One task whose attempts all end with the death of their worker.
class Accused {
 public:
  static constexpr Duration kHeartbeat = milliseconds(500);

  explicit Accused(uint32_t limit = 3) : one_(SpecWith(limit)) {}

  // Starts an attempt, and returns how long its worker rests first.
  Duration Start() {
    ++attempt_.number;
    trials.Begin(attempt_, one_.state, Time{}, kHeartbeat);
    const std::optional<Time> until = trials.WithheldUntil(attempt_);
    if (until) trials.Sent(attempt_);
    return until.value_or(Time{}) - Time{};
  }
  void Die(Duration survived) {
    one_.Record(wire::WorkerDied{"w", attempt_.number, {attempt_.task}, true});
    trials.Died(attempt_, survived, one_.state);
  }
  void Kill(int times, Duration survived) {
    for (int i = 0; i < times; ++i) {
      Start();
      Die(survived);
    }
  }
  void Refute() { trials.Refute(attempt_.task); }
  void Return() {
    trials.Returned("w", attempt_.number, one_.state);
    one_.Record(wire::WorkerReturned{"w", attempt_.number});
  }
  bool guilty() const { return trials.IsGuilty(attempt_.task, one_.state); }

  Trials trials;

 private:
  static wire::JobSpec SpecWith(uint32_t limit) {
    wire::JobSpec spec = test::MakeSpec(1, 0);
    spec.config.faults.max_worker_deaths = limit;
    return spec;
  }

  test::OneJob one_;
  AttemptId attempt_{test::OneJob::Map(0), 0, 1};
};

TEST(Trials, IsGuilty_DeathsAtTheSamePoint_AfterSixOrTheLimit) {
  for (const Duration survived : {Duration{0}, Duration(seconds(7)), Duration(hours(1))}) {
    for (const auto& [limit, deaths] : {std::pair(1u, 1), {2u, 2}, {3u, 6}, {9u, 9}}) {
      Accused task(limit);
      task.Kill(deaths - 1, survived);
      EXPECT_FALSE(task.guilty()) << limit;
      task.Kill(1, survived);
      EXPECT_TRUE(task.guilty()) << limit;
    }
  }
}

TEST(Trials, IsGuilty_DeathsAtDifferentPoints_AfterFourteen) {
  Accused task;
  for (int death = 0; death < 14; ++death) {
    EXPECT_FALSE(task.guilty()) << death;
    EXPECT_EQ(task.Start() > Duration{0}, death >= 10) << death;
    task.Die(minutes(1 + death % 3));
  }
  EXPECT_TRUE(task.guilty());
}

TEST(Trials, IsGuilty_AfterAnythingButThePredictedDeath_NeedsFourNewTrials) {
  const auto deaths_after = [](const auto& event) {
    Accused task;
    task.Kill(5, seconds(60));
    event(task);
    int deaths = 0;
    for (; !task.guilty() && deaths < 10; ++deaths) task.Kill(1, seconds(60));
    return deaths;
  };
  EXPECT_EQ(deaths_after([](Accused&) {}), 1);
  EXPECT_EQ(deaths_after([](Accused& task) { task.Start(); }), 4) << "no death";
  EXPECT_EQ(deaths_after([](Accused& task) { task.Kill(1, seconds(30)); }), 6) << "too early";
  EXPECT_EQ(deaths_after([](Accused& task) { task.Kill(1, seconds(90)); }), 6) << "too late";
  EXPECT_EQ(deaths_after([](Accused& task) { task.Refute(); }), 6) << "during the rest";
  EXPECT_EQ(deaths_after([](Accused& task) { task.Return(); }), 6) << "only disconnected";
}

TEST(Trials, IsGuilty_WithoutEvidence_AfterAHundredDeathsUnlessThereIsNoLimit) {
  for (const uint32_t limit : {3u, 0u}) {
    Accused task(limit);
    for (int death = 0; death < 100; ++death) {
      ASSERT_FALSE(task.guilty()) << death;
      task.trials = {};  // the coordinator is restarted
      task.Kill(1, seconds(1));
    }
    EXPECT_EQ(task.guilty(), limit != 0);
  }
}

// The worst case for a healthy task: it never completes, because no worker lives long enough.
TEST(Trials, IsGuilty_RandomDeathsAtAnyRate_ConvictNoTask) {
  Random random(1);
  for (const double mean_life_s : {0.2, 1.0, 5.0, 15.0, 60.0, 600.0}) {
    for (int round = 0; round < 100; ++round) {
      Accused task;
      for (int deaths = 0; deaths < 99;) {
        const double uniform = static_cast<double>(1 + random.Below(1'000'000)) / 1e6;
        const auto life = milliseconds(std::llround(-std::log(uniform) * mean_life_s * 1000));
        const Duration rest = task.Start();
        if (life < rest) {
          task.Refute();
          continue;
        }
        task.Die((life - rest) / Accused::kHeartbeat * Accused::kHeartbeat);
        ASSERT_FALSE(task.guilty()) << "workers live for " << mean_life_s << " s";
        ++deaths;
      }
    }
  }
}

}  // namespace
}  // namespace mr::coordinator
