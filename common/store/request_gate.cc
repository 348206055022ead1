#include "common/store/request_gate.h"

#include <algorithm>

#include "common/base/logging.h"

namespace mr {

uint64_t RequestLimit::Begin() {
  DCHECK(has_room());
  ++in_flight_;
  return decreases_;
}

void RequestLimit::End(uint64_t ticket, bool is_overloaded) {
  DCHECK_GT(in_flight_, 0u);
  const uint32_t load = in_flight_--;
  hedge_credits_ = is_overloaded ? 0 : std::min(hedge_credits_ + 1, kHedgeCreditsMax);
  // A request from before the last decrease says nothing about the present limit.
  if (ticket != decreases_) return;
  if (is_overloaded) {
    // Halve the actual load, because half of the limit might still be above it.
    limit_ = std::max(std::min(load, limit_) / 2, 1u);
    answers_ = 0;
    ++decreases_;
  } else if (limit_ < kMax && ++answers_ == limit_) {
    ++limit_;
    answers_ = 0;
  }
}

bool RequestLimit::AdmitHedge() {
  if (!has_room() || hedge_credits_ < kCreditsPerHedge) return false;
  hedge_credits_ -= kCreditsPerHedge;
  return true;
}

bool RequestGate::AdmitHedge() {
  const MutexLock lock(mutex_);
  return limit_.AdmitHedge();
}

void RequestGate::EmptyHedgeBudget() {
  const MutexLock lock(mutex_);
  limit_.EmptyHedgeBudget();
}

RequestGate::Pass::Pass(RequestGate& gate) : gate_(gate) {
  const MutexLock lock(gate_.mutex_);
  while (!gate_.limit_.has_room()) gate_.ended_.Wait(gate_.mutex_);
  ticket_ = gate_.limit_.Begin();
}

RequestGate::Pass::~Pass() {
  const MutexLock lock(gate_.mutex_);
  gate_.limit_.End(ticket_, is_overloaded_);
  gate_.ended_.NotifyAll();
}

}  // namespace mr
