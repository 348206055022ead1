// expect: mr::Rows<T>: a named reduce fills the columns of the Output with its key, then its value
#include <mr/mr.hpp>
struct Total {
  int64_t bytes;
  mr::View host;
  MR_COLUMNS(bytes, host)
};
struct Traffic : mr::Job<mr::View, int64_t> {
  using Output = mr::Rows<Total>;
  void map(View line, Emit& emit) { emit(line, 1); }
  using Reduce = mr::Sum;
};
MR_JOB(Traffic);
