// Injects faults and repairs them.
#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "test/sim/cluster.h"

namespace mr::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The longest that each Transition usually takes.
constexpr Duration kTransitionTimes[kTransitionCount] = {seconds(20), seconds(12), seconds(5),
                                                         milliseconds(300), milliseconds(50)};

void Cluster::ScheduleFault() {
  world_.After(world_.Uniform({}, 2 * options_.fault_every), nullptr, [this] {
    if (!chaos_) return;
    BreakSomething();
    ScheduleFault();
  });
}

// Half of the faults that are aimed at a transition hit a worker that takes part in it.
WorkerNode& Cluster::AnyWorker() {
  if (target_ && world_.random().Chance(0.5)) {
    for (const auto& worker : workers_) {
      if (TransitionsOf(*worker)[*target_]) return *worker;
    }
  }
  return *workers_[world_.random().Below(workers_.size())];
}

Transitions Cluster::TransitionsOf(const WorkerNode& worker) const {
  Transitions transitions = worker.transitions();
  const coordinator::CoordinatorCore* core = coordinator_->core();
  transitions[kRecovery] = core == nullptr || worker.HasSessionBefore(core->options().epoch);
  if (drained_.contains(worker.host())) transitions.set(kDrain);
  return transitions;
}

Transitions Cluster::CurrentTransitions() const {
  Transitions all;
  for (const auto& worker : workers_) all |= TransitionsOf(*worker);
  return all;
}

// Schedules a fault for some of the transitions that the last event has begun. Commits of jobs
// are rare, so each gets one.
void Cluster::AimAtTransitions() {
  const Transitions before = std::exchange(transitions_, CurrentTransitions());
  for (size_t kind = 0; kind < kTransitionCount; ++kind) {
    if (before[kind] || !transitions_[kind] ||
        !world_.random().Chance(kind == kJobCommit ? 1 : options_.overlap))
      continue;
    // The steps of a transition take milliseconds or seconds, so each scale gets its share.
    const Duration within = kTransitionTimes[kind] / (1 << world_.random().Below(8));
    world_.After(world_.Uniform({}, within), nullptr, [this, kind] {
      if (!chaos_) return;
      target_ = kind;
      BreakSomething();
      target_.reset();
    });
  }
}

