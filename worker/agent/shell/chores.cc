#include "worker/agent/shell/chores.h"

#include <utility>

namespace mr::worker {

Result<std::unique_ptr<Chores>> Chores::Start() {
  MR_ASSIGN_OR_RETURN(auto waker, net::Waker::Create());
  return std::unique_ptr<Chores>(new Chores(std::move(waker)));
}

Chores::Chores(std::unique_ptr<net::Waker> waker) : waker_(std::move(waker)) {
  for (size_t lane = 0; lane < threads_.size(); ++lane)
    threads_.at(lane) = std::thread([this, lane] { Run(lane); });
}

Chores::~Chores() {
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  for (CondVar& changed : changed_) changed.NotifyAll();
  for (std::thread& thread : threads_) thread.join();
}

void Chores::Add(Work work, Lane lane) {
  {
    const MutexLock lock(mutex_);
    queues_.at(lane).hurried.push_back(std::move(work));
  }
  changed_.at(lane).NotifyAll();
}

void Chores::AddUnhurried(Work work, Lane lane) {
  {
    const MutexLock lock(mutex_);
    queues_.at(lane).unhurried.push_back(std::move(work));
  }
  changed_.at(lane).NotifyAll();
}

bool Chores::stopping() {
  const MutexLock lock(mutex_);
  return stopping_;
}

Duration Chores::BusyFor(Lane lane) {
  const MutexLock lock(mutex_);
  const Time begun = queues_.at(lane).begun;
  return begun == Time{} ? Duration{0} : clock_.Read().mono - begun;
}

Chores::Work Chores::Next(size_t lane) {
  const MutexLock lock(mutex_);
  Queue& queue = queues_.at(lane);
  queue.begun = Time{};
  while (!stopping_ && queue.hurried.empty() && queue.unhurried.empty())
    changed_.at(lane).Wait(mutex_);
  if (stopping_) return {};
  std::deque<Work>& chosen = queue.hurried.empty() ? queue.unhurried : queue.hurried;
  Work work = std::move(chosen.front());
  chosen.pop_front();
  queue.begun = clock_.Read().mono;
  return work;
}

void Chores::Run(size_t lane) {
  while (const Work work = Next(lane)) {
    Sequel sequel = work();
    if (!sequel) continue;
    {
      const MutexLock lock(mutex_);
      sequels_.push_back(std::move(sequel));
    }
    waker_->Wake();
  }
}

void Chores::RunSequels() {
  waker_->Drain();
  std::deque<Sequel> ready;
  {
    const MutexLock lock(mutex_);
    ready.swap(sequels_);
  }
  for (const Sequel& sequel : ready) sequel();
}

}  // namespace mr::worker
