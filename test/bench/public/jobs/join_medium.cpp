// H2O join, question 2: an inner join with the medium table on id2, as a lookup.
#include <mr/mr.hpp>
using mr::View;

struct X {
  int32_t id1, id2, id3;
  View id4, id5, id6;
  double v1;
  MR_COLUMNS(id1, id2, id3, id4, id5, id6, v1)
};
struct Y {
  int32_t id1, id2;
  View id4, id5;
  double v2;
  MR_COLUMNS(id1, id2, id4, id5, v2)
};
struct Result {
  int32_t id1, id2, id3;
  View id4, id5, id6;
  double v1;
  int32_t y1;
  View y4, y5;
  double v2;
  MR_COLUMNS(id1, id2, id3, id4, id5, id6, v1, y1, y4, y5, v2)
};

struct Medium : mr::MapOnly {
  using Input = mr::Rows<X>;
  using Output = mr::Rows<Result>;
  mr::Lookup<&Y::id2> medium{"medium", "the smaller table"};
  void map(const X& x, Out& out) {
    if (const Y* y = medium.find(x.id2))
      out.row(
          Result{x.id1, x.id2, x.id3, x.id4, x.id5, x.id6, x.v1, y->id1, y->id4, y->id5, y->v2});
  }
};
MR_JOB(Medium);