std::vector<Coordinator::Fault> Cluster::Faults() {
  const auto crash_worker = [this] {
    WorkerNode& worker = AnyWorker();
    worker.Crash();
    world_.After(world_.Uniform(milliseconds(50), seconds(20)), nullptr, [&worker] {
      if (!worker.up()) worker.Start();
    });
  };
  const auto cut = [this](HostId a, HostId b, bool both) {
    world_.Note(StrCat("link ", a, (both ? " <-> " : " -> "), b, " is cut"));
    network_.Cut(a, b);
    if (both) network_.Cut(b, a);
    world_.After(world_.Uniform(milliseconds(100), 3 * options_.lease), nullptr, [this, a, b] {
      network_.Join(a, b);
      network_.Join(b, a);
    });
  };
  const auto upset_store = [this](void (CopyStore::*set)(bool), const char* how) {
    world_.Note(StrCat("the store of copies is ", how));
    (copy_store_.*set)(true);
    world_.After(world_.Uniform(seconds(1), seconds(30)), nullptr,
                 [this, set] { (copy_store_.*set)(false); });
  };
  std::vector<Coordinator::Fault> faults = coordinator_->Faults();
  const std::vector<Coordinator::Fault> others{
      {&Options::crash_worker, crash_worker},
      {&Options::crash_everything,
       [=, this] {
         coordinator_->CrashForAWhile();
         for (size_t i = 0; i < 2 * workers_.size(); ++i) crash_worker();
       }},
      {&Options::pause_worker,
       [this] {
         WorkerNode& worker = AnyWorker();
         if (!worker.up()) return;
         const bool host = world_.random().Chance(0.5);
         world_.Pause(host ? worker.lives() : std::vector{worker.life()}, worker.endpoint(),
                      world_.Uniform(milliseconds(100), 2 * options_.lease));
       }},
      {&Options::stop_worker,
       [this] {
         WorkerNode& worker = AnyWorker();
         worker.Stop();
         world_.After(world_.Uniform(seconds(1), seconds(30)), nullptr, [&worker] {
           if (!worker.up()) worker.Start();
         });
       }},
      {&Options::cut_link,
       [=, this] {
         const HostId a = AnyWorker().host();
         const HostId b =
             world_.random().Chance(0.5) ? coordinator_->AnyHost() : AnyWorker().host();
         if (a == b) return;
         if (world_.random().Chance(0.5))
           cut(a, b, false);
         else
           cut(b, a, false);
       }},
      {&Options::cut_host,
       [=, this] {
         const HostId host = AnyWorker().host();
         cut(host, coordinator_->AnyHost(), true);
         for (const auto& other : workers_) {
           if (other->host() != host) cut(host, other->host(), true);
         }
       }},
      {&Options::lose_run_file, [this] { AnyWorker().LoseOneRunFile(); }},
      {&Options::damage_run_file, [this] { AnyWorker().DamageOneRunFile(); }},
      {&Options::damage_copy, [this] { copy_store_.DamageOne(); }},
      {&Options::cut_copy, [this] { copy_store_.CutOne(); }},
      {&Options::fill_store, [=] { upset_store(&CopyStore::SetFull, "full"); }},
      {&Options::slow_store, [=] { upset_store(&CopyStore::SetSlow, "slow"); }},
      {&Options::hide_copies,
       [this] {
         const WorkerNode* only = world_.random().Chance(0.5) ? &AnyWorker() : nullptr;
         const Duration duration = world_.Uniform(seconds(1), seconds(45));
         for (const auto& worker : workers_) {
           if (only != nullptr && only != worker.get()) continue;
           world_.Note(StrCat("w", worker->host(), " sees no copies for ", ToMs(duration), " ms"));
           copy_store_.Hide(worker->host(), duration);
         }
       }},
      {&Options::clock_jump,
       [this] { AnyWorker().JumpClock(world_.Uniform(-seconds(7200), seconds(7200))); }},
      {&Options::fill_scratch,
       [this] {
         WorkerNode& worker = AnyWorker();
         worker.FillScratch(true);
         world_.After(world_.Uniform(seconds(1), seconds(15)), nullptr,
                      [&worker] { worker.FillScratch(false); });
       }},
      {&Options::kill_task, [this] { AnyWorker().KillOneTask(); }},
      {&Options::drain, [this] { Drain(); }},
      {&Options::kill_attempt, [this] { KillAttempt(); }},
      {&Options::set, [this] { Set(); }},
      {&Options::gc,
       [this] {
         waste_.OnGc();
         Tell(wire::GcRequest{}, false);
       }},
      {&Options::look, [this] { Look(); }},
  };
  faults.insert(faults.end(), others.begin(), others.end());
  return faults;
}

void Cluster::BreakSomething() {
  const std::vector<Coordinator::Fault> faults = Faults();
  uint64_t total = 0;
  for (const auto& [weight, fault] : faults) total += options_.*weight;
  uint64_t chosen = world_.random().Below(total);
  for (const auto& [weight, fault] : faults) {
    if (chosen < options_.*weight) {
      pairs_.Count(Options::NameOf(weight), CurrentTransitions());
      return fault();
    }
    chosen -= options_.*weight;
  }
}

void Cluster::ReplaceInTurn(size_t turn) {
  world_.After(options_.life / options_.workers, nullptr, [this, turn] {
    if (!chaos_) return;
    WorkerNode& worker = *workers_[turn % workers_.size()];
    if (options_.gives_notice) worker.Stop();
    world_.After(options_.gives_notice ? options_.notice : Duration{}, nullptr, [&worker] {
      worker.Crash();
      worker.Start();
    });
    ReplaceInTurn(turn + 1);
  });
}

// The job must end while its workers are replaced, and repeat few of its maps.
void Cluster::CheckChurn() {
  if (!AllEnded()) world_.Blame("the job has not ended while its workers were replaced");
  const uint64_t maps = wanted_.front().maps;
  if (map_runs_ > (options_.gives_notice ? maps * 3 / 2 : maps * 3))
    world_.Blame(StrCat(maps, " maps ran ", map_runs_, " times"));
}

void Cluster::MendEverything() {
  if (options_.life > Duration{}) CheckChurn();
  world_.Note("all faults are repaired");
  chaos_ = false;
  network_.Heal();
  coordinator_->Mend();
  for (const auto& worker : workers_) {
    worker->FillScratch(false);
    if (worker->up() && worker->life()->paused) world_.Resume(worker->life());
    if (!worker->up()) worker->Start();
  }
  // Restart workers that were still shutting down when the faults ended.
  world_.After(seconds(20), nullptr, [this] {
    for (const auto& worker : workers_) {
      if (!worker->up()) worker->Start();
    }
  });
}

}  // namespace mr::sim
