#include <mr/mr.hpp>  // PageRank, if one number for each page fits in memory; see the .toml file
struct Rank {
  uint32_t id, links;
  double rank;
  MR_COLUMNS(id, links, rank)
  double share() const { return rank / links; }
};
struct Page {
  uint32_t id, links;
  double rank;
  std::vector<uint32_t> sources;
  MR_COLUMNS(id, links, rank, sources)
};
struct Graph : mr::Job<uint32_t, std::optional<uint32_t>> {
  using Input = mr::KeyValueFile;
  using Output = mr::Rows<Page>;
  void map(View from, View to, Emit& emit) {
    emit(mr::to<uint32_t>(from), std::nullopt);  // one more link
    emit(mr::to<uint32_t>(to), mr::to<uint32_t>(from));
  }
  void reduce(uint32_t id, Values& values, Out& out) {
    Page page{id, 0, 1, {}};
    for (const auto source : values) source ? page.sources.push_back(*source) : void(++page.links);
    out.row(page);
  }
};
struct Round : mr::MapOnly {
  using Input = mr::Rows<Page>;
  using Output = mr::Rows<Rank>;
  mr::Lookup<&Rank::id> before{"before", "the ranks of the previous round"};
  void map(const Page& page, Out& out) {
    double sum = 0;
    for (const uint32_t id : page.sources) sum += before.find(id)->share();
    out.row(Rank{page.id, page.links, 0.15 + 0.85 * sum});
  }
};
MR_JOB(Graph);
MR_JOB(Round);
