// The One Billion Row Challenge: the lowest, mean and highest temperature of each station.
#include <mr/mr.hpp>

struct Result {
  mr::View station;
  double low, mean, high;
  MR_COLUMNS(station, low, mean, high)
};

struct Stations : mr::Job<mr::View, double> {
  using Output = mr::Rows<Result>;
  void map(View line, Emit& emit) {
    const auto f = mr::fields(line, ';');
    emit(f[0], mr::to<double>(f[1]));
  }
  using Reduce = mr::Aggregates<mr::Min, mr::Mean, mr::Max>;
};
MR_JOB(Stations);
