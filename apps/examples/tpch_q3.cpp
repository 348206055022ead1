#include <mr/mr.hpp>  // TPC-H Q3; tpch_q3.toml takes -I customer=… -I orders=… -I lineitem=…
#include <set>
struct Customer {
  int64_t c_custkey;
  mr::View c_mktsegment;
  MR_COLUMNS(c_custkey, c_mktsegment)
};
struct Order {
  int64_t o_orderkey, o_custkey, o_shippriority;
  mr::Date o_orderdate;
  MR_COLUMNS(o_orderkey, o_custkey, o_shippriority, o_orderdate)
};
struct Item {
  int64_t l_orderkey;
  mr::Decimal<15, 2> l_extendedprice, l_discount;
  mr::Date l_shipdate;
  MR_COLUMNS(l_orderkey, l_extendedprice, l_discount, l_shipdate)
};
const mr::Date kDay(1995, 3, 15);
struct Orders : mr::MapOnly {
  using Input = mr::Rows<Order>;
  using Output = mr::Rows<Order>;
  mr::Lookup<&Customer::c_custkey> customers{"customers", "the table customer"};
  void map(const Order& o, Out& out) {
    const Customer* c = o.o_orderdate < kDay ? customers.find(o.o_custkey) : nullptr;
    if (c != nullptr && c->c_mktsegment == "BUILDING") out.row(o);
  }
};
struct Largest : mr::Job<Order, mr::Decimal<38, 4>> {
  using Input = mr::Rows<Item>;
  mr::Lookup<&Order::o_orderkey> orders{"orders", "the output of Orders"};
  std::set<std::tuple<mr::Desc<Value>, mr::Date, int64_t, int64_t>> best;
  void map(const Item& i, Emit& emit) {
    if (const Order* o = i.l_shipdate > kDay ? orders.find(i.l_orderkey) : nullptr)
      emit(*o, i.l_extendedprice - i.l_extendedprice * i.l_discount);
  }
  void reduce(const Order& o, Values& values, Out&) {
    Value revenue;
    for (const Value more : values) revenue += more;
    best.insert({{revenue}, o.o_orderdate, o.o_orderkey, o.o_shippriority});
    if (best.size() > 10) best.erase(std::prev(best.end()));
  }
  void finish(Out& out) {
    for (auto [sum, day, key, priority] : best) out.kv(key, std::tuple(1.0 * sum.v, day, priority));
  }
};
MR_JOB(Orders);
MR_JOB(Largest);
