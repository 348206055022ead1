// TPC-H query 13: how many customers have placed 0, 1, 2 … orders without special requests.
#include <mr/mr.hpp>

#include <set>

struct Customer {
  int64_t c_custkey;
  MR_COLUMNS(c_custkey)
};
struct Order {
  int64_t o_custkey;
  mr::View o_comment;
  MR_COLUMNS(o_custkey, o_comment)
};
struct Placed {
  int64_t customer, orders;
  MR_COLUMNS(customer, orders)
};
struct Result {
  int64_t orders, customers;
  MR_COLUMNS(orders, customers)
};

// Each order has a customer, so the outer join is a sum to which the customer adds 0.
struct Orders : mr::Job<int64_t, int64_t> {
  using Input = std::tuple<mr::TaggedRows<"customer", Customer>, mr::TaggedRows<"orders", Order>>;
  using Output = mr::Rows<Placed>;
  void map(const Customer& customer, Emit& emit) { emit(customer.c_custkey, 0); }
  void map(const Order& order, Emit& emit) {
    const size_t special = order.o_comment.find("special");
    if (order.o_comment.find("requests", special) == View::npos) emit(order.o_custkey, 1);
  }
  using Reduce = mr::Sum;
};

// Needs a single reduce task, which sorts the result.
struct Customers : mr::Job<int64_t, int64_t> {
  using Input = mr::Rows<Placed>;
  using Output = mr::Rows<Result>;
  using Combine = mr::Sum;
  std::set<std::pair<int64_t, int64_t>, std::greater<>> sorted;

  void map(const Placed& placed, Emit& emit) { emit(placed.orders, 1); }
  void reduce(int64_t orders, Values& counts, Out&) {
    int64_t customers = 0;
    for (const int64_t count : counts) customers += count;
    sorted.insert({customers, orders});
  }
  void finish(Out& out) {
    for (const auto& [customers, orders] : sorted) out.row(Result{orders, customers});
  }
};
MR_JOB(Orders);
MR_JOB(Customers);
