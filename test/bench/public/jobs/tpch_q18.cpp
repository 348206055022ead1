// TPC-H query 18: the 100 dearest orders of more than 300 pieces, with their customers.
#include <mr/mr.hpp>
using Number = mr::Decimal<15, 2>;

struct Item {
  int64_t l_orderkey;
  Number l_quantity;
  MR_COLUMNS(l_orderkey, l_quantity)
};
struct Customer {
  int64_t c_custkey;
  mr::View c_name;
  MR_COLUMNS(c_custkey, c_name)
};
struct Order {
  int64_t o_orderkey, o_custkey;
  mr::Date o_orderdate;
  Number o_totalprice;
  MR_COLUMNS(o_orderkey, o_custkey, o_orderdate, o_totalprice)
};
struct Result {
  mr::View name;
  int64_t customer, order;
  mr::Date date;
  Number price, quantity;
  MR_COLUMNS(name, customer, order, date, price, quantity)
};

struct Large : mr::Job<int64_t, Number> {
  using Input = mr::Rows<Item>;
  using Output = mr::Rows<Item>;
  using Combine = mr::Sum;
  static constexpr bool kAnyOrder = true;  // the guide's advice for millions of groups

  void map(const Item& item, Emit& emit) { emit(item.l_orderkey, item.l_quantity); }
  void reduce(int64_t order, Values& quantities, Out& out) {
    Number total;
    for (const Number quantity : quantities) total += quantity;
    if (total > 300) out.row(Item{order, total});
  }
};

struct Dearest : mr::Job<std::tuple<mr::None, mr::Desc<Number>, mr::Date>, Result, mr::First<1>> {
  using Input = mr::Rows<Order>;
  using Output = mr::Rows<Result>;
  mr::Lookup<&Item::l_orderkey> large{"large", "the output of Large"};
  mr::Lookup<&Customer::c_custkey> customers{"customers", "the table customer"};

  void map(const Order& o, Emit& emit) {
    const Item* total = large.find(o.o_orderkey);
    if (total == nullptr) return;
    const View name = customers.find(o.o_custkey)->c_name;
    emit({{}, {o.o_totalprice}, o.o_orderdate},
         Result{name, o.o_custkey, o.o_orderkey, o.o_orderdate, o.o_totalprice, total->l_quantity});
  }
  void reduce(mr::None, Values& results, Out& out) {
    for (int left = 100; left > 0 && !results.done(); results.advance(), --left)
      out.row(results.value());
  }
};
MR_JOB(Large);
MR_JOB(Dearest);
