// Nexmark query 11, as a batch: a burst of a bidder's bids ends with a pause of over 10 seconds.
#include <mr/mr.hpp>

constexpr int64_t kGapMillis = 10'000;

struct Bid {
  int64_t bidder, millis;
  MR_COLUMNS(bidder, millis)
};
struct Burst {
  int64_t bidder, bids, begin, end;
  MR_COLUMNS(bidder, bids, begin, end)
};

struct Bursts : mr::Job<std::tuple<int64_t, int64_t>, mr::None, mr::First<1>> {  // bidder, time
  using Input = mr::Rows<Bid>;
  using Output = mr::Rows<Burst>;
  void map(const Bid& bid, Emit& emit) { emit({bid.bidder, bid.millis}); }

  void reduce(int64_t bidder, Values& bids, Out& out) {
    Burst burst{bidder, 0, 0, 0};
    for (; !bids.done(); bids.advance()) {
      const int64_t millis = std::get<1>(bids.key());
      if (burst.bids > 0 && millis > burst.end) {
        out.row(burst);
        burst.bids = 0;
      }
      if (burst.bids++ == 0) burst.begin = millis;
      burst.end = millis + kGapMillis;
    }
    out.row(burst);
  }
};
MR_JOB(Bursts);
