// Which attempt begins next. A process that runs attempts of a few milliseconds gets the next ones
// ahead of time. They can be taken back until it begins them.
#include <algorithm>
#include <utility>

#include "common/base/logging.h"
#include "worker/agent/core/attempts.h"

namespace mr::worker {
namespace {

constexpr size_t kNextMax = 32;
constexpr size_t kNextEnough = 8;  // for the pause between two rounds of the worker's loop

uint32_t WidthOf(const QueuedAttempt& attempt) {
  return SlotsOf(attempt.assignment.attempt.task.phase, *attempt.config);
}

}  // namespace

void Attempts::Queue(wire::Assignment assignment, SharedConfig config) {
  queue_.Add({.assignment = std::move(assignment), .config = std::move(config)});
}

void Attempts::StartQueued(uint32_t stuck_slots) {
  while (!queue_.empty() && busy_slots() + stuck_slots + WidthOf(queue_.front()) <= config_.slots &&
         ClearGpusFor(queue_.front())) {
    Place(queue_.Take());
  }
  HandOut();
  // A free slot can run what waits behind another attempt.
  for (uint32_t index = 0; index < slots_.size() && queue_.empty(); ++index) {
    const std::deque<QueuedAttempt>& next = slots_[index].next;
    if (!next.empty() && busy_slots() + stuck_slots + WidthOf(next.front()) <= config_.slots)
      AskBack(index);
  }
}

// Whether the slot's process can run it after the attempts that it has. Only maps that leave their
// output on this worker follow each other in this way: others need answers on the same link. An
// attempt that waits for a GPU stays in the queue, because a free slot would take it back at once.
bool Attempts::CanFollow(const Slot& slot, const QueuedAttempt& attempt) {
  const wire::Assignment& next = attempt.assignment;
  return slot.stage == Stage::kRunning && slot.process_works && !slot.asked_back &&
         slot.config == attempt.config &&
         slot.assignment->attempt.task.job == next.attempt.task.job &&
         slot.assignment->attempt.task.phase == Phase::kMap &&
         next.attempt.task.phase == Phase::kMap && !next.earlier &&
         attempt.config->shuffle.reducers > 0 && attempt.config->stores.s3.empty() &&
         attempt.config->limits.gpu_milli == 0;
}

// Hands queued attempts to running processes, in turn.
void Attempts::HandOut() {
  while (!queue_.empty()) {
    Slot* fewest = nullptr;
    for (Slot& slot : slots_) {
      if (slot.next.size() < (fewest == nullptr ? kNextMax : fewest->next.size()) &&
          CanFollow(slot, queue_.front()))
        fewest = &slot;
    }
    if (fewest == nullptr) return;
    const auto index = static_cast<uint32_t>(fewest - slots_.data());
    const QueuedAttempt& next = fewest->next.emplace_back(queue_.Take());
    Do(StartAttempt{index, true, fewest->memory_limit_bytes, next.assignment, next.config});
  }
}

bool Attempts::all_have_next() const {
  return queue_.count() > 0 && std::all_of(slots_.begin(), slots_.end(), [](const Slot& slot) {
           return slot.stage == Stage::kIdle || slot.next.size() >= kNextEnough;
         });
}

void Attempts::AskBack(uint32_t index) {
  Slot& slot = slots_[index];
  if (slot.asked_back || slot.next.empty() || slot.next.back().has_begun) return;
  slot.asked_back = true;
  Do(TakeBack{index});
}

void Attempts::Return(const AttemptQueue::Choice& chosen) {
  if (queue_.Return(chosen)) report_now_ = true;
  for (uint32_t index = 0; index < slots_.size(); ++index) {
    bool any = false;
    for (QueuedAttempt& next : slots_[index].next) {
      if (chosen(next)) any = next.unwanted = true;
    }
    if (any) AskBack(index);
  }
}

void Attempts::On(const TakenBack& event) {
  Slot& slot = slots_[event.slot];
  Requeue(slot, std::min<size_t>(event.count, slot.next.size()));
  for (QueuedAttempt& next : slot.next) next.has_begun = true;
  slot.asked_back = event.died;
}

// The slot's process has not begun the last `count` of its attempts, and never will.
void Attempts::Requeue(Slot& slot, size_t count) {
  if (count == 0) return;
  for (; count > 0; --count) {
    queue_.PutBack(std::move(slot.next.back()));
    slot.next.pop_back();
  }
  if (queue_.Return([](const QueuedAttempt& attempt) { return attempt.unwanted; }))
    report_now_ = true;
}

}  // namespace mr::worker
