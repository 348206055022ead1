#include "test/sim/world.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "common/base/hash.h"
#include "common/base/strings.h"

namespace mr::sim {
namespace {

constexpr size_t kProblemsKept = 20;

}  // namespace

void World::After(Duration delay, const LifePtr& life, std::function<void()> what) {
  due_.push_back({elapsed_ + delay, scheduled_++, life, std::move(what)});
  std::push_heap(due_.begin(), due_.end());
}

bool World::Step() {
  if (due_.empty()) return false;
  std::pop_heap(due_.begin(), due_.end());
  Due due = std::move(due_.back());
  due_.pop_back();
  elapsed_ = due.at;
  ++events_;
  if (due.life == nullptr) {
    due.what();
  } else if (due.life->paused) {
    due.life->backlog.push_back(std::move(due.what));
  } else if (!due.life->over) {
    due.what();
  }
  return true;
}

void World::Resume(const LifePtr& life) {
  life->paused = false;
  while (!life->backlog.empty() && !life->paused && !life->over) {
    const auto what = std::move(life->backlog.front());
    life->backlog.pop_front();
    what();
  }
}

void World::Pause(const std::vector<LifePtr>& lives, const std::string& who, Duration pause) {
  if (lives[0] == nullptr || lives[0]->over || lives[0]->paused) return;
  Note(StrCat(who, " is frozen for ",
              std::chrono::duration_cast<std::chrono::milliseconds>(pause).count(), " ms",
              lives.size() > 1 ? " with its tasks" : ""));
  for (const LifePtr& life : lives) life->paused = true;
  After(pause, nullptr, [this, lives, who] {
    Note(StrCat(who, " continues"));
    // Resume the tasks first: they continue until the worker hears from the coordinator.
    for (auto life = lives.rbegin(); life != lives.rend(); ++life) {
      if ((*life)->paused) Resume(*life);
    }
  });
}

void World::Note(const std::string& line) {
  trace_hash_ =
      (trace_hash_ ^ Hash64(line) ^ static_cast<uint64_t>(elapsed_.count())) * 0x9e3779b97f4a7c15u;
  if (trace_)
    std::printf("%10.4f  %s\n", std::chrono::duration<double>(elapsed_).count(), line.c_str());
}

void World::Blame(const std::string& problem) {
  Note(StrCat("!!! ", problem));
  if (problems_.size() < kProblemsKept) problems_.push_back(problem);
}

}  // namespace mr::sim
