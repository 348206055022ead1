// H2O group-by, question 3: the sum of v1 and the mean of v3 by id3.
#include <mr/mr.hpp>

struct Row {
  mr::View id3;
  int32_t v1;
  double v3;
  MR_COLUMNS(id3, v1, v3)
};
struct Result {
  mr::View id3;
  int64_t v1;
  double v3;
  MR_COLUMNS(id3, v1, v3)
};

struct Q3 : mr::Job<mr::View, std::tuple<int32_t, double>> {
  using Input = mr::Rows<Row>;
  using Output = mr::Rows<Result>;
  void map(const Row& row, Emit& emit) { emit(row.id3, {row.v1, row.v3}); }
  using Reduce = mr::Aggregates<mr::Sum, mr::Mean>;
};
MR_JOB(Q3);
