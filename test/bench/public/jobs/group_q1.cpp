// H2O group-by, question 1: the sum of v1 by id1.
#include <mr/mr.hpp>

struct Row {
  mr::View id1;
  int32_t v1;
  MR_COLUMNS(id1, v1)
};
struct Result {
  mr::View id1;
  int64_t v1;
  MR_COLUMNS(id1, v1)
};

struct Q1 : mr::Job<mr::View, int64_t> {
  using Input = mr::Rows<Row>;
  using Output = mr::Rows<Result>;
  void map(const Row& row, Emit& emit) { emit(row.id1, row.v1); }
  using Reduce = mr::Sum;
};
MR_JOB(Q1);
