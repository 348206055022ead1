// One round of k-means: each centre moves to the mean of the points that are nearest to it.
#include <mr/mr.hpp>

#include <cmath>

constexpr size_t kDimensions = 20;

struct Point {
  std::vector<double> x;
  MR_COLUMNS(x)
};
struct Centre {
  int32_t id;
  std::vector<double> x;
  MR_COLUMNS(id, x)
};

struct Sums {
  std::array<double, kDimensions> x;
  int64_t count;
  MR_KEY_FIELDS(x, count)

  void operator+=(const Sums& other) {
    for (size_t i = 0; i < kDimensions; ++i) x[i] += other.x[i];
    count += other.count;
  }
};

struct Round : mr::Job<int32_t, Sums> {
  using Input = mr::Rows<Point>;
  using Output = mr::Rows<Centre>;
  using Combine = mr::Sum;
  mr::SideRows<Centre> before{"centres", "the centres of the previous round"};
  std::vector<Centre> centres;

  void setup(mr::Task&) {
    before.each([&](const Centre& centre) { centres.push_back(centre); });
  }

  void map(const Point& point, Emit& emit) {
    Sums one{{}, 1};
    for (size_t i = 0; i < kDimensions; ++i) one.x[i] = point.x.at(i);
    int32_t nearest = 0;
    double least = INFINITY;
    for (const Centre& centre : centres) {
      double distance = 0;
      for (size_t i = 0; i < kDimensions; ++i)
        distance += (one.x[i] - centre.x[i]) * (one.x[i] - centre.x[i]);
      if (distance < least) {
        least = distance;
        nearest = centre.id;
      }
    }
    emit(nearest, one);
  }

  void reduce(int32_t id, Values& values, Out& out) {
    Sums total{};
    for (const Sums& sums : values) total += sums;
    Centre centre{id, {}};
    for (const double sum : total.x) centre.x.push_back(sum / total.count);
    out.row(centre);
  }
};
MR_JOB(Round);
