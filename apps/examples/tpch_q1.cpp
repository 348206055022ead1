// TPC-H Q1 on the table lineitem: mrsubmit run --local tpch_q1.so lineitem.parquet -o out
#include <mr/mr.hpp>
struct Item {
  mr::Decimal<15, 2> l_quantity, l_extendedprice, l_discount, l_tax;
  mr::View l_returnflag, l_linestatus;
  mr::Date l_shipdate;
  MR_COLUMNS(l_quantity, l_extendedprice, l_discount, l_tax, l_returnflag, l_linestatus, l_shipdate)
};
using Sums = std::array<double, 6>;  // quantity, price, discounted, charged, discount, rows
struct Q1 : mr::Job<std::tuple<mr::View, mr::View>, Sums> {
  using Input = mr::Rows<Item>;
  void map(const Item& i, Emit& emit) {
    if (i.l_shipdate > mr::Date(1998, 9, 2)) return;
    const double net = i.l_extendedprice * (1 - i.l_discount);
    emit({i.l_returnflag, i.l_linestatus},
         {i.l_quantity, i.l_extendedprice, net, net * (1 + i.l_tax), i.l_discount, 1});
  }
  struct Combine {
    static void step(Sums& sums, const Sums& more) {
      for (size_t k = 0; k < sums.size(); ++k) sums[k] += more[k];
    }
  };
  void reduce(Group group, Values& values, Out& out) {
    Sums s{};
    for (const Sums& more : values) Combine::step(s, more);
    const auto n = static_cast<int64_t>(s[5]);
    out.kv(group, std::tuple(s[0], s[1], s[2], s[3], s[0] / n, s[1] / n, s[4] / n, n));
  }
};
MR_JOB(Q1);
