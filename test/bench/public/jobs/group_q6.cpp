// H2O group-by, question 6: the median and the standard deviation of v3 by id4 and id5.
#include <mr/mr.hpp>

#include <algorithm>
#include <cmath>
#include <numeric>

struct Row {
  int32_t id4, id5;
  double v3;
  MR_COLUMNS(id4, id5, v3)
};
struct Result {
  int32_t id4, id5;
  double median, deviation;
  MR_COLUMNS(id4, id5, median, deviation)
};

struct Q6 : mr::Job<std::tuple<int32_t, int32_t>, double> {
  using Input = mr::Rows<Row>;
  using Output = mr::Rows<Result>;
  void map(const Row& row, Emit& emit) { emit({row.id4, row.id5}, row.v3); }

  void reduce(Group ids, Values& values, Out& out) {
    std::vector<double> all;
    for (const double value : values) all.push_back(value);
    const double mean = std::accumulate(all.begin(), all.end(), 0.0) / all.size();
    double squares = 0;
    for (const double value : all) squares += (value - mean) * (value - mean);
    const auto middle = all.begin() + all.size() / 2;
    std::nth_element(all.begin(), middle, all.end());
    const double below = all.size() % 2 == 1 ? *middle : *std::max_element(all.begin(), middle);
    out.kv(ids, std::tuple((below + *middle) / 2, std::sqrt(squares / (all.size() - 1))));
  }
};
MR_JOB(Q6);
