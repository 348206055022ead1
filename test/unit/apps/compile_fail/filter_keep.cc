// expect: Large: an mr::Filter<T> needs a public `bool keep(const T& row)`
#include <mr/mr.hpp>
struct Visit {
  int bytes;
  MR_COLUMNS(bytes)
};
struct Large : mr::Filter<Visit> {
  bool keep(View line) { return line.size() > 100; }
};
MR_JOB(Large);
