#include <mr/mr.hpp>  // TPC-H Q1: mrsubmit run --local tpch_q1.so lineitem.parquet -o out
struct Item {
  mr::Decimal<15, 2> l_quantity, l_extendedprice, l_discount, l_tax;
  mr::View l_returnflag, l_linestatus;
  mr::Date l_shipdate;
  MR_COLUMNS(l_quantity, l_extendedprice, l_discount, l_tax, l_returnflag, l_linestatus, l_shipdate)
};
struct Sums {
  double qty, base, net, all, off;
  int64_t n;
  MR_KEY_FIELDS(qty, base, net, all, off, n)
  void operator+=(const Sums& o) {
    qty += o.qty, base += o.base, net += o.net, all += o.all, off += o.off, n += o.n;
  }
};
struct Q1 : mr::Job<std::tuple<mr::View, mr::View>, Sums> {
  using Input = mr::Rows<Item>;
  using Combine = mr::Sum;
  void map(const Item& i, Emit& emit) {
    if (i.l_shipdate > mr::Date(1998, 9, 2)) return;
    const double base = i.l_extendedprice, off = i.l_discount, net = base * (1 - off);
    emit({i.l_returnflag, i.l_linestatus}, {i.l_quantity, base, net, net * (1 + i.l_tax), off, 1});
  }
  void reduce(Group k, Values& values, Out& out) {
    Sums s{};
    for (const Sums& more : values) s += more;
    out.kv(k, std::tuple(s.qty, s.base, s.net, s.all, s.qty / s.n, s.base / s.n, s.off / s.n, s.n));
  }
};
MR_JOB(Q1);
