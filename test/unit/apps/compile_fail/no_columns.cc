// expect: Copy: the T of mr::Rows<T> and mr::Filter<T> is a struct that names its columns
#include <mr/mr.hpp>
struct Visit {
  int bytes;
  MR_KEY_FIELDS(bytes)
};
struct Copy : mr::MapOnly {
  using Output = mr::Rows<Visit>;
  void map(View, Out&) {}
};
MR_JOB(Copy);
