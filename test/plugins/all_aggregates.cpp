// Every aggregate that computes with doubles. Its test compiles it with and without -Ofast.
#include <mr/mr.hpp>
#include <mr/statistics.hpp>

template <class V, class R>
struct Numbers : mr::Job<mr::View, V> {
  using Output = mr::JsonLines;
  void map(mr::View line, typename Numbers::Emit& emit) {
    const auto fields = mr::checked_fields(line, ' ');
    emit(fields[0], mr::to<V>(fields[1]));
  }
  using Reduce = R;
};

struct Sums : Numbers<double, mr::Sum> {};
struct Means : Numbers<double, mr::Mean> {};
struct Spreads : Numbers<double, mr::Aggregates<mr::Sum, mr::Mean, mr::Min, mr::Max, mr::StdDev>> {
};
struct Ranks : Numbers<double, mr::Aggregates<mr::Quantile<1, 3>, mr::CountDistinct>> {};
struct Prices : Numbers<mr::Decimal<18, 3>, mr::Aggregates<mr::Mean, mr::Variance>> {};
MR_JOB(Sums);
MR_JOB(Means);
MR_JOB(Spreads);
MR_JOB(Ranks);
MR_JOB(Prices);
