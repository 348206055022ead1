#pragma once

#include <algorithm>
#include <cmath>

#include <mr/mr.hpp>

// The average rank is 1. Divide a rank by the number of pages to get a probability.
struct Page {
  uint64_t id;
  double rank;
  std::vector<uint64_t> links;
  MR_COLUMNS(id, rank, links)
};

// What the next round needs to know about all pages.
struct Totals {
  mr::Counter pages{"pages"};
  mr::RealCounter loose{"loose"};  // the rank of the pages without links, which all pages share

  void Add(const Page& page) {
    ++pages;
    if (page.links.empty()) loose += page.rank;
  }
};

// Collects the links of each page, and gives it the rank 1. A line has the number of a page and
// those of any pages that it links to, with spaces or TABs between them. # begins a comment.
struct Start : mr::Job<uint64_t, std::optional<uint64_t>> {  // page, one of its links
  using Output = mr::Rows<Page>;
  using Combine = mr::Dedup;
  Totals totals;

  void map(View line, Emit& emit) {
    std::optional<uint64_t> from;
    for (View rest = line.substr(0, line.find('#')); !rest.empty();) {
      const View field = rest.substr(0, rest.find_first_of(" \t"));
      rest.remove_prefix(std::min(field.size() + 1, rest.size()));
      if (field.empty()) continue;
      const auto id = mr::to<uint64_t>(field);
      emit(id, std::nullopt);  // a page exists even if it is only a target
      if (from) {
        emit(*from, id);
      } else {
        from = id;
      }
    }
  }

  void reduce(uint64_t id, Values& links, Out& out) {
    Page page{id, 1, {}};
    for (const auto link : links) {
      if (link) page.links.push_back(*link);
    }
    std::sort(page.links.begin(), page.links.end());
    page.links.erase(std::unique(page.links.begin(), page.links.end()), page.links.end());
    totals.Add(page);
    out.row(page);
  }
};

// Each page divides its rank among its links. It also sends its rank and its links to itself.
// Ranks travel as whole billionths, because a sum of doubles depends on the order of arrival.
struct Round : mr::Job<uint64_t, std::pair<int64_t, std::optional<std::vector<uint64_t>>>> {
  using Input = mr::Rows<Page>;
  using Output = mr::Rows<Page>;
  static constexpr double kBillion = 1e9;
  mr::Param<double> damping{"damping", "share of a rank that follows links", 0.85};
  mr::Param<double> tolerance{"tolerance", "a rank that changes by more has moved", 1e-4};
  mr::Param<double> pages{"pages", "the counter of the previous round"};
  mr::Param<double> loose{"loose", "the counter of the previous round"};
  mr::Counter moved{"moved"};
  Totals totals;

  void map(const Page& page, Emit& emit) {
    emit(page.id, {std::llround(page.rank * kBillion), page.links});
    if (page.links.empty()) return;
    const int64_t share =
        std::llround(page.rank * kBillion / static_cast<double>(page.links.size()));
    for (const uint64_t to : page.links) emit(to, {share, std::nullopt});
  }

  void reduce(uint64_t id, Values& values, Out& out) {
    Page page{id, 0, {}};
    int64_t before = 0, received = 0;
    for (auto value : values) {
      if (value.second) {
        before = value.first;
        page.links = std::move(*value.second);
      } else {
        received += value.first;
      }
    }
    page.rank = 1 - *damping + *damping * (received / kBillion + *loose / *pages);
    if (std::abs(page.rank - before / kBillion) > *tolerance) ++moved;
    totals.Add(page);
    out.row(page);
  }
};
