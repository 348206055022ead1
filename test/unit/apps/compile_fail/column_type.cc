// expect: Copy: each member in MR_COLUMNS is a bool, an integer, float, double, View
#include <mr/mr.hpp>
struct Place {
  std::vector<std::pair<double, double>> corners;
  MR_COLUMNS(corners)
};
struct Copy : mr::MapOnly {
  using Input = mr::Rows<Place>;
  void map(const Place& place, Out& out) { out.line(place); }
};
MR_JOB(Copy);
