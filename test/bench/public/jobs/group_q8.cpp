// H2O group-by, question 8: the two largest v3 by id6.
#include <mr/mr.hpp>

struct Row {
  int32_t id6;
  double v3;
  MR_COLUMNS(id6, v3)
};

struct Q8 : mr::Job<int32_t, double> {
  using Input = mr::Rows<Row>;
  using Output = mr::Rows<Row>;
  void map(const Row& row, Emit& emit) { emit(row.id6, row.v3); }
  using Reduce = mr::Top<2>;
};
MR_JOB(Q8);
