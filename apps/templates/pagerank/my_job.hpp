#pragma once

#include <algorithm>
#include <cmath>

#include <mr/mr.hpp>

// The graph never changes, so it is written once, and no round shuffles it.
struct Page {
  uint64_t id;
  std::vector<uint64_t> links;
  MR_COLUMNS(id, links)
};

// The average rank is 1. Divide a rank by the number of pages to get a probability.
struct Rank {
  uint64_t id;
  double rank;
  bool has_links;
  mr::View bucket;  // text, for mr::SideRows::between()
  MR_COLUMNS(id, rank, has_links, bucket)
};

// A page's key is its id, scrambled so that equal ranges of keys have about equally many pages.
inline uint64_t KeyOf(uint64_t id) { return id * 0x9e3779b97f4a7c15; }
inline uint64_t IdOf(uint64_t key) { return key * 0xf1de83e19937733d; }  // the inverse

// A bucket is a range of keys. All names have five digits, so that they sort like numbers.
constexpr uint64_t kBuckets = 1 << 16;
inline uint64_t BucketOf(uint64_t key) { return key >> 48; }
inline std::string BucketName(uint64_t bucket) { return std::to_string(10'000 + bucket); }

// A job whose parts together are sorted by key. Both tables have this order, so a task needs only
// one range of ranks at a time.
template <class V>
struct SortedJob : mr::Job<uint64_t, V> {
  uint32_t partition(uint64_t key, uint32_t count) {
    return static_cast<uint32_t>(BucketOf(key) * count / kBuckets);
  }
};

// Collects the links of each page. A line has the number of a page and those of any pages that it
// links to, with spaces or TABs between them. # begins a comment.
struct Start : SortedJob<std::optional<uint64_t>> {  // one of the page's links
  using Output = mr::Rows<Page>;

  void map(View line, Emit& emit) {
    std::optional<uint64_t> from, to;
    for (View rest = line.substr(0, line.find('#')); !rest.empty();) {
      const View field = rest.substr(0, rest.find_first_of(" \t"));
      rest.remove_prefix(std::min(field.size() + 1, rest.size()));
      if (field.empty()) continue;
      if (from) {
        to = mr::to<uint64_t>(field);
        emit(KeyOf(*from), to);
        emit(KeyOf(*to), std::nullopt);  // a page exists even if it is only a target
      } else {
        from = mr::to<uint64_t>(field);
      }
    }
    if (from && !to) emit(KeyOf(*from), std::nullopt);
  }

  void reduce(uint64_t key, Values& links, Out& out) {
    Page page{IdOf(key), {}};
    for (const auto link : links) {
      if (link) page.links.push_back(*link);
    }
    std::sort(page.links.begin(), page.links.end());
    page.links.erase(std::unique(page.links.begin(), page.links.end()), page.links.end());
    out.row(page);
  }
};

// Writes ranks, and counts what the next round needs to know about all pages.
struct RankWriter {
  mr::Counter pages{"pages"};
  mr::RealCounter loose{"loose"};  // the rank of the pages without links, which all pages share

  void Write(uint64_t key, double rank, bool has_links, mr::Out& out) {
    ++pages;
    if (!has_links) loose += rank;
    out.row(Rank{IdOf(key), rank, has_links, BucketName(BucketOf(key))});
  }
};

// Reads the ranks of the previous round, a window of buckets at a time.
class RankReader {
 public:
  struct Entry {
    uint64_t key;
    double rank;
    bool has_links;
  };

  // Fast if keys ascend. `pages` is the size of the whole table.
  Entry Find(uint64_t key, double pages) {
    if (entries_.empty() || key < entries_[at_].key || key > entries_.back().key)
      Load(BucketOf(key), pages);
    while (at_ < entries_.size() && entries_[at_].key < key) ++at_;
    if (at_ == entries_.size() || entries_[at_].key != key)
      throw mr::Fatal("the page has no rank: pass the previous round of this graph as -f ranks");
    return entries_[at_];
  }

 private:
  void Load(uint64_t first, double pages) {
    const auto last =
        std::min(first + static_cast<uint64_t>(*window_ / pages * kBuckets), kBuckets);
    at_ = 0;
    entries_.clear();
    entries_.reserve(std::min<size_t>(*window_, static_cast<size_t>(pages)));
    ranks_.between<&Rank::bucket>(BucketName(first), BucketName(last), [&](const Rank& r) {
      entries_.push_back({KeyOf(r.id), r.rank, r.has_links});
    });
  }

  mr::SideRows<Rank> ranks_{"ranks", "the output of the previous round"};
  mr::Param<uint32_t> window_{"window", "about how many ranks a task holds in memory", 1'000'000};
  std::vector<Entry> entries_;
  size_t at_ = 0;  // the entry that was found last
};

// Gives each page the rank 1.
struct Initial : SortedJob<bool> {  // whether the page has links
  using Input = mr::Rows<Page>;
  using Output = mr::Rows<Rank>;
  RankWriter next;

  void map(const Page& page, Emit& emit) { emit(KeyOf(page.id), !page.links.empty()); }
  void reduce(uint64_t key, Values& values, Out& out) {
    for (const bool has_links : values) next.Write(key, 1, has_links, out);
  }
};

// Each page divides its rank among its links. The shares travel as whole billionths, because a sum
// of doubles depends on the order of arrival.
struct Round : SortedJob<int64_t> {
  using Input = mr::Rows<Page>;
  using Output = mr::Rows<Rank>;
  using Combine = mr::Sum;
  static constexpr double kBillion = 1e9;
  static constexpr double kRoundingNoise = 1e-7;
  mr::Param<double> damping{"damping", "share of a rank that follows links", 0.85};
  mr::Param<double> tolerance{"tolerance", "a rank that changes by more has moved", 1e-4};
  mr::Param<double> pages{"pages", "the counter of the previous round"};
  mr::Param<double> loose{"loose", "the counter of the previous round"};
  mr::Counter moved{"moved"};
  RankReader previous;
  RankWriter next;

  void setup(mr::Task&) {
    if (!(*damping >= 0 && *damping <= 1)) throw mr::Fatal("damping must be between 0 and 1");
  }

  void map(const Page& page, Emit& emit) {
    emit(KeyOf(page.id), 0);  // a page gets a rank even if no page links to it
    if (page.links.empty()) return;
    const double rank = previous.Find(KeyOf(page.id), *pages).rank;
    const int64_t share = std::llround(rank * kBillion / static_cast<double>(page.links.size()));
    for (const uint64_t to : page.links) emit(KeyOf(to), share);
  }

  void reduce(uint64_t key, Values& shares, Out& out) {
    int64_t received = 0;
    for (const int64_t share : shares) received += share;
    const double rank = 1 - *damping + *damping * (received / kBillion + *loose / *pages);
    const auto before = previous.Find(key, *pages);
    // A large rank is the sum of many rounded shares, so its last digits may never settle.
    if (std::abs(rank - before.rank) > std::max(*tolerance, rank * kRoundingNoise)) ++moved;
    next.Write(key, rank, before.has_links, out);
  }
};
