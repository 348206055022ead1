// Bounds the requests to stores that are in flight.
#pragma once

#include <cstdint>

#include "common/base/mutex.h"

namespace mr {

// Like TCP's congestion window, the limit halves when a store is overloaded, and grows by one after
// as many responses without overload as the limit itself. Pure.
class RequestLimit {
 public:
  static constexpr uint32_t kMax = 128;

  bool has_room() const { return in_flight_ < limit_; }

  // Returns the ticket for End().
  uint64_t Begin();
  void End(uint64_t ticket, bool is_overloaded);

  // Charges one hedge to a budget that responses refill and overload empties. Returns false if the
  // budget is spent, or if the limit is reached.
  bool AdmitHedge();
  void EmptyHedgeBudget() { hedge_credits_ = 0; }

 private:
  static constexpr uint32_t kCreditsPerHedge = 20;  // each response earns one credit
  static constexpr uint32_t kHedgeCreditsMax = 8 * kCreditsPerHedge;

  uint32_t hedge_credits_ = kHedgeCreditsMax;
  uint32_t limit_ = kMax;
  uint32_t in_flight_ = 0;
  uint32_t answers_ = 0;    // since the limit has changed
  uint64_t decreases_ = 0;  // the ticket of the requests that begin now
};

// Thread-safe.
class RequestGate {
 public:
  // A permit for one request. The constructor waits for it. Do not hold it during a back-off.
  class Pass {
   public:
    explicit Pass(RequestGate& gate);
    ~Pass();
    Pass(const Pass&) = delete;
    Pass& operator=(const Pass&) = delete;

    void ReportOverload() { is_overloaded_ = true; }

   private:
    RequestGate& gate_;
    uint64_t ticket_ = 0;
    bool is_overloaded_ = false;
  };

  // See RequestLimit. A hedge shares the Pass of the request that it duplicates.
  bool AdmitHedge();
  void EmptyHedgeBudget();

 private:
  Mutex mutex_;
  CondVar ended_;
  RequestLimit limit_ MR_GUARDED_BY(mutex_);
};

}  // namespace mr
