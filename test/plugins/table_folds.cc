// Jobs that take each path of the SDK's fold table, for test/equivalence/random_tables.py.
#include <unistd.h>

#include <fstream>
#include <mr/mr.hpp>

namespace {

using mr::View;
using std::optional;
using Price = mr::Decimal<18, 2>;
using Rate = mr::Decimal<7, 3>;

struct Row {
  int64_t group, serial;
  optional<View> name;
  optional<double> real;
  Price price;
  optional<Rate> rate;
  MR_COLUMNS(group, serial, name, real, price, rate)
};

template <class K, class V, class G = mr::FullKey>
struct Base : mr::Job<K, V, G> {
  using Input = mr::Rows<Row>;
  using Output = mr::JsonLines;
};

struct Totals : Base<std::tuple<int64_t, optional<View>>,
                     std::tuple<optional<double>, Price, optional<Rate>, int64_t>> {
  mr::Param<int64_t> stop_at{"stop_at", "the serial of a row that is bad, or that hangs", -1};
  mr::Param<std::string> sign{"sign", "the row hangs after it has created this file", ""};

  void map(const Row& row, Emit& emit) {
    if (row.serial == *stop_at) {
      if (sign->empty()) throw mr::BadRecord("this is the bad row");
      if (!std::ifstream(*sign) && std::ofstream(*sign)) ::pause();
    }
    emit({row.group, row.name}, {row.real, row.price, row.rate, row.serial});
  }
  using Reduce = mr::Aggregates<mr::Count, mr::Sum, mr::Sum, mr::Sum, mr::Max>;
};

// Its keys are in a dictionary, at the same address with another size, and in a reused buffer.
struct Names : Base<View, mr::None> {
  std::string buffer;

  void map(const Row& row, Emit& emit) {
    const View name = row.name.value_or("");
    emit(name);
    emit(name.substr(0, 2));
    if (row.serial % 8 == 0) emit(buffer.assign(name.rbegin(), name.rend()));
  }
  using Reduce = mr::Count;
};

struct Serials : Base<int64_t, int64_t> {
  void map(const Row& row, Emit& emit) { emit(row.group, row.serial); }
  using Reduce = mr::Sum;
};

// A secondary sort, which writes the serials of each group in the order of their names.
struct Sorted : Base<std::tuple<int64_t, View>, int64_t, mr::First<1>> {
  static constexpr bool kAnyOrder = true;

  void map(const Row& row, Emit& emit) { emit({row.group, row.name.value_or("")}, row.serial); }
  void reduce(int64_t group, Values& serials, Out& out) {
    std::vector<int64_t> all;
    for (const int64_t serial : serials) all.push_back(serial);
    out.kv(group, all);
  }
};

}  // namespace

MR_JOB(Totals);
MR_JOB(Names);
MR_JOB(Serials);
MR_JOB(Sorted);
