// H2O group-by, question 5: the sums of v1, v2 and v3 by id6.
#include <mr/mr.hpp>

struct Row {
  int32_t id6, v1, v2;
  double v3;
  MR_COLUMNS(id6, v1, v2, v3)
};
struct Result {
  int32_t id6;
  int64_t v1, v2;
  double v3;
  MR_COLUMNS(id6, v1, v2, v3)
};

struct Q5 : mr::Job<int32_t, std::tuple<int32_t, int32_t, double>> {
  using Input = mr::Rows<Row>;
  using Output = mr::Rows<Result>;
  void map(const Row& row, Emit& emit) { emit(row.id6, {row.v1, row.v2, row.v3}); }
  using Reduce = mr::Aggregates<mr::Sum, mr::Sum, mr::Sum>;
};
MR_JOB(Q5);
