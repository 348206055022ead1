// H2O join, question 5: an inner join of two tables of the same size on id3.
#include <mr/mr.hpp>
using mr::View;

struct X {
  int32_t id1, id2, id3;
  View id4, id5, id6;
  double v1;
  MR_COLUMNS(id1, id2, id3, id4, id5, id6, v1)
};
struct Y {
  int32_t id1, id2, id3;
  View id4, id5, id6;
  double v2;
  MR_COLUMNS(id1, id2, id3, id4, id5, id6, v2)
};
struct Result {
  int32_t id1, id2, id3;
  View id4, id5, id6;
  double v1;
  int32_t y1, y2;
  View y4, y5, y6;
  double v2;
  MR_COLUMNS(id1, id2, id3, id4, id5, id6, v1, y1, y2, y4, y5, y6, v2)
};

struct Big : mr::Join<&X::id3, &Y::id3> {
  using Output = mr::Rows<Result>;
  void join(const X& x, const Y& y, Out& out) {
    out.row(Result{x.id1, x.id2, x.id3, x.id4, x.id5, x.id6, x.v1, y.id1, y.id2, y.id4, y.id5,
                   y.id6, y.v2});
  }
};
MR_JOB(Big);
